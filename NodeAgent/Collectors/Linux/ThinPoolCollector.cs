using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the usage of LVM thin pools through the helper. When a pool is full, writes to its volumes fail although their file systems
/// report free space.
/// </summary>
internal sealed class ThinPoolCollector(string sysPath, HelperClient helper) : LowFrequencyCollector("thin-pool", 30)
{
    // One tick is one second.
    private const int HelperPollIntervalTicks = 60;

    private readonly CachedHelperQuery<ThinPoolStatus> _query =
        new(helper, ReadThinPoolsTask.Name, ThinPoolStatus.Parse, HelperPollIntervalTicks);

    private IReadOnlyList<ThinPoolStatus> _pools = [];

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        var canHavePools = Directory.Exists($"{sysPath}/module/dm_thin_pool") && Sysfs.GetDirectories($"{sysPath}/block", "dm-*").Any();
        var response = canHavePools ? _query.GetLatest(tick) : (null, null);
        IsResponsePending = response is null;
        SetError(response?.Error);

        // While the helper is failing, the series have no value, so that an open alert does not resolve.
        _pools = response?.Error is null ? response?.Items ?? [] : [.. _pools.Select(pool => new ThinPoolStatus(pool.Name, State: null))];
        foreach (var pool in _pools)
        {
            pool.AddTo(readings);
        }
    }
}
