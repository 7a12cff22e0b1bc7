namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects the ECC error counts of memory controllers. See ABI/testing/sysfs-devices-edac in the kernel documentation.</summary>
internal sealed class EdacCollector(string sysPath) : LowFrequencyCollector("edac", 30)
{
    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var path in Sysfs.GetDirectories($"{sysPath}/devices/system/edac/mc", "mc*"))
        {
            var controller = ("controller", Path.GetFileName(path)["mc".Length..]);
            foreach (var (file, type) in new[] { ("ce_count", "correctable"), ("ue_count", "uncorrectable") })
            {
                var count = Sysfs.ReadNumber($"{path}/{file}");
                readings.AddCounter("system.linux.edac.errors", "{error}", 0, count, controller, ("type", type));
            }
        }
    }
}
