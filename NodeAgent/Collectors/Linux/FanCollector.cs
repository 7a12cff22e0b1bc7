namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Fans: /sys/class/hwmon/hwmon*/fan*_input (kernel: hwmon/sysfs-interface). Standing still is normal for many; the chip's own alarm
/// counts, of a fan that has turned without it.
/// </summary>
internal sealed class FanCollector(string sys, HardwareInventory inventory) : LowFrequencyCollector("fan", 30)
{
    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        foreach (var chip in SysFolder.Folders($"{sys}/class/hwmon", "hwmon*"))
        {
            foreach (var input in Directory.GetFiles(chip, "fan*_input").OrderBy(SysFolder.NumberIn))
            {
                var fan = input[..^"_input".Length];
                var label = KernelFile.TextOf($"{fan}_label") ?? Path.GetFileName(fan);
                var name = into.Unlike("fan", $"{KernelFile.TextOf($"{chip}/name") ?? Path.GetFileName(chip)} {label}");
                var speed = SysFolder.Number(input);
                var hasAlarm = SysFolder.Number($"{fan}_alarm") > 0 || SysFolder.Number($"{fan}_fault") > 0;
                var wasGood = inventory.Best("fan", name, speed > 0 && !hasAlarm ? 1 : 0) > 0;
                into.Gauge("hw.fan.speed", "rpm", 0, speed, ("type", "fan"), ("device", name));
                into.Part("fan", name, wasGood && hasAlarm ? PartState.Failed : PartState.Good);
            }
        }
    }
}
