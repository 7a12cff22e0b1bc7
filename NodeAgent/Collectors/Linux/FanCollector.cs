namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects fan speeds from /sys/class/hwmon/hwmon*/fan*_input (see the kernel's hwmon/sysfs-interface). Many fans stop during normal
/// operation. A fan is therefore reported as failed only if the chip raises an alarm and the fan has previously run without an alarm.
/// </summary>
internal sealed class FanCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("fan", 30)
{
    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var chip in Sysfs.GetDirectories($"{sysPath}/class/hwmon", "hwmon*"))
        {
            foreach (var inputPath in Directory.GetFiles(chip, "fan*_input").OrderBy(Sysfs.ParseIndex))
            {
                var fanPrefix = inputPath[..^"_input".Length];
                var label = KernelFile.ReadTextOrNull($"{fanPrefix}_label") ?? Path.GetFileName(fanPrefix);
                var name = readings.GetUniqueDeviceName(
                    "fan", $"{KernelFile.ReadTextOrNull($"{chip}/name") ?? Path.GetFileName(chip)} {label}");
                var speed = Sysfs.ReadNumber(inputPath);
                var hasAlarm = Sysfs.ReadNumber($"{fanPrefix}_alarm") > 0 || Sysfs.ReadNumber($"{fanPrefix}_fault") > 0;
                var hasBeenHealthy = inventory.UpdateBestState("fan", name, speed > 0 && !hasAlarm ? 1 : 0) > 0;
                readings.AddGauge("hw.fan.speed", "rpm", 0, speed, ("type", "fan"), ("device", name));
                readings.AddHealth("fan", name, hasBeenHealthy && hasAlarm ? HardwareState.Failed : HardwareState.Good);
            }
        }
    }
}
