namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects temperatures from /sys/class/hwmon, falling back to /sys/class/thermal. Some sensors take milliseconds to read, so values are
/// read every 5 seconds and sensors are rediscovered every minute. Hosts without sensors, such as most virtual machines, produce no series.
/// See hwmon/sysfs-interface in the kernel documentation.
/// </summary>
internal sealed class TemperatureCollector(string sysPath) : ICollector
{
    private const int ReadIntervalTicks = 5;
    private const int DiscoveryIntervalTicks = 60;

    // Sensor chips such as the LM75 measure from -55 °C up to 150 °C. A disconnected input reads as -128 or 127 °C, the limits of a signed
    // byte.
    private const long MinMilliCelsius = -55_000;
    private const long MaxMilliCelsius = 150_000;
    private const long DisconnectedMilliCelsius = 127_000;

    private readonly List<(string Path, KernelFile File, KernelFile? Error)> _sensors = [];
    private long[] _milliCelsius = [];
    private long _nextReadTick;
    private long _nextDiscoveryTick;

    public string Name => "temperature";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>
    /// Parses a temperature in millidegrees Celsius. Returns <see cref="MetricValue.Missing"/> if the value is out of range.
    /// </summary>
    public static long Parse(ReadOnlySpan<byte> text)
    {
        var token = new KernelTextReader(text).ReadToken();
        return System.Buffers.Text.Utf8Parser.TryParse(token, out long value, out var length) && length == token.Length
            && value is >= MinMilliCelsius and <= MaxMilliCelsius and not DisconnectedMilliCelsius ? value : MetricValue.Missing;
    }

    public void Read(in CollectorTick tick)
    {
        if (tick.Number < _nextReadTick)
        {
            return;
        }

        if (tick.Number >= _nextDiscoveryTick)
        {
            DiscoverSensors();
            _nextDiscoveryTick = tick.Number + DiscoveryIntervalTicks;
        }

        _nextReadTick = tick.Number + ReadIntervalTicks;
        for (var s = 0; s < _sensors.Count; s++)
        {
            try
            {
                var isFaulty = _sensors[s].Error is { } fault && new KernelTextReader(fault.Read()).ReadInt64() != 0;
                _milliCelsius[s] = isFaulty ? MetricValue.Missing : Parse(_sensors[s].File.Read());
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The sensor is suspended (for example, a disk in standby) or was removed. Removed sensors are dropped during the next
                // discovery.
                _milliCelsius[s] = MetricValue.Missing;
            }
        }
    }

    public void Write(Span<long> values) => _milliCelsius.CopyTo(values);

    public void Dispose()
    {
        foreach (var (_, file, fault) in _sensors)
        {
            file.Dispose();
            fault?.Dispose();
        }

        _sensors.Clear();
    }

    private void DiscoverSensors()
    {
        var discovered = FindHwmonSensors().ToList();
        if (discovered.Count == 0)
        {
            discovered = [.. FindThermalZones()];
        }

        if (discovered.Select(s => s.Path).SequenceEqual(_sensors.Select(s => s.Path)))
        {
            return;
        }

        Dispose();
        var labels = new List<string>();
        foreach (var (path, chip, sensor) in discovered)
        {
            var label = NameSanitizer.MakeUnique($"{chip} {sensor}", labels);
            labels.Add(label);

            // Some drivers provide a fault attribute that indicates a broken or disconnected sensor.
            var fault = path.Replace("_input", "_fault", StringComparison.Ordinal);
            _sensors.Add((path, new KernelFile(path), fault != path && File.Exists(fault) ? new KernelFile(fault) : null));
        }

        _milliCelsius = new long[discovered.Count];
        Descriptors = [.. labels.Select(l => MetricDescriptor.Of("hw.temperature", "Cel", MetricKind.Gauge, -3, ("sensor", l)))];
    }

    private IEnumerable<(string Path, string Chip, string Sensor)> FindHwmonSensors()
    {
        foreach (var chip in Sysfs.GetSensorChips(sysPath))
        {
            var name = Sysfs.GetSensorChipName(chip);
            foreach (var input in Directory.GetFiles(chip, "temp*_input").OrderBy(Sysfs.ParseIndex))
            {
                var sensor = Path.GetFileName(input)[..^"_input".Length];
                yield return (input, name, KernelFile.ReadTextOrNull(Path.Combine(chip, sensor + "_label")) ?? sensor);
            }
        }
    }

    private IEnumerable<(string Path, string Chip, string Sensor)> FindThermalZones() =>
        Sysfs.GetDirectories($"{sysPath}/class/thermal", "thermal_zone*")
            .Where(z => File.Exists(Path.Combine(z, "temp")))
            .Select(z => (Path.Combine(z, "temp"), Path.GetFileName(z), KernelFile.ReadTextOrNull(Path.Combine(z, "type")) ?? "temp"));
}
