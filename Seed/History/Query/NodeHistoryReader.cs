using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>The aggregated values of one query step.</summary>
/// <param name="TimeMs">The start of the step, as Unix time in milliseconds.</param>
internal readonly record struct HistoryPoint(long TimeMs, int Count, double Min, double Mean, double Max)
{
    /// <summary>The last raw value in the step, or NaN unless <see cref="SeriesSelection.IncludeLastValue"/> is set.</summary>
    public double Last { get; init; } = double.NaN;
}

/// <summary>Selects the columns that are summed into one series.</summary>
/// <param name="Columns">Returns the selected column indexes of a schema in ascending order.</param>
/// <param name="Metric">The descriptor of any one of the selected columns.</param>
internal sealed record SeriesSelection(Func<MetricSchema, int[]> Columns, MetricDescriptor Metric)
{
    /// <summary>Whether to include the last raw value of each step. A counter must have a single column.</summary>
    public bool IncludeLastValue { get; init; }
}

/// <summary>
/// Reads the history of one node within an open session. Intended for callers that scan many nodes at varying resolutions.
/// </summary>
/// <param name="logWarning">Invoked when corrupt data is skipped.</param>
internal sealed class NodeHistoryReader(IHistorySession session, HistoryContext context, Action<string> logWarning)
{
    public string NodeId => context.NodeId;

    public HistoryContext Context => context;

    public IHistorySession Session => session;

    public Action<string> LogWarning => logWarning;

    /// <summary>
    /// Returns schemas that together contain at least the current series and those in a range, newest first. They are loaded during the
    /// enumeration. A run in the range may use yet another schema with some of these series.
    /// </summary>
    public IEnumerable<MetricSchema> GetSchemas(long fromMs, long toMs) =>
        GetSchemas(() => session.GetSchemaHashes(NodeId, fromMs, toMs), addToCache: true);

    /// <summary>Returns schemas that together contain all metric and label names since a time, but not all label values.</summary>
    public IEnumerable<MetricSchema> GetSchemasByNames(long fromMs) =>
        GetSchemas(() => session.GetSchemaHashesByNames(NodeId, fromMs), addToCache: true);

    /// <summary>Returns the newest metric that matches a selector, even if it has no samples in the range.</summary>
    /// <exception cref="QueryRefusedException">No retained metric matches.</exception>
    public MetricDescriptor GetMetric(MetricSelector selector, long fromMs, long toMs)
    {
        if (SelectorResolver.FindFirstMatch(GetSchemas(fromMs, toMs), selector) is { } metric)
        {
            return metric;
        }

        SelectorResolver.EnsureMetricExists(GetSchemasByNames(long.MinValue), selector);
        var schemas = GetSchemas(() => session.GetSchemaHashes(NodeId, long.MinValue, long.MaxValue), addToCache: false);
        return SelectorResolver.FindFirstMatch(schemas, selector) ?? throw SelectorResolver.CreateNotFoundException(schemas, selector);
    }

    /// <summary>Returns the hours that are not fully archived. These are always read from raw samples, regardless of the step.</summary>
    public IReadOnlySet<long> GetUnarchivedHours(long fromMs, long toMs) =>
        new SeriesReader(session, context, logWarning).GetUnarchivedHours(fromMs, toMs);

    /// <summary>
    /// Returns the top processes from the latest sample at or before the specified time, or null if there is no sample within
    /// <see cref="PointInTimeReader.MaxSampleAgeMs"/>.
    /// </summary>
    public ProcessList? GetProcessesAt(long timeMs, CancellationToken cancellationToken)
    {
        var sampleReader = new SampleReader(session, context, logWarning, SelectProcessCount, withProcesses: true);
        if (sampleReader.Read(timeMs - PointInTimeReader.MaxSampleAgeMs + 1, timeMs + 1, cancellationToken)
            .MaxBy(run => run.LastTimestampMs) is not { } latest)
        {
            return null;
        }

        var processes = latest.Samples.Processes.IsEmpty ? [] : latest.Samples.Processes[^1];
        var list = new ProcessList { TimeMs = latest.LastTimestampMs, BusiestOnly = true, Total = processes.Length };
        if (processes.Length > 0 && latest.Samples.Values is [[.., MetricValue.Missing]])
        {
            list.Notice = "the processes of other users were hidden, because /proc was mounted with hidepid";
        }

        list.Processes.Add(processes.Select(p => new ProcessLine
        {
            Pid = p.Pid,
            Name = p.Name,
            Script = p.Script,
            Count = p.Count,
            User = p.User,
            IsMemoryEstimated = p.IsMemoryEstimated,
            CpuPermyriad = p.CpuPermyriad,
            ResidentBytes = p.ResidentBytes,
            Threads = p.Threads,
            ReadBytesPerS = -1,
            WriteBytesPerS = -1,
        }));
        return list;

        // The agent reports no count if it cannot see all processes.
        static int[] SelectProcessCount(MetricSchema schema) =>
            [.. Enumerable.Range(0, schema.Count).Where(column => schema.Descriptors[column].Name == "system.processes.count")];
    }

    /// <summary>Returns the time of the last raw sample, and the matching series that had a value in it.</summary>
    public (long TimeMs, IReadOnlyList<MetricDescriptor> Series) GetLastSeries(
        Func<MetricDescriptor, bool> include, CancellationToken cancellationToken)
    {
        var fromMs = Math.Max(context.NewestTimestampMs, session.GetTimeRange(NodeId, ArchiveTier.RawDetail)?.Last ?? 0);
        var toMs = fromMs + ArchiveIntervals.HourMs;
        if (fromMs - context.NowMs > ClockMonitor.MaxSkew.TotalMilliseconds && FindLastPastSampleMs(cancellationToken) is { } pastMs)
        {
            fromMs = pastMs;
            toMs = pastMs + 1;
        }

        var runs = new SampleReader(session, context, logWarning, SelectColumns).Read(fromMs, toMs, cancellationToken);
        if (runs.MaxBy(run => run.LastTimestampMs) is not { } last)
        {
            return (0, []);
        }

        var columns = SelectColumns(last.Schema).Where((_, i) => last.Samples.Values[i][^1] != MetricValue.Missing);
        return (last.LastTimestampMs, [.. columns.Select(column => last.Schema.Descriptors[column])]);

        int[] SelectColumns(MetricSchema schema) => [.. Enumerable.Range(0, schema.Count).Where(i => include(schema.Descriptors[i]))];
    }

    /// <summary>Returns the last raw samples with all columns and processes, or null if no raw samples are stored.</summary>
    public SampleRun? GetLastRun(CancellationToken cancellationToken)
    {
        var (timeMs, _) = GetLastSeries(_ => false, cancellationToken);
        return new SampleReader(session, context, logWarning, schema => [.. Enumerable.Range(0, schema.Count)], withProcesses: true)
            .Read(timeMs - PointInTimeReader.MaxSampleAgeMs, timeMs + 1, cancellationToken)
            .MaxBy(run => run.LastTimestampMs);
    }

    /// <summary>Reads the top processes of each sample in the range [<paramref name="fromMs"/>, <paramref name="toMs"/>).</summary>
    public IEnumerable<SampleColumns> ReadProcesses(long fromMs, long toMs, CancellationToken cancellationToken) =>
        new SampleReader(session, context, logWarning, _ => [], withProcesses: true)
            .Read(fromMs, toMs, cancellationToken).Select(run => run.Samples);

    /// <summary>Reads the minimum and maximum of each step for all series that match a filter.</summary>
    public NodeExtrema ReadExtrema(HistoryRange range, Func<MetricDescriptor, bool> include, CancellationToken cancellationToken) =>
        new ExtremaReader(session, context, logWarning, range, include).Read(cancellationToken);

    /// <summary>
    /// Reads the non-empty steps in the range [<paramref name="fromMs"/>, <paramref name="toMs"/>). Hour and minute steps are served from
    /// rollups.
    /// </summary>
    /// <param name="selections">The series to read in a single pass.</param>
    /// <param name="fromMs">The inclusive start, aligned to the step.</param>
    /// <param name="toMs">The exclusive end, aligned to the step.</param>
    /// <param name="stepMs">One hour, one minute or one second.</param>
    /// <returns>One list of points for each selection.</returns>
    public IReadOnlyList<IReadOnlyList<HistoryPoint>> Read(
        IReadOnlyList<SeriesSelection> selections, long fromMs, long toMs, long stepMs, CancellationToken cancellationToken)
    {
        var range = new HistoryRange(fromMs, toMs, stepMs);
        var series = selections.Select(w => new SeriesBuilder(w.Columns, w.Metric, range, w.IncludeLastValue)).ToList();
        var tier = stepMs switch
        {
            ArchiveIntervals.HourMs => ArchiveTier.Hours,
            >= ArchiveIntervals.MinuteMs => ArchiveTier.Minutes,
            _ => ArchiveTier.RawDetail,
        };
        new SeriesReader(session, context, logWarning).Read(tier, series, fromMs, toMs, cancellationToken);
        var points = series.Select(s => s.GetPoints().ToList()).ToList();
        foreach (var s in series)
        {
            s.Dispose();
        }

        return points;
    }

    private IEnumerable<MetricSchema> GetSchemas(Func<IReadOnlyList<ulong>> getArchivedHashes, bool addToCache)
    {
        var seen = new HashSet<ulong>();
        var unions = context.Schemas.Unions;
        if (context.LatestSchema is { } latest)
        {
            unions = unions.Prepend(context.GetUnion(latest));
        }

        foreach (var union in unions.Where(union => seen.Add(union.Hash)))
        {
            yield return union;
        }

        foreach (var hash in getArchivedHashes().Where(seen.Add))
        {
            if (session.FindSchema(hash, addToCache) is { } schema)
            {
                yield return schema;
            }
        }
    }

    /// <summary>
    /// Skips the samples that were recorded while the clock was temporarily ahead. Returns null if there are no others, or if the samples
    /// continue through the current time, which means that the node's clock was always ahead.
    /// </summary>
    private long? FindLastPastSampleMs(CancellationToken cancellationToken)
    {
        const long MaxAgeMs = 7 * TimeSpan.MillisecondsPerDay;
        var reader = new SampleReader(session, context, logWarning, _ => []);
        var endMs = context.NowMs + (long)ClockMonitor.MaxSkew.TotalMilliseconds;
        for (var toMs = endMs; toMs > endMs - MaxAgeMs; toMs -= ArchiveIntervals.HourMs)
        {
            if (reader.Read(toMs - ArchiveIntervals.HourMs, toMs, cancellationToken).MaxBy(run => run.LastTimestampMs) is { } last)
            {
                return endMs - last.LastTimestampMs > PointInTimeReader.MaxSampleAgeMs ? last.LastTimestampMs : null;
            }
        }

        return null;
    }
}
