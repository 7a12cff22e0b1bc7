namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects the ECC error counts of memory controllers. See ABI/testing/sysfs-devices-edac in the kernel documentation.</summary>
internal sealed class EdacCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("edac", 30)
{
    private const string PartType = "memory";

    private readonly Dictionary<string, long> _lastCounts = [];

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
    }

    /// <param name="count">The number of uncorrectable errors since boot.</param>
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
