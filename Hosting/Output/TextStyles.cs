namespace ClusterMonitor.Hosting.Output;

/// <summary>The escape sequences for styled command output.</summary>
internal static class TextStyles
{
    // Commands do not know the background. These entries of the 256-color palette have a contrast of at least 3.9:1 on black and on white.
    private const int Green = 28;
    private const int Amber = 130;
    private const int Red = 160;

    public static bool AreSupported(IReadOnlyDictionary<string, string> environment) =>
        environment.GetValueOrDefault("NO_COLOR", "").Length == 0
        && (environment.GetValueOrDefault("TERM", "").Contains("256color", StringComparison.Ordinal)
            || environment.GetValueOrDefault("TERM", "").StartsWith("xterm", StringComparison.Ordinal)
            || environment.ContainsKey("COLORTERM")
            || environment.ContainsKey("WT_SESSION"));

    public static string Bold(string text) => $"\e[1m{text}\e[0m";

    public static string ColorState(string state) => state switch
    {
        "up" or "OK" or "healthy" or "succeeded" => Color(state, Green),
        "suspect" or "warning" or "retrying" or "slow" or "late" or "stale" => Color(state, Amber),
        "down" or "unreachable" or "critical" or "failed" or "failing" or "unhealthy" or "denied" => Color(state, Red),
        _ => state,
    };

    private static string Color(string text, int color) => string.Create(CultureInfo.InvariantCulture, $"\e[38;5;{color}m{text}\e[0m");
}
