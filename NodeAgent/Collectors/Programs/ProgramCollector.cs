namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>
/// Reports the CPU and memory usage of the main programs and of those that rules name. The values change once per block of default length,
/// in which a constant column takes only a few bytes.
/// </summary>
internal sealed class ProgramCollector(IProgramSource source, WatchList watched) : ICollector
{
    public const int IntervalTicks = 10;

    private readonly ProgramSelector _mainPrograms = new();
    private readonly NamedProgramSelector _namedPrograms = new();
    private readonly Dictionary<string, double> _cpuSecondsByName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _residentBytesByName = new(StringComparer.Ordinal);
    private readonly List<string> _runningNames = [];
    private readonly HashSet<string> _selectedNames = new(StringComparer.Ordinal);
    private List<string> _names = [];
    private long[] _values = [];
    private double _elapsedSeconds;
    private long? _lastTick;
    private long _nextReadingTick;

    public string Name => CollectorNames.Programs;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        if (source.LastReadTick != tick.Number)
        {
            throw new IOException("the process list is unavailable");
        }

        // The first scan, also after a failure, has no earlier CPU times to compare with.
        var isContinuous = _lastTick == tick.Number - 1;
        _lastTick = tick.Number;
        if (isContinuous)
        {
            AddCpuTime(tick.Elapsed.TotalSeconds);
        }
        else
        {
            StartInterval(tick.Number);
        }

        if (tick.Number >= _nextReadingTick)
        {
            TakeReading(tick.Number);
            StartInterval(tick.Number + IntervalTicks);
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    private static string GetName(in ProcessSample program) =>
        ProgramMetrics.GetProgramName(ProcessSample.FormatName(program.Name, program.Script));

    private void StartInterval(long readingTick)
    {
        _cpuSecondsByName.Clear();
        _elapsedSeconds = 0;
        _nextReadingTick = readingTick;
    }

    private void AddCpuTime(double seconds)
    {
        _elapsedSeconds += seconds;
        foreach (ref readonly var program in source.Programs)
        {
            if (program.CpuPermyriad > 0)
            {
                var name = GetName(program);
                _cpuSecondsByName[name] = _cpuSecondsByName.GetValueOrDefault(name) + (seconds * program.CpuPermyriad / 10_000);
            }
        }
    }

    private double GetCores(string name) => _elapsedSeconds > 0 ? _cpuSecondsByName.GetValueOrDefault(name) / _elapsedSeconds : double.NaN;

    private void TakeReading(long now)
    {
        // Different programs can have the same name, as the kernel's workers do.
        _runningNames.Clear();
        _residentBytesByName.Clear();
        foreach (ref readonly var program in source.Programs)
        {
            var name = GetName(program);
            _runningNames.Add(name);
            _residentBytesByName[name] = _residentBytesByName.GetValueOrDefault(name) + program.ResidentBytes;
        }

        var readings = new List<ProgramReading>(_residentBytesByName.Count);
        foreach (var (name, bytes) in _residentBytesByName)
        {
            readings.Add(new ProgramReading(name, GetCores(name), bytes));
        }

        _mainPrograms.Update(readings, now);
        _namedPrograms.Update(readings, watched.Programs, now);
        UpdateDescriptors();
        UpdateErrors();

        foreach (var (i, name) in _names.Index())
        {
            var isRunning = _residentBytesByName.ContainsKey(name);
            var hasCpuUsage = _elapsedSeconds > 0 && (isRunning || _cpuSecondsByName.ContainsKey(name));
            _values[2 * i] = hasCpuUsage ? (long)Math.Round(GetCores(name) * 1000) : MetricValue.Missing;
            _values[(2 * i) + 1] = isRunning
                ? (long)Math.Ceiling((double)MeasureMemory(name) / ProgramMetrics.MemoryResolutionBytes)
                : MetricValue.Missing;
        }
    }

    private long MeasureMemory(string name)
    {
        long bytes = 0;
        for (var i = 0; i < _runningNames.Count; i++)
        {
            if (_runningNames[i] == name)
            {
                bytes += source.MeasureMemory(i);
            }
        }

        return bytes;
    }

    private void UpdateDescriptors()
    {
        _selectedNames.Clear();
        _selectedNames.UnionWith(_mainPrograms.Names);
        _selectedNames.UnionWith(_namedPrograms.Names);
        if (_selectedNames.Count != _names.Count || !_names.TrueForAll(_selectedNames.Contains))
        {
            _names = [.. _selectedNames.Order(StringComparer.Ordinal)];
            _values = new long[2 * _names.Count];
            Descriptors = [.. _names.SelectMany(name => new[] { ProgramMetrics.DescribeCpu(name), ProgramMetrics.DescribeMemory(name) })];
        }
    }

    private void UpdateErrors()
    {
        var omitted = _namedPrograms.Omitted.Count == 0 ? _namedPrograms.Omitted : [.. _namedPrograms.Omitted.Except(_names)];
        if (omitted.Count == 0)
        {
            Errors = [];
        }
        else if (Errors is not [var error] || !omitted.Contains(error.Subject))
        {
            var reason = $"{omitted[0]} is not followed: patterns can match at most {NamedProgramSelector.MaxWildcardMatches} programs; "
                + "use narrower patterns or exact names";
            Errors = [new CollectorError("program rules", reason) { Subject = omitted[0] }];
        }
    }
}
