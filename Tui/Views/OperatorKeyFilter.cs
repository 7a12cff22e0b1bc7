namespace ClusterMonitor.Tui.Views;

/// <summary>Hides and blocks the keys that require the operator role, because the seed rejects those commands from viewers.</summary>
internal static class OperatorKeyFilter
{
    public const string AccessDeniedMessage = "operator role required; run `clustermonitor join-token create --role operator` and rejoin";

    public static IReadOnlyList<KeyboardShortcut> GetAvailableKeys(AppState state) =>
        state.IsOperator ? state.View.Keys.Hints : [.. state.View.Keys.Hints.Where(k => !k.RequiresOperator)];

    public static bool IsDenied(AppState state, Key key) => !state.IsOperator && state.View.Keys.RequiresOperator(key);
}
