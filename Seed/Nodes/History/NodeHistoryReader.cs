using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>The measurements of a step.</summary>
/// <param name="TimeMs">Start of the step, Unix milliseconds.</param>
/// <param name="Min">Its lowest value.</param>
/// <param name="Mean">The mean of its values.</param>
/// <param name="Max">Its highest value.</param>
internal readonly record struct HistoryPoint(long TimeMs, int Count, double Min, double Mean, double Max)
{
    /// <summary>The last reading of a counter, if <see cref="SeriesSelection.WithReadings"/> asks for it; else NaN.</summary>
    public double Last { get; init; } = double.NaN;
}

/// <summary>The columns that a reader wants summed in one line.</summary>
/// <param name="Columns">Returns the columns of a schema, ascending.</param>
/// <param name="Metric">One of them.</param>
internal sealed record SeriesSelection(Func<MetricSchema, int[]> Columns, MetricDescriptor Metric)
{
    /// <summary>Of a counter in a single column.</summary>
    public bool WithReadings { get; init; }
}

/// <summary>
/// One node's history while a session is open, for readers that go through many nodes and look at some times more closely than at others.
/// </summary>
/// <param name="session">Journal and archive.</param>
/// <param name="context">What the node's aggregate knows.</param>
/// <param name="warn">Told of what is damaged.</param>
internal sealed class NodeHistoryReader(IHistorySession session, HistoryContext context, Action<string> warn)
{
    private IReadOnlyList<MetricSchema>? _schemas;

    public string NodeId => context.NodeId;

    /// <summary>
    /// The schemas of all that is kept, newest first. The aggregate knows those of the last day; older ones, and those of a node that sends
    /// no more, are with the archive.
    /// </summary>
    public IReadOnlyList<MetricSchema> Schemas => _schemas ??=
        [.. (context.Newest is { } newest ? context.Schemas.Values.Prepend(newest) : context.Schemas.Values)
            .Concat(session.Schemas(context.NodeId))
            .DistinctBy(s => s.Hash)];

    /// <summary>Hours of which not all is archived: they are read sample by sample, whatever the step.</summary>
    public IReadOnlySet<long> OpenHours(long fromMs, long toMs) => new SeriesReader(session, context, warn).OpenHours(fromMs, toMs);

    /// <summary>
    /// The busiest processes of the newest sample at or before an instant, at most <see cref="InstantReader.FreshMs"/> old; null: there is
    /// none.
    /// </summary>
    public ProcessList? ProcessesAt(long timeMs, CancellationToken cancel)
    {
        var samples = new SampleReader(session, context, warn, _ => [], withProcesses: true);
        if (samples.Read(timeMs - InstantReader.FreshMs + 1, timeMs + 1, cancel).MaxBy(run => run.LastMs) is not { } newest)
        {
            return null;
        }

        var processes = newest.Samples.Processes.IsEmpty ? [] : newest.Samples.Processes[^1];
        var list = new ProcessList { TimeMs = newest.LastMs, BusiestOnly = true, Total = processes.Length };
        list.Processes.Add(processes.Select(p => new ProcessLine
        {
            Pid = p.Pid,
            Name = p.Name,
            CpuPermyriad = p.CpuPermyriad,
            ResidentBytes = p.ResidentBytes,
            Threads = p.Threads,
            ReadBytesPerS = -1,
            WriteBytesPerS = -1,
        }));
        return list;
    }

    /// <summary>
    /// The steps of [<paramref name="fromMs"/>, <paramref name="toMs"/>) in which something was measured. Whole hours and minutes come from
    /// rollups.
    /// </summary>
    /// <param name="wanted">Read together, in the time of one.</param>
    /// <param name="fromMs">Inclusive; a whole step.</param>
    /// <param name="toMs">Exclusive; a whole step.</param>
    /// <param name="stepMs">An hour, a minute, or a second.</param>
    /// <param name="cancel">Ends it between two rows.</param>
    /// <returns>The points of each.</returns>
    public IReadOnlyList<IReadOnlyList<HistoryPoint>> Read(
        IReadOnlyList<SeriesSelection> wanted, long fromMs, long toMs, long stepMs, CancellationToken cancel)
    {
        var range = new HistoryRange(fromMs, toMs, stepMs);
        var series = wanted.Select(w => new SeriesBuilder(w.Columns, w.Metric, range, w.WithReadings)).ToList();
        var tier = stepMs switch
        {
            ArchiveTimes.HourMs => ArchiveTier.Hours,
            >= ArchiveTimes.MinuteMs => ArchiveTier.Minutes,
            _ => ArchiveTier.Rest,
        };
        new SeriesReader(session, context, warn).Read(tier, series, fromMs, toMs, cancel);
        var points = series.Select(s => s.Points().ToList()).ToList();
        series.ForEach(s => s.Dispose());
        return points;
    }
}
