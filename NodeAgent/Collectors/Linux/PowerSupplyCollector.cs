namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Batteries and mains: /sys/class/power_supply (kernel: ABI/testing/sysfs-class-power).</summary>
internal sealed class PowerSupplyCollector(string sys) : LowFrequencyCollector("power-supply", 15)
{
    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        foreach (var supply in SysFolder.Folders($"{sys}/class/power_supply", "*"))
        {
            // The battery of a mouse or a headset is not the machine's.
            if (KernelFile.TextOf($"{supply}/scope") == "Device" || SysFolder.Number($"{supply}/present") == 0)
            {
                continue;
            }

            var name = Path.GetFileName(supply);
            switch (KernelFile.TextOf($"{supply}/type"))
            {
                case "Mains":
                    var online = SysFolder.Number($"{supply}/online");
                    into.Is("mains", name, "disconnected", online == MetricValue.Missing ? null : online == 0);
                    break;
                case "Battery":
                    Add("battery");
                    break;
                case "UPS":
                    Add("ups");
                    break;
            }

            void Add(string type)
            {
                var charge = SysFolder.Number($"{supply}/capacity");
                into.Gauge("hw.battery.charge", "1", -2, charge, ("type", type), ("device", name));
                into.Is(type, name, "discharging", KernelFile.TextOf($"{supply}/status") is { } status ? status == "Discharging" : null);
                into.Part(type, name, KernelFile.TextOf($"{supply}/health") switch
                {
                    "Dead" or "Unspecified failure" or "Over voltage" => PartState.Failed,
                    _ => PartState.Good,
                });
            }
        }
    }
}
