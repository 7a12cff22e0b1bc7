namespace ClusterMonitor.Tui.Views;

/// <summary>Hides and blocks the keys that the user's role cannot use, because the seed rejects their commands.</summary>
internal static class OperatorKeyFilter
{
    public const string AccessDeniedMessage = "operator role required; run `clustermonitor join-token create --role operator` and rejoin";

    public const string AdminRequiredMessage = "admin role required; run `clustermonitor join-token create --role admin` and rejoin";

    /// <summary>Returns the reason why a key cannot be used, or null if it can.</summary>
    public static string? GetDenial(AppState state, Key key) =>
        state.View.Keys.FindDenied(state, key) is not { } denied ? null : denied.RequiresAdmin ? AdminRequiredMessage : AccessDeniedMessage;
}
