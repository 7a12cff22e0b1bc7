namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects battery and AC power status from /sys/class/power_supply. See ABI/testing/sysfs-class-power in the kernel documentation.
/// </summary>
internal sealed class PowerSupplyCollector(string sysPath) : LowFrequencyCollector("power-supply", 15)
{
    /// <summary>Returns whether the host has its own battery. The cables and disks of such a host are unplugged routinely.</summary>
    public static bool IsLaptop(string sysPath) => Sysfs.GetDirectories($"{sysPath}/class/power_supply", "*")
        .Any(supply => KernelFile.ReadTextOrNull($"{supply}/type") == "Battery" && !IsPeripheralOrAbsent(supply));

    /// <summary>Peripherals such as mice and headsets also report their batteries.</summary>
    private static bool IsPeripheralOrAbsent(string supply) =>
        KernelFile.ReadTextOrNull($"{supply}/scope") == "Device" || Sysfs.ReadNumber($"{supply}/present") == 0;

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var supply in Sysfs.GetDirectories($"{sysPath}/class/power_supply", "*"))
        {
            if (IsPeripheralOrAbsent(supply))
            {
                continue;
            }

            var name = Path.GetFileName(supply);
            switch (KernelFile.ReadTextOrNull($"{supply}/type"))
            {
                case "Mains":
                    var online = Sysfs.ReadNumber($"{supply}/online");
                    readings.AddStatus("mains", name, "disconnected", online == MetricValue.Missing ? null : online == 0);
                    break;
                case "Battery":
                    AddBattery("battery");
                    break;
                case "UPS":
                    AddBattery("ups");
                    break;
            }

            void AddBattery(string type)
            {
                var charge = Sysfs.ReadNumber($"{supply}/capacity");
                readings.AddGauge("hw.battery.charge", "1", -2, charge, ("type", type), ("device", name));
                readings.AddStatus(type, name, "discharging", KernelFile.ReadTextOrNull($"{supply}/status") is { } status
                    ? status == "Discharging"
                    : null);
                readings.AddHealth(type, name, KernelFile.ReadTextOrNull($"{supply}/health") switch
                {
                    "Dead" or "Unspecified failure" or "Over voltage" => HardwareState.Failed,
                    _ => HardwareState.Good,
                });
            }
        }
    }
}
