namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>
/// Reports the CPU and memory usage of people, of the main programs, and of the programs that rules name or that have an open alert. The
/// values change once per block of default length, in which a constant column takes only a few bytes.
/// </summary>
internal sealed class ProgramCollector(IProgramSource source, WatchList watched) : ICollector
{
    public const int IntervalTicks = 10;

    /// <summary>Each change of the series costs storage space, so all displacements of a period are made at once.</summary>
    public const int DisplacementPeriodSeconds = 60;

    private readonly ProgramReadings _readings = new(source);
    private readonly ProgramSelector _mainPrograms = new();
    private readonly NamedProgramSelector _namedPrograms = new();
    private readonly AlertingProgramSelector _alertingPrograms = new(source);
    private readonly UserSelector _users = new();
    private readonly HashSet<ProgramId> _selected = [];
    private readonly HashSet<ProgramId> _estimated = [];
    private readonly List<ProgramReading> _running = [];
    private readonly List<long> _values = [];
    private List<ProgramId> _programs = [];
    private List<string> _userNames = [];
    private long? _lastTick;
    private long _nextReadingTick;
    private long _nextDisplacementTick;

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
            _readings.AddScan(tick.Elapsed.TotalSeconds);
        }
        else
        {
            _readings.StartInterval();
            _nextReadingTick = tick.Number;
        }

        if (tick.Number >= _nextReadingTick)
        {
            _readings.EndInterval();
            TakeReading(tick.Number);
            _readings.StartInterval();
            _nextReadingTick = tick.Number + IntervalTicks;
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    private static long EncodeCpu(double? cores) => cores is { } value ? (long)Math.Round(value * 1000) : MetricValue.Missing;

    private static long EncodeMemory(long bytes) => (long)Math.Ceiling((double)bytes / ProgramMetrics.MemoryResolutionBytes);

    private void TakeReading(long now)
    {
        var mayDisplace = now >= _nextDisplacementTick;
        var hasChanged = SelectPrograms(now, mayDisplace);
        hasChanged |= SelectUsers(now, mayDisplace);
        if (hasChanged && mayDisplace)
        {
            _nextDisplacementTick = now + DisplacementPeriodSeconds;
        }

        _values.Clear();
        foreach (var program in _programs)
        {
            hasChanged |= AddValues(program);
        }

        foreach (var user in _userNames)
        {
            var usage = _users.GetUsage(user);
            _values.Add(EncodeCpu(_readings.HasCpuUsage ? usage.Cores : null));
            _values.Add(usage.IsMemoryKnown ? EncodeMemory(usage.MemoryBytes) : MetricValue.Missing);
        }

        if (hasChanged)
        {
            Descriptors = [.. Describe()];
        }

        UpdateErrors();
    }

    /// <summary>Returns whether the selection has changed.</summary>
    private bool SelectPrograms(long now, bool mayDisplace)
    {
        _running.Clear();
        _running.AddRange(_readings.All.Where(
            program => program is { MemoryBytes: not null, IsNamePending: false, Id.User: not UserMetrics.OtherPeople }));
        _mainPrograms.Update(_running, now, mayDisplace);
        _namedPrograms.Update(_running, watched.Programs, now);
        _alertingPrograms.Update(watched.Alerting, _running, _programs);
        _selected.Clear();
        _selected.UnionWith(_mainPrograms.Programs);
        _selected.UnionWith(_namedPrograms.Programs);
        _selected.UnionWith(_alertingPrograms.Programs);
        if (_selected.Count == _programs.Count && _programs.TrueForAll(_selected.Contains))
        {
            return false;
        }

        _programs = [.. _selected.OrderBy(id => id.Name, StringComparer.Ordinal).ThenBy(id => id.User, StringComparer.Ordinal)];
        _estimated.IntersectWith(_selected);
        return true;
    }

    /// <summary>Returns whether the selection has changed.</summary>
    private bool SelectUsers(long now, bool mayDisplace)
    {
        var alerting = watched.Alerting.Where(program => program.Name.Length == 0).Select(program => program.User);
        var names = source.HiddenReason is null ? _users.Update(_readings, alerting, now, mayDisplace) : [];
        var hasChanged = !names.SequenceEqual(_userNames);
        _userNames = names;
        return hasChanged;
    }

    /// <summary>Returns whether the program needs a new series that marks its memory as an estimate.</summary>
    private bool AddValues(ProgramId program)
    {
        var (cores, memory) = _alertingPrograms.FindSuccessors(program) is { } successors
            ? _readings.Sum(successors)
            : (_readings.GetCores(program), _readings.MeasureMemory(program));
        var isEstimated = memory?.Accuracy == MemoryAccuracy.Estimated;
        var hasNewFlag = isEstimated && _estimated.Add(program);
        var bytes = memory is { Accuracy: not MemoryAccuracy.Pending } known ? EncodeMemory(known.Bytes) : MetricValue.Missing;
        _values.Add(EncodeCpu(cores));
        _values.Add(bytes);
        if (_estimated.Contains(program))
        {
            _values.Add(bytes == MetricValue.Missing ? MetricValue.Missing : Convert.ToInt64(isEstimated));
        }

        return hasNewFlag;
    }

    private IEnumerable<MetricDescriptor> Describe()
    {
        foreach (var program in _programs)
        {
            yield return ProgramMetrics.DescribeCpu(program.Name, program.User);
            yield return ProgramMetrics.DescribeMemory(program.Name, program.User);
            if (_estimated.Contains(program))
            {
                yield return ProgramMetrics.DescribeMemoryEstimated(program.Name, program.User);
            }
        }

        foreach (var user in _userNames)
        {
            yield return UserMetrics.DescribeCpu(user);
            yield return UserMetrics.DescribeMemory(user);
        }
    }

    private void UpdateErrors()
    {
        if (Errors.Count == 0 && watched.Programs.IsEmpty && source.HiddenReason is null)
        {
            return;
        }

        List<CollectorError> errors = [.. FindBlindRules()];
        if (source.HiddenReason is { } reason)
        {
            errors.Add(new CollectorError("processes", reason));
        }

        // The error keeps its subject while that program is omitted, so that its alert does not change.
        var omitted = _namedPrograms.Omitted.Where(id => !_selected.Contains(id)).Select(id => id.Name).ToList();
        if (omitted.Count > 0)
        {
            var name = omitted.Find(candidate => Errors.Any(error => error.Subject == candidate)) ?? omitted[0];
            var text = $"{name} is not followed: patterns can match at most {NamedProgramSelector.MaxWildcardMatches} programs, and exact "
                + $"names {NamedProgramSelector.MaxProgramsOfPeople} programs of people; use narrower patterns or exact names";
            errors.Add(new CollectorError("program rules", text) { Subject = name });
        }

        if (!errors.SequenceEqual(Errors))
        {
            Errors = errors;
        }
    }

    /// <summary>Finds the names in rules that match no program because the program is hidden or was renamed in version 0.8.0.</summary>
    private IEnumerable<CollectorError> FindBlindRules()
    {
        var current = _programs.FindAll(id => _alertingPrograms.FindSuccessors(id) is null);
        foreach (var pattern in watched.Programs.Where(pattern => !current.Exists(id => NamePattern.Matches(pattern, id.Name))))
        {
            var names = source.RenamedPrograms.Where(renamed => NamePattern.Matches(pattern, renamed.Former))
                .Select(renamed => $"\"{renamed.Current}\"").Distinct().Order(StringComparer.Ordinal).Take(3).ToList();
            var text = names.Count > 0 ? $"the name has changed; in the rule, use {string.Join(" or ", names)}" : source.HiddenReason;
            if (text is not null)
            {
                yield return new CollectorError($"program \"{NameSanitizer.Sanitize(pattern)}\"", text) { Subject = pattern };
            }
        }
    }
}
