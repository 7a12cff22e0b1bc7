namespace ClusterMonitor.Client.Fleet;

internal static class NodeStandingExtensions
{
    /// <summary>Returns the time that is shown as the start of the state. Older seeds send only the time of the last change.</summary>
    public static long GetStartMs(this NodeStanding status) => status.StartMs > 0 ? status.StartMs : status.SinceMs;
}
