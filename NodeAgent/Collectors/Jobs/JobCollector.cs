namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// The last run of each job that was reported, or that has failed, is late or was suspiciously short. Most timers of a machine are the
/// system's own and always well: those are listed only while somebody looks.
/// </summary>
internal sealed class JobCollector(JobRegistry jobs, TimeProvider time) : ICollector
{
    private const int ReadEvery = 5;
    private const double ShortShare = 0.5;

    private readonly HashSet<string> _noted = new(StringComparer.Ordinal);
    private ColumnSet _columns = new();
    private string[] _alerting = [];
    private long[] _values = [];
    private double _seconds;

    public string Name => "jobs";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        _seconds += tick.Elapsed.TotalSeconds;
        if (tick.Number % ReadEvery != 0)
        {
            return;
        }

        var all = jobs.All.ToDictionary(j => j.Name, StringComparer.Ordinal);
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        _noted.UnionWith(all.Values.Where(j => !j.HasTimer || IsAlerting(j, now)).Select(j => j.Name));
        _noted.IntersectWith(all.Keys);

        // The alerts of a removed job resolve when its columns are gone, so that change does not wait.
        var hasRemoved = _alerting.Any(name => !all.ContainsKey(name));
        _alerting = [.. all.Values.Where(j => IsAlerting(j, now)).Select(j => j.Name)];
        _columns = hasRemoved ? new ColumnSet() : _columns;
        if (_columns.Change([.. _noted.Order(StringComparer.Ordinal)], (long)_seconds) || hasRemoved)
        {
            Descriptors = [.. _columns.Names.SelectMany(DescriptorsOf)];
        }

        _values = [.. _columns.Names.SelectMany(name => ValuesOf(all.GetValueOrDefault(name) ?? new Job(name, []), now))];
        Faults = jobs.Faults is var faults && !faults.SequenceEqual(Faults) ? faults : Faults;
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    /// <summary>The columns of a job.</summary>
    internal static IEnumerable<MetricDescriptor> DescriptorsOf(string job) =>
    [
        MetricDescriptor.Of("job.exit_code", "", MetricKind.Gauge, 0, ("job", job)),
        MetricDescriptor.Of("job.duration", "s", MetricKind.Gauge, -3, ("job", job)),
        MetricDescriptor.Of("job.overdue", "s", MetricKind.Gauge, 0, ("job", job)),
        MetricDescriptor.Of("job.share_of_usual", "1", MetricKind.Gauge, -4, ("job", job)),
    ];

    private static long[] ValuesOf(Job job, long nowMs) =>
    [
        // Unsigned, as Windows defines exit codes: rules take a value above 0 for a failure.
        job.LastEnded is { } last ? unchecked((uint)last.ExitCode) : MetricValue.Missing,
        job.LastEnded?.DurationMs ?? MetricValue.Missing,
        job.OverdueMs(nowMs) / 1000 ?? (job.Timer is null ? MetricValue.Missing : 0),
        job.ShareOfUsual is { } share ? (long)Math.Min(share * 10_000, long.MaxValue / 2.0) : MetricValue.Missing,
    ];

    private static bool IsAlerting(Job job, long nowMs) => job.IsFailed || job.OverdueMs(nowMs) > 0 || job.ShareOfUsual < ShortShare;
}
