namespace ClusterMonitor.Seed.Fleet.DiskScans;

/// <summary>Starts a scan when an alert about a full file system becomes pending, so that the result is ready when it fires.</summary>
internal sealed class DiskScanTrigger(ICanTell nodes)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private HashSet<(string Rule, string NodeId, string Mountpoint)> _pending = [];

    public void Update(IEnumerable<AlertInfo> pendingAlerts)
    {
        var pending = new HashSet<(string Rule, string NodeId, string Mountpoint)>();
        foreach (var alert in pendingAlerts)
        {
            if (AlertResources.FindFullMountpoint(alert.Metric, alert.Attributes) is { } mountpoint)
            {
                pending.Add((alert.Rule, alert.NodeId, mountpoint));
            }
        }

        foreach (var (nodeId, mountpoint) in pending.Except(_pending).Select(alert => (alert.NodeId, alert.Mountpoint)).Distinct())
        {
            // The agent reports a rejection again when the result is requested.
            _ = DiskUsageReader.StartForAlertAsync(nodes, nodeId, mountpoint, RequestTimeout);
        }

        _pending = pending;
    }
}
