namespace ClusterMonitor.Tui;

internal static class AlertColours
{
    /// <summary>One sign for each severity, so that colour is not needed.</summary>
    public static char Glyph(Severity severity) => severity switch
    {
        Severity.Critical => '!',
        Severity.Warning => '*',
        _ => 'i',
    };

    public static uint Of(Severity severity, Theme theme) => severity switch
    {
        Severity.Critical => theme.Bad,
        Severity.Warning => theme.Warn,
        _ => theme.Accent,
    };

    /// <summary>The colour of an alert in a list: only firing ones are highlighted.</summary>
    public static uint Of(AlertInfo alert, Theme theme) =>
        alert.State == AlertState.Firing && AlertListState.ShelfOf(alert) == AlertCategory.Firing ? Of(alert.Severity, theme) : theme.Muted;
}
