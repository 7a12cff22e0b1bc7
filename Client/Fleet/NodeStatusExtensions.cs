namespace ClusterMonitor.Client.Fleet;

internal static class NodeStatusExtensions
{
    /// <summary>Returns the time that is shown as the start of the state, or the time of the last change if it is unknown.</summary>
    public static long GetStartMs(this NodeStatus status) => status.StartMs > 0 ? status.StartMs : status.SinceMs;
}
