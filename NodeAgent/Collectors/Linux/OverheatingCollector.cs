namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Reports each sensor chip that has reached its critical temperature. The alarm attributes are not used, because some drivers latch
/// them and others raise them for unused inputs. See hwmon/sysfs-interface in the kernel documentation.
/// </summary>
internal sealed class OverheatingCollector(string procPath, string sysPath, HardwareInventory inventory)
    : LowFrequencyCollector("overheating", 30)
{
    private const string PartType = "temperature";

    // Limits that were never set read as values such as 0, 127 or 65,261 °C.
    private const long MinLimitMilliCelsius = 50_000;
    private const long MaxLimitMilliCelsius = 125_000;

    // Intel processors never read above their limit, and the kernel shuts down a thermal zone that reaches it.
    private const long MarginMilliCelsius = 3_000;

    // The 1-minute load average in hundredths. One busy core is enough to take the processor of a laptop or a mini PC to its limit.
    private const long LightLoad = 50;

    // The unconnected inputs of these mainboard chips read as plausible temperatures above 100 °C.
    private static readonly string[] SuperIoChips = ["nct6", "it8", "w83", "f71", "f81"];

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var chip in Sysfs.GetSensorChips(sysPath))
        {
            var driver = Sysfs.GetSensorChipName(chip);
            var sensors = ReadSensors(chip, driver).ToList();
            if (sensors.Count == 0)
            {
                continue;
            }

            var name = readings.GetUniqueDeviceName(PartType, driver);
            sensors.RemoveAll(sensor => sensor.MilliCelsius == MetricValue.Missing);
            if (SuperIoChips.Any(prefix => driver.StartsWith(prefix, StringComparison.Ordinal)))
            {
                // The auxiliary inputs are rarely connected, and their readings drift across the limit.
                sensors.RemoveAll(sensor => sensor.Label.StartsWith("AUXTIN", StringComparison.Ordinal));
                sensors.RemoveAll(sensor => !HasBeenBelowLimit(name, sensor));
            }

            var overheated = sensors.FindAll(IsOverheated);
            bool? isOverheated = sensors.Count == 0 ? null : inventory.ShouldReport(PartType, name, overheated.Count > 0);
            readings.AddStatus(PartType, name, "overheated", isOverheated);
            if (isOverheated == true && overheated is [var first, ..])
            {
                (string, string)[] attributes = [("type", PartType), ("device", name), ("sensor", first.Label)];
                readings.AddGauge("hw.temperature.overheated", "Cel", -3, first.MilliCelsius, attributes);
            }
        }
    }

    private static IEnumerable<Sensor> ReadSensors(string chip, string driver)
    {
        foreach (var limitPath in Directory.GetFiles(chip, "temp*_crit").OrderBy(Sysfs.ParseIndex))
        {
            if (Sysfs.ReadNumber(limitPath) is >= MinLimitMilliCelsius and <= MaxLimitMilliCelsius and var limit)
            {
                var prefix = limitPath[..^"_crit".Length];
                var margin = MarginMilliCelsius;

                // A busy AMD GPU throttles at its critical limit and can exceed it, regardless of the load average.
                if (driver == "amdgpu" && Sysfs.ReadNumber($"{prefix}_emergency") is var emergency && emergency > limit
                    && emergency <= MaxLimitMilliCelsius)
                {
                    limit = emergency;
                    margin = 0;
                }

                var text = Sysfs.ReadNumber($"{prefix}_fault") > 0 ? null : KernelFile.ReadTextOrNull($"{prefix}_input");
                var temperature = TemperatureCollector.Parse(Encoding.UTF8.GetBytes(text ?? ""));
                var name = Path.GetFileName(prefix);
                yield return new Sensor(name, KernelFile.ReadTextOrNull($"{prefix}_label") ?? name, temperature, limit, margin);
            }
        }
    }

    private bool HasBeenBelowLimit(string chipName, Sensor sensor) =>
        inventory.UpdateBestState(PartType, $"{chipName} {sensor.Name}", sensor.IsNearLimit ? 0 : 1) > 0;

    /// <summary>A busy processor throttles to stay at its limit. Under a light load, only failed cooling gets it there.</summary>
    private bool IsOverheated(Sensor sensor) => sensor.MilliCelsius > sensor.LimitMilliCelsius || (sensor.IsNearLimit && HasLightLoad());

    private bool HasLightLoad() => new KernelTextReader(KernelFile.ReadAllBytes($"{procPath}/loadavg")).ReadFixedPoint(2) < LightLoad;

    private readonly record struct Sensor(string Name, string Label, long MilliCelsius, long LimitMilliCelsius, long MarginMilliCelsius)
    {
        public bool IsNearLimit => MilliCelsius >= LimitMilliCelsius - MarginMilliCelsius;
    }
}
