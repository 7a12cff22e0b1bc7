namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Maintains the <see cref="ReadClocks"/> of metric programs. A series has no label for its program, so each metric name has a clock,
/// unless several sources report that name.
/// </summary>
internal sealed class ProgramClocks
{
    private const int MaxCount = 1000;

    /// <summary>Programs that run less often are treated like files, because common query windows would contain no run.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<string, Clock> _clocksByName = new(StringComparer.Ordinal);

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <param name="series">All series in the schema. A clock remains as long as they do, so a failed run does not change it.</param>
    public void Update(long tick, IReadOnlyList<CustomMetricSource> sources, ImmutableArray<MetricDescriptor> series)
    {
        foreach (var (name, run) in GetRunsByName(sources))
        {
            var clock = _clocksByName.GetValueOrDefault(name);
            if (run is null || run.Interval > MaxInterval)
            {
                _clocksByName.Remove(name);
            }
            else if (clock is null ? _clocksByName.Count < MaxCount : clock.Run != run)
            {
                _clocksByName[name] = new Clock(ReadClocks.ForMetric(name, run.Interval), run, tick);
            }
        }

        foreach (var name in _clocksByName.Keys.Except(series.Select(metric => metric.Name), StringComparer.Ordinal).ToList())
        {
            _clocksByName.Remove(name);
        }

        var descriptors = _clocksByName.Values.Select(clock => clock.Descriptor).ToImmutableArray();
        if (!descriptors.SequenceEqual(Descriptors))
        {
            Descriptors = descriptors;
        }
    }

    public void Write(long tick, Span<long> values)
    {
        if (values.IsEmpty)
        {
            return;
        }

        var column = 0;
        foreach (var clock in _clocksByName.Values)
        {
            values[column++] = clock.Tick == tick ? clock.Run.StartMs : MetricValue.Missing;
        }
    }

    private static Dictionary<string, ProgramRun?> GetRunsByName(IReadOnlyList<CustomMetricSource> sources)
    {
        var runs = new Dictionary<string, ProgramRun?>(StringComparer.Ordinal);
        foreach (var source in sources)
        {
            foreach (var value in source.Values)
            {
                if (!runs.TryAdd(value.Metric.Name, source.Run) && !ReferenceEquals(runs[value.Metric.Name], source.Run))
                {
                    runs[value.Metric.Name] = null;
                }
            }
        }

        return runs;
    }

    /// <param name="Tick">The tick that delivers the run.</param>
    private sealed record Clock(MetricDescriptor Descriptor, ProgramRun Run, long Tick);
}
