using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// File systems that span disks: the state of ZFS's pools (/proc/spl/kstat/zfs/POOL/state), and missing disks and errors of btrfs
/// (/sys/fs/btrfs/ID/devinfo). Only zpool(8) shows the errors of ZFS, so the helper runs it.
/// </summary>
internal sealed class PoolCollector(string proc, string sys, HelperClient helper, HardwareInventory inventory)
    : LowFrequencyCollector("pool", 30)
{
    // In ticks, which are seconds. Pools may be imported after the agent has started.
    private const int ImportGrace = 120;
    private const int ErrorsInterval = 300;

    private readonly HelperReading<PoolErrors> _errors = new(helper, "pools", PoolErrors.Parse, ErrorsInterval);
    private readonly HashSet<string> _imported = new(StringComparer.Ordinal);

    /// <summary>A word of ZFS, see zpoolconcepts(7).</summary>
    public static PartState? Judge(string? state) => state switch
    {
        "ONLINE" => PartState.Good,
        "DEGRADED" => PartState.Degraded,
        "FAULTED" or "SUSPENDED" or "UNAVAIL" or "REMOVED" or "OFFLINE" => PartState.Failed,
        _ => null,
    };

    /// <summary>Lines such as "write_errs 0"; their sum, missing without any.</summary>
    public static long Errors(ReadOnlySpan<byte> text)
    {
        var lines = new KernelText(text);
        var sum = 0L;
        var any = false;
        while (lines.NextLine(out var line))
        {
            if (line.NextWord().EndsWith("_errs"u8))
            {
                sum += Math.Min(line.NextNumber(), long.MaxValue / 16);
                any = true;
            }
        }

        return any ? sum : MetricValue.Missing;
    }

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        AddZfs(into, tick);
        into.MeasuredAt = tick;
        foreach (var system in SysFolder.Folders($"{sys}/fs/btrfs", "*-*").Where(s => Directory.Exists($"{s}/devinfo")))
        {
            // Without a label it has the name of its first disk, as btrfs-filesystem(8) lists it.
            var disk = SysFolder.Folders($"{system}/devices", "*").FirstOrDefault();
            var name = into.Unlike("pool", KernelFile.TextOf($"{system}/label") ?? Path.GetFileName(disk ?? system));
            var disks = SysFolder.Folders($"{system}/devinfo", "*").ToList();
            into.Part("pool", name, disks.Exists(d => SysFolder.Number($"{d}/missing") > 0) ? PartState.Degraded : PartState.Good);
            into.Counter("hw.errors", "{error}", 0, ErrorsOf(disks), ("type", "pool"), ("device", name));
        }
    }

    private void AddZfs(Readings into, long tick)
    {
        var pools = SysFolder.Folders($"{proc}/spl/kstat/zfs", "*")
            .Where(p => File.Exists($"{p}/state"))
            .Select(p => (Name: SafeName.Of(Path.GetFileName(p)), State: Judge(KernelFile.TextOf($"{p}/state"))))
            .ToList();
        var answer = pools.Count > 0 ? _errors.Newest(tick) : (null, null);
        IsAnswerPending = answer is null;
        Report(answer?.Fault);
        into.MeasuredAt = _errors.MeasuredAt;
        foreach (var (name, state) in pools)
        {
            var errors = answer?.Facts?.FirstOrDefault(e => e.Pool == name);
            into.Part("pool", name, state == PartState.Good && errors is { Data: > 0 } ? PartState.Degraded : state);
            if (errors is not null)
            {
                into.Counter("hw.errors", "{error}", 0, errors.Device + errors.Data, ("type", "pool"), ("device", name));
            }
        }

        // A pool that loses its disks stays listed as SUSPENDED. One that leaves the list while the agent runs was exported.
        foreach (var exported in _imported.Except(pools.Select(p => p.Name)).ToList())
        {
            _imported.Remove(exported);
            inventory.Remove("pool", exported);
        }

        _imported.UnionWith(pools.Where(p => p.State is PartState.Good or PartState.Degraded).Select(p => p.Name));
        foreach (var (pool, state) in inventory.Track("pool", [.. _imported.Select(name => new KnownPart(name, name))], tick, ImportGrace))
        {
            into.Part("pool", pool.Name, state);
        }
    }

    private static long ErrorsOf(List<string> disks)
    {
        var known = disks.Select(ErrorsOf).Where(e => e != MetricValue.Missing).ToList();
        return known.Count == 0 ? MetricValue.Missing : known.Sum();
    }

    // Kernels before 5.14 don't show them.
    private static long ErrorsOf(string disk)
    {
        if (!File.Exists($"{disk}/error_stats"))
        {
            return MetricValue.Missing;
        }

        using var file = new KernelFile($"{disk}/error_stats");
        return Errors(file.Read());
    }
}
