namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the link state and speed of the interfaces that <see cref="NetDevCollector"/> reports. Reading the speed calls the driver under
/// a global lock. See ABI/testing/sysfs-class-net in the kernel documentation.
/// </summary>
/// <remarks>The names differ from <c>hw.network.*</c>, which would raise <c>port-down</c> for an unplugged spare interface.</remarks>
internal sealed class NetClassCollector(string sysPath, DeviceTable interfaces) : LowFrequencyCollector("netclass", 30)
{
    private const long BytesPerMegabit = 125_000;

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        for (var i = 0; i < interfaces.Count; i++)
        {
            var path = $"{sysPath}/class/net/{Encoding.UTF8.GetString(interfaces.GetRawName(i))}";
            if (KernelFile.ReadTextOrNull($"{path}/operstate") is not { } state)
            {
                continue;
            }

            // An unknown speed is -1, which older kernels print as an unsigned number.
            var speed = Sysfs.ReadNumber($"{path}/speed") is > 0 and < int.MaxValue and var megabits
                ? megabits * BytesPerMegabit
                : MetricValue.Missing;
            var device = ("device", interfaces.GetLabel(i));
            readings.AddGauge("system.linux.link.up", "1", 0, state == "up" ? 1 : 0, device);
            readings.AddGauge("system.linux.link.carrier", "1", 0, Sysfs.ReadNumber($"{path}/carrier"), device);
            readings.AddGauge("system.linux.link.speed", "By/s", 0, speed, device);
        }
    }
}
