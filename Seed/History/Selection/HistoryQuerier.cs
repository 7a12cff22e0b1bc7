using System.Collections.Concurrent;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>Selects series from the history of a list of nodes. See docs/dev/queries.md.</summary>
/// <param name="scope">The nodes and checks that the caller may see, or null for all.</param>
/// <param name="cache">The cache for repeated queries, or null to read everything from storage.</param>
internal sealed class HistoryQuerier(INodeHistory history, IReadOnlyList<SeriesTarget> nodes, ResolvedScope? scope, SeriesCache? cache)
    : ISeriesQuerier
{
    private const int MaxNamesPerWarning = 5;

    private ImmutableHashSet<string> _unreadNodeIds = [];
    private List<SeriesTarget> _retiredTargets = [];

    /// <summary>Gets a function that returns the retired nodes with history between two Unix times in milliseconds.</summary>
    public Func<long, long, IEnumerable<RetiredNode>> ListRetiredNodes { get; init; } = (_, _) => [];

    /// <summary>Gets the nodes that did not respond or had missing data in a query so far. Their series are unknown, not absent.</summary>
    public IReadOnlySet<string> UnreadNodeIds => _unreadNodeIds;

    /// <exception cref="QueryRefusedException">The database is unavailable.</exception>
    public async Task<IReadOnlyList<SeriesSet>> SelectAsync(IReadOnlyList<SeriesSelector> selectors, QueryContext context)
    {
        if (selectors.Count > 0)
        {
            // The margin covers the lookback of an instant selector.
            LoadRetiredTargets(selectors.Min(s => s.StartMs - s.RangeMs) - CounterRate.MaxGapMs, selectors.Max(s => s.EndMs));
        }

        var histograms = selectors.Where(SummedHistograms.MayAffect).ToList();
        var sets = await ReadSetsAsync([.. selectors, .. histograms.Select(SummedHistograms.SelectMarkers)], context).ConfigureAwait(false);
        foreach (var (selector, markers) in histograms.Zip(sets.Skip(selectors.Count)))
        {
            context.AddSeries(-markers.Series.Count);
            if (SummedHistograms.GetWarning(selector, markers.Series.Select(series => series.Labels)) is { } warning)
            {
                context.Warn(warning);
            }
        }

        await AddRawReadingsAsync(selectors, sets, context).ConfigureAwait(false);
        return sets[..selectors.Count];
    }

    /// <summary>Returns the points of a scan by node ID.</summary>
    /// <exception cref="QueryRefusedException">The database is unavailable.</exception>
    public async Task<Dictionary<string, NodeScanResult>> ScanAsync(SeriesScan scan, QueryContext context)
    {
        var results = await ReadAsync(FindTargets([scan.Matchers]), ScanNode, context).ConfigureAwait(false);
        return results.ToDictionary(result => result.NodeId, StringComparer.Ordinal);

        NodeScanResult ScanNode(NodeHistoryReader node, SeriesTarget target)
        {
            var scanner = new NodeScanner(node, target, cache, context);
            var matcher = new ScopeMatcher(scope);
            var series = scanner.Scan([scan])[0]?.Where(s => s.Source.IsIn(matcher)).ToArray();
            RecordIfIncomplete(scanner, target);
            return new NodeScanResult(target.NodeId, series, scanner.ReadApplicationGaps(scan));
        }
    }

    /// <summary>Lists the series in the schemas of the matching nodes, whether or not they have samples in the range.</summary>
    /// <param name="selectors">The series must match at least one selector. Empty selects all series.</param>
    /// <param name="visit">Called for each series at least once, and from one thread at a time. It must not evaluate the series.</param>
    /// <param name="namesOnly">Whether series that differ only in their label values may be skipped.</param>
    /// <param name="oncePerName">Whether one series of each metric is enough.</param>
    /// <exception cref="QueryRefusedException">The database is unavailable.</exception>
    public async Task ListAsync(
        IReadOnlyList<ImmutableArray<LabelMatcher>> selectors,
        long fromMs,
        bool includeAliases,
        Action<SeriesTarget, MappedSeries> visit,
        QueryContext context,
        bool namesOnly = false,
        bool oncePerName = false)
    {
        if (selectors.Count == 0)
        {
            selectors = [[]];
        }

        LoadRetiredTargets(fromMs, long.MaxValue);
        var gate = new Lock();
        var knownNames = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        var lister = new SeriesLister(selectors, includeAliases, knownNames.ContainsKey);
        await ReadAsync(FindTargets(selectors), ListNode, context).ConfigureAwait(false);

        SeriesTarget ListNode(NodeHistoryReader node, SeriesTarget target)
        {
            var schemas = namesOnly && scope is null ? node.GetSchemasByNames(fromMs) : node.GetSchemas(fromMs, long.MaxValue);
            var matcher = new ScopeMatcher(scope);
            foreach (var schema in schemas)
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                var matches = lister.List(schema, target).FindAll(s => s.IsIn(matcher));
                lock (gate)
                {
                    foreach (var series in matches)
                    {
                        visit(target, series);
                        if (oncePerName)
                        {
                            knownNames.TryAdd(series.Name, true);
                        }
                    }
                }
            }

            return target;
        }
    }

    private static SeriesScan CreateScan(SeriesSelector selector, List<SeriesTarget> targets)
    {
        var nodeCount = targets.Count(target => target.MayMatch(selector.Matchers));
        var scan = SeriesScan.Create(selector, SeriesScan.SelectBucketMs(selector));
        while (selector.Aggregation != SampleAggregation.None && scan.ReadsTooManyRows(nodeCount))
        {
            scan = SeriesScan.Create(selector, scan.CoarserBucketMs);
        }

        return scan;
    }

    private static SeriesSet CreateSet(SeriesSelector selector, long bucketMs, List<Series> series, QueryContext context)
    {
        var windowMs = SeriesScan.GetWindowMs(selector, bucketMs);
        if (bucketMs != SeriesScan.SelectBucketMs(selector))
        {
            var window = selector.RangeMs > 0 && windowMs != selector.RangeMs
                ? $", and the window was changed from {Durations.Format(selector.RangeMs)} to {Durations.Format(windowMs)}"
                : "";
            context.Warn($"{Durations.Format(bucketMs)} aggregates were used because finer data has expired or is too large{window}");
        }

        if (HistogramTransitions.GetWarning(selector, series) is { } warning)
        {
            context.Warn(warning);
        }

        return SeriesScan.CreateSet(selector, bucketMs, series);
    }

    /// <summary>
    /// Reads one more rollup if the last one cannot tell whether a series continues. That is so if it is partial, or if the finer data for
    /// the rest of the range has expired.
    /// </summary>
    private static (SeriesScan, ScannedSeries[]) LookAhead(
        NodeScanner scanner, SeriesScan scan, ScannedSeries[] scanned, QueryContext query)
    {
        var endMs = ArchiveIntervals.Floor(scan.ToMs, scan.BucketMs);
        var finerTier = scan.Tier == ArchiveTier.Hours ? ArchiveTier.Minutes : ArchiveTier.RawDetail;
        if (scan.Tier == ArchiveTier.RawDetail || !(scan.IsInstant || scan.NeedsBaseline)
            || Array.Exists(scanned, series => series.LastSampleMs >= endMs) || !Array.Exists(scanned, IsUndecided)
            || (scan.ToMs > endMs && !scanner.IsExpired(finerTier, endMs, scan.ToMs)))
        {
            return (scan, scanned);
        }

        var extended = scan with { ToMs = endMs + scan.BucketMs };
        if (scanner.Scan([extended])[0] is not { } result)
        {
            return (scan, scanned);
        }

        query.AddSamples(-scanned.Sum(series => (long)series.Points.Length));
        return (extended, result);

        bool IsUndecided(ScannedSeries series) => series.LastSampleMs >= endMs - scan.BucketMs
            && (series.Points.Span[^1].MissingSeconds > 0 || (scan.NeedsBaseline && scan.ToMs > endMs));
    }

    private async Task<SeriesSet[]> ReadSetsAsync(IReadOnlyList<SeriesSelector> selectors, QueryContext context)
    {
        var targets = FindTargets([.. selectors.Select(selector => selector.Matchers)]);
        var scans = selectors.Select(selector => CreateScan(selector, targets)).ToArray();
        var sets = new SeriesSet[selectors.Count];
        for (int[] pending = [.. Enumerable.Range(0, scans.Length)]; pending.Length > 0; pending = [.. pending.Where(i => sets[i] is null)])
        {
            var isExpired = new bool[scans.Length];
            var results = await ReadAsync(targets, (node, target) => Scan(node, target, scans, pending, isExpired, context), context)
                .ConfigureAwait(false);
            foreach (var i in pending)
            {
                List<Series> series = [.. results.SelectMany(result => result[i] ?? [])];
                if (!isExpired[i])
                {
                    sets[i] = CreateSet(selectors[i], scans[i].BucketMs, series, context);
                    continue;
                }

                // All series of a selector must have the same resolution, so it is read again from the next tier.
                context.AddSeries(-series.Count);
                context.AddSamples(-series.Sum(s => (long)s.Values.Length));
                scans[i] = SeriesScan.Create(selectors[i], scans[i].CoarserBucketMs);
            }
        }

        return sets;
    }

    private async Task AddRawReadingsAsync(IReadOnlyList<SeriesSelector> selectors, SeriesSet[] sets, QueryContext context)
    {
        var indexes = Enumerable.Range(0, selectors.Count).Where(i => RawReadingsScan.IsNeeded(selectors[i], sets[i])).ToList();
        if (indexes.Count == 0)
        {
            return;
        }

        var scans = indexes.ConvertAll(i => new RawReadingsScan(selectors[i], sets[i]));
        var maxSpanMs = RawReadingsScan.GetMaxSpanMs(scans, context);
        var targets = FindTargets([[]]).FindAll(target => scans.Exists(scan => scan.Includes(target)));
        var results = await ReadAsync(targets, ReadNode, context).ConfigureAwait(false);
        foreach (var (position, scan) in scans.Index())
        {
            sets[indexes[position]] = scan.Attach(results.SelectMany(result => result[position]));
        }

        List<RawReadings>[] ReadNode(NodeHistoryReader node, SeriesTarget target)
        {
            var scanner = new NodeScanner(node, target, cache, context);
            var readings = RawReadingsScan.Read(scans, scanner, target, maxSpanMs);
            RecordIfIncomplete(scanner, target);
            return readings;
        }
    }

    private void LoadRetiredTargets(long fromMs, long toMs)
    {
        _retiredTargets = [];
        var matcher = new ScopeMatcher(scope);
        try
        {
            var retired = ListRetiredNodes(fromMs, toMs).Where(node => matcher.ContainsNode(node.NodeId));
            var active = nodes.Where(node => matcher.ContainsNode(node.NodeId));
            _retiredTargets.AddRange(SeriesTarget.ForRetiredNodes(retired, active).Select(entry => entry.Target));
        }
        catch (Exception e) when (ReadFailure.IsStorageError(e))
        {
            throw new QueryRefusedException(ReadFailure.ToRefusal("cannot read fleet history", e));
        }
    }

    private List<SeriesTarget> FindTargets(IReadOnlyList<ImmutableArray<LabelMatcher>> selectors)
    {
        var matcher = new ScopeMatcher(scope);
        return [.. nodes.Concat(_retiredTargets).Where(node => matcher.ContainsNode(node.NodeId) && selectors.Any(node.MayMatch))];
    }

    /// <summary>Returns the results in the order of the targets, so that sums are reproducible.</summary>
    private async Task<List<T>> ReadAsync<T>(
        List<SeriesTarget> targets, Func<NodeHistoryReader, SeriesTarget, T> read, QueryContext context)
        where T : class
    {
        var targetsById = targets.ToDictionary(target => target.NodeId, StringComparer.Ordinal);

        // The cache needs all journal runs to detect late blocks.
        var results = await history.ReadManyAsync(
            targetsById.Keys, long.MinValue, long.MaxValue, node => read(node, targetsById[node.NodeId]), context.CancellationToken)
            .ConfigureAwait(false);
        if (targets.FindAll(target => !results.ContainsKey(target.NodeId)) is { Count: > 0 } unread)
        {
            ImmutableInterlocked.Update(ref _unreadNodeIds, ids => ids.Union(unread.Select(target => target.NodeId)));
            var names = string.Join(", ", unread.Take(MaxNamesPerWarning).Select(target => target.Name));
            context.Warn(
                $"the result is incomplete because the history of {Quantity.FormatCount(unread.Count, "node")} could not be read: "
                    + names + (unread.Count > MaxNamesPerWarning ? ", ..." : ""));
        }

        return [.. targets.Select(target => results.GetValueOrDefault(target.NodeId)).OfType<T>()];
    }

    /// <param name="isExpired">Set for each scan that needs a coarser tier, which lets the remaining nodes skip it.</param>
    private List<Series>?[] Scan(
        NodeHistoryReader node, SeriesTarget target, SeriesScan[] scans, int[] pending, bool[] isExpired, QueryContext context)
    {
        var indexes = Array.FindAll(pending, i => !isExpired[i] && target.MayMatch(scans[i].Matchers));
        var scanner = new NodeScanner(node, target, cache, context);
        var matcher = scope is null ? ScopeMatcher.All : new ScopeMatcher(scope);
        var results = new List<Series>?[scans.Length];
        var nodeNowMs = scanner.NowMs + NodeClock.GetSkewMs(target);
        var nodeScans = Array.ConvertAll(
            indexes, i => NodeClock.Shift(scans[i], NodeClock.GetShiftMs(scans[i], target, scanner.NowMs)));
        foreach (var (i, scan, scanned) in indexes.Zip(nodeScans, scanner.Scan(nodeScans)))
        {
            if (scanned is null)
            {
                isExpired[i] = true;
                continue;
            }

            var (extended, all) = LookAhead(scanner, scan, scanned, context);
            all = scanner.FillApplicationGaps(extended, all);
            List<Series> series =
                [.. all.Where(s => !s.Source.IsNodeUp && s.Source.IsIn(matcher)).Select(s => s.ToSeries(extended))];

            // A node that is down has no schema in the range, but it still has an up series.
            foreach (var up in SeriesMap.ForSchema(MetricSchema.Empty).Select(scan.Matchers, target).Where(s => s.IsNodeUp))
            {
                var points = Array.Find(scanned, s => s.Source.Labels.Equals(up.Labels))?.ToSeries(scan)
                    ?? new Series(target.GetLabels(up), default, default);
                if (!target.IsEphemeral)
                {
                    points = UpSeries.FillGaps(
                        points, target, node.Context.Gap, scan, nodeNowMs, () => scanner.HasSamplesBefore(scan.FromMs), context);
                }

                series.AddRange(points.Values.IsEmpty ? [] : [points]);
            }

            if (scan is { IsInstant: true, BucketMs: SeriesScan.Raw } && target.DeparturesMs.Length > 0)
            {
                series = series.ConvertAll(s => Departures.AddStaleMarkers(s, target));
            }

            results[i] = series.ConvertAll(s => NodeClock.Shift(s, scans[i].ToMs - scan.ToMs));
            context.AddSeries(series.Count);
        }

        RecordIfIncomplete(scanner, target);
        return results;
    }

    private void RecordIfIncomplete(NodeScanner scanner, SeriesTarget target)
    {
        if (scanner.IsIncomplete)
        {
            ImmutableInterlocked.Update(ref _unreadNodeIds, ids => ids.Add(target.NodeId));
        }
    }
}

/// <param name="Series">The stored points, or null if part of the range has expired in the tier of the scan.</param>
internal sealed record NodeScanResult(string NodeId, ScannedSeries[]? Series, ApplicationGapTracker ApplicationGaps);
