using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the usage of thin pools and the health of RAID volumes, multipath devices and snapshots through the helper. When a pool is
/// full, writes to its volumes fail although their file systems report free space.
/// </summary>
internal sealed class DeviceMapperCollector(string sysPath, HelperClient helper, HardwareInventory inventory)
    : LowFrequencyCollector("thin-pool", 30)
{
    private const string PartType = "thin-pool";

    // LVM checks the metadata before it activates a pool, which can take minutes. One tick is one second.
    private const int ActivationGracePeriodTicks = 600;
    private const int HelperPollIntervalTicks = 60;
    private const int UnreadableThresholdTicks = 180;

    private static readonly string[] TargetModules = ["dm_thin_pool", "dm_raid", "dm_mirror", "dm_multipath", "dm_snapshot"];

    private readonly string[] _modulePaths = Array.ConvertAll(TargetModules, module => $"{sysPath}/module/{module}");
    private readonly CachedHelperQuery<DeviceMapperStatus> _query =
        new(helper, ReadDeviceMapperTask.Name, DeviceMapperStatus.Parse, HelperPollIntervalTicks);

    private List<string> _healthyPools = [];
    private Dictionary<string, long> _unreadableSinceTicks = [];
    private long _lastTickWithoutTargets = -1;
    private bool _mayHaveKnownVolumes = true;

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        var response = GetResponse(tick);
        if (response?.Items is { } devices)
        {
            AddPools(readings, [.. devices.OfType<ThinPoolStatus>()], tick);
            AddVolumes(readings, [.. devices.OfType<MappedVolumeStatus>()], tick);
            var unreadable = devices.Where(device => device.Error is not null);
            SetErrors([.. unreadable.Select(device => new CollectorError($"{device.Type} {device.Name}", device.Error))]);
            return;
        }

        SetError(response?.Error);
        if (response is not (null, null))
        {
            // While the helper is starting or failing, the series have no value, so that an open alert does not resolve.
            foreach (var pool in inventory.GetExpectedParts(PartType))
            {
                new ThinPoolStatus(pool.Name, State: null).AddTo(readings);
            }

            foreach (var volume in MappedVolumeStatus.GetKnown(inventory))
            {
                readings.AddHealth(volume.Type, volume.Name, volume.State);
            }
        }
    }

    private (IReadOnlyList<DeviceMapperStatus>? Items, CollectorError? Error)? GetResponse(long tick)
    {
        if (!Array.Exists(_modulePaths, IsInUse) || !Sysfs.GetDirectories($"{sysPath}/block", "dm-*").Any())
        {
            _lastTickWithoutTargets = tick;
            return ([], null);
        }

        var response = _query.GetLatest(tick);
        IsResponsePending = response is null || _query.IsRefreshing;

        // A path that fails briefly must be seen to recover within the one-minute delay of the alert.
        if (!IsResponsePending && response?.Items?.Any(device => device.State == HardwareState.Degraded) == true)
        {
            _query.Expire();
        }

        // An older response describes devices that have been removed, such as the snapshot of the previous backup.
        return response?.Items is not null && _query.MeasuredAtTick < _lastTickWithoutTargets ? null : response;
    }

    /// <summary>Many hosts load a module without using it. Each target holds a reference. A built-in module has no count.</summary>
    private static bool IsInUse(string modulePath) => Directory.Exists(modulePath) && Sysfs.ReadNumber($"{modulePath}/refcnt") != 0;

    private void AddVolumes(ReadingsBuilder readings, IReadOnlyList<MappedVolumeStatus> volumes, long tick)
    {
        if (volumes.Count > 0 || _mayHaveKnownVolumes)
        {
            var isStarting = tick < ActivationGracePeriodTicks;
            MappedVolumeStatus.AddAll(volumes, readings, inventory, sysPath, isStarting);
            _mayHaveKnownVolumes = volumes.Count > 0 || isStarting;
        }
    }

    private void AddPools(ReadingsBuilder readings, IReadOnlyList<ThinPoolStatus> pools, long tick)
    {
        // A healthy pool that disappears while the agent is running was deactivated on purpose. LVM refuses to activate a damaged one.
        foreach (var name in _healthyPools.Except(pools.Select(pool => pool.Name)))
        {
            inventory.Remove(PartType, name);
        }

        _healthyPools = [.. pools.Where(pool => pool.State == HardwareState.Good).Select(pool => pool.Name)];
        _unreadableSinceTicks = pools.Where(pool => pool.Error is not null).Select(pool => pool.Name).Distinct()
            .ToDictionary(name => name, name => _unreadableSinceTicks.GetValueOrDefault(name, tick));
        var present = pools.Select(pool => new ExpectedHardwarePart(pool.Name, pool.Name)).ToList();
        var missing = inventory.Track(PartType, present, tick, ActivationGracePeriodTicks, detectRenames: false);
        foreach (var pool in pools.Concat(missing.Select(pool => new ThinPoolStatus(pool.Part.Name, pool.State))))
        {
            // Writes to a pool's volumes block while its metadata device is hung.
            var isHung = tick - _unreadableSinceTicks.GetValueOrDefault(pool.Name, tick) >= UnreadableThresholdTicks;
            var status = isHung ? pool with { State = HardwareState.Failed } : pool;
            status.AddTo(readings);
        }

        foreach (var (pool, _) in missing.Where(pool => pool.State == HardwareState.Failed))
        {
            readings.AddStatus(ThinPoolStatus.ComponentType, pool.Name, "missing", true);
        }
    }
}
