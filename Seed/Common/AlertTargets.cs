namespace ClusterMonitor.Seed.Common;

internal static class AlertTargets
{
    private const string CheckPrefix = "service:";

    /// <summary>Returns the name of the node or check that an alert is about. Both are empty for an alert about the seed.</summary>
    public static (string Node, string Check) GetNames(AlertInfo alert) =>
        alert.NodeId.StartsWith(CheckPrefix, StringComparison.Ordinal) ? ("", alert.NodeId[CheckPrefix.Length..])
        : alert.NodeId == "seed" ? ("", "")
        : (alert.Node, "");
}
