namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the ECC error counts of memory controllers, and detects pages that the kernel has taken offline after a memory error. See
/// ABI/testing/sysfs-devices-edac and mm/hwpoison in the kernel documentation.
/// </summary>
internal sealed class EdacCollector(string procPath, string sysPath, HardwareInventory inventory) : LowFrequencyCollector("edac", 30)
{
    private const string PartType = "memory";
    private const string PagesPart = "pages";

    private readonly Dictionary<string, long> _lastCounts = [];
    private readonly KernelFile _meminfo = new($"{procPath}/meminfo");

    public override void Dispose()
    {
        base.Dispose();
        _meminfo.Dispose();
    }

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var path in Sysfs.GetDirectories($"{sysPath}/devices/system/edac/mc", "mc*"))
        {
            var name = Path.GetFileName(path);
            var controller = ("controller", name["mc".Length..]);
            var corrected = Sysfs.ReadNumber($"{path}/ce_count");
            var uncorrected = Sysfs.ReadNumber($"{path}/ue_count");
            readings.AddCounter("system.linux.edac.errors", "{error}", 0, corrected, controller, ("type", "correctable"));
            readings.AddCounter("system.linux.edac.errors", "{error}", 0, uncorrected, controller, ("type", "uncorrectable"));
            readings.AddStatus(PartType, name, "uncorrectable", uncorrected == MetricValue.Missing ? null : HasErrors(name, uncorrected));
        }

        // HardwareCorrupted needs no EDAC driver, so it also works in virtual machines. Pages are not a hardware component, so healthy
        // hosts have no series.
        var corruptedKiB = ReadCorruptedKiB();
        var hasCorruptedPages = HasErrors(PagesPart, corruptedKiB);
        if (corruptedKiB > 0)
        {
            readings.AddStatus(PartType, PagesPart, "corrupted", hasCorruptedPages);
        }
    }

    /// <summary>The kernel reports HardwareCorrupted only if it was built with CONFIG_MEMORY_FAILURE.</summary>
    private long ReadCorruptedKiB() =>
        File.Exists(_meminfo.Path) ? KernelTextReader.FindNumber(_meminfo.Read(), "\nHardwareCorrupted:"u8) : MetricValue.Missing;

    /// <param name="count">The number of uncorrectable errors, or the corrupted memory in KiB, since boot.</param>
    private bool HasErrors(string name, long count)
    {
        // Accepting the earlier errors must not hide a new one.
        if (_lastCounts.TryGetValue(name, out var previous) && count > previous)
        {
            inventory.ShouldReport(PartType, name, isFaulty: false);
        }

        _lastCounts[name] = count;
        return inventory.ShouldReport(PartType, name, count > 0);
    }
}
