namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects fan speeds from /sys/class/hwmon/hwmon*/fan*_input (see the kernel's hwmon/sysfs-interface). Many fans stop during normal
/// operation. A fan is therefore reported only if the chip raises an alarm or a fault, and the fan has previously run without either.
/// </summary>
internal sealed class FanCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("fan", 30)
{
    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var chip in Sysfs.GetSensorChips(sysPath))
        {
            foreach (var inputPath in Directory.GetFiles(chip, "fan*_input").OrderBy(Sysfs.ParseIndex))
            {
                var fanPrefix = inputPath[..^"_input".Length];
                var label = KernelFile.ReadTextOrNull($"{fanPrefix}_label") ?? Path.GetFileName(fanPrefix);
                var name = readings.GetUniqueDeviceName(
                    "fan", $"{KernelFile.ReadTextOrNull($"{chip}/name") ?? Path.GetFileName(chip)} {label}");
                var speed = Sysfs.ReadNumber(inputPath);
                var state = ReadState(fanPrefix);
                var hasBeenHealthy = inventory.UpdateBestState("fan", name, speed > 0 && state == HardwareState.Good ? 1 : 0) > 0;
                readings.AddGauge("hw.fan.speed", "rpm", 0, speed, ("type", "fan"), ("device", name));
                readings.AddHealth("fan", name, hasBeenHealthy ? state : HardwareState.Good);
            }
        }
    }

    /// <summary>An alarm only means that the speed is outside its configured range, which a fan curve can also cause.</summary>
    private static HardwareState ReadState(string fanPrefix)
    {
        if (Sysfs.ReadNumber($"{fanPrefix}_fault") > 0)
        {
            return HardwareState.Failed;
        }

        return Sysfs.ReadNumber($"{fanPrefix}_alarm") > 0 ? HardwareState.Degraded : HardwareState.Good;
    }
}
