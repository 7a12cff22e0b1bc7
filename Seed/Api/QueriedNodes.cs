using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Api;

/// <summary>Classifies the nodes of a query that is sent to their agents.</summary>
internal static class QueriedNodes
{
    public static bool HasAgent(FleetNode node) => !DeviceNode.IsDeviceId(node.NodeId);

    public static bool IsReporting(FleetNode node) =>
        node.Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;

    public static string GetNodeName(FleetNode node) => node.Identity?.Name ?? node.NodeId;

    public static QueryRefused CreateNodeNotFound(string node) => new()
    {
        Reason = QueryRefusal.UnknownNode,
        Text = $"node \"{node}\" not found",
        Hint = "run `clustermonitor node list` to list nodes",
    };
}
