using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>
/// Executes scans on one node. Like <see cref="SeriesReader"/>, it uses rollups for fully archived hours and raw samples for all others.
/// Scans of a similar range share one pass over the data.
/// </summary>
/// <param name="node">A reader whose context has all journal runs.</param>
internal sealed class NodeScanner(NodeHistoryReader node, SeriesTarget target, SeriesCache? cache, QueryContext query)
{
    private readonly HistoryContext _context = node.Context;
    private readonly IHistorySession _session = node.Session;
    private readonly long _firstLiveMs = node.Context.FirstLiveMs;

    /// <summary>Gets whether a scan skipped data that is unreadable or not stored yet.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Gets the time after which the node has no samples.</summary>
    public long NowMs => Math.Max(_context.NowMs, _context.NewestTimestampMs + 1);

    /// <summary>Returns the series of each scan, or null if part of its range is only retained in a coarser tier.</summary>
    public ScannedSeries[]?[] Scan(IReadOnlyList<SeriesScan> scans)
    {
        var results = new ScannedSeries[]?[scans.Count];
        var pending = new List<PendingScan>();
        for (var i = 0; i < scans.Count; i++)
        {
            if (Prepare(scans[i], i, out results[i]) is { } scan)
            {
                pending.Add(scan);
            }
        }

        var corruptBlocks = _session.CorruptBlockCount;
        for (List<PendingScan> unread = [.. pending.OrderBy(p => p.FromMs)]; unread is [var first, ..]; unread.RemoveAll(first.SharesPass))
        {
            Read(unread.FindAll(first.SharesPass));
        }

        if (_session.CorruptBlockCount > corruptBlocks)
        {
            MarkIncomplete();
        }

        if (_context.Gap is { } gap && pending.Exists(scan => gap.Overlaps(scan.FromMs, scan.ToMs + scan.LookaheadMs)))
        {
            IsIncomplete = true;
            query.Warn(HistoryGap.Describe(target.Name));
        }

        foreach (var (index, key, collector, _, toMs, lookaheadMs) in pending)
        {
            var (scan, series) = (collector.Scan, collector.Build());
            results[index] = series;
            if (!IsIncomplete && key is not null)
            {
                var validToMs = LimitToUnchanged(scan, ArchiveIntervals.Floor(toMs, scan.BucketMs), _firstLiveMs);
                var scanToMs = _firstLiveMs > scan.ToMs + lookaheadMs ? scan.ToMs : (long?)null;
                cache!.Set(key, new CachedScan(scan.FromMs, validToMs, scanToMs, _context.SequenceNr, series));
            }
        }

        return results;
    }

    public ApplicationGapTracker ReadApplicationGaps(SeriesScan scan) => new ApplicationGapReader(node, target, scan, query).Read(cache);

    /// <summary>Fills gaps in the application <c>up</c> series of a scan result.</summary>
    public ScannedSeries[] FillApplicationGaps(SeriesScan scan, ScannedSeries[] scanned) =>
        ApplicationUpSeries.MayApply(scan.Matchers, target)
            ? ApplicationUpSeries.FillGaps(scanned, ReadApplicationGaps(scan).Gaps, target, scan, NowMs, query)
            : scanned;

    /// <summary>Returns whether the node has reported before a time. In the archive, the precision is one hour.</summary>
    public bool HasSamplesBefore(long timeMs) => _context.OldestTimestampMs < timeMs
        || HasArchivedHour(0, ArchiveIntervals.Floor(timeMs, ArchiveIntervals.HourMs));

    /// <summary>Hourly rollups are kept longest, so an hour that has one but precedes the first row of a tier has expired there.</summary>
    public bool IsExpired(ArchiveTier tier, long fromMs, long toMs) => tier != ArchiveTier.Hours && fromMs < _context.OldestTimestampMs
        && HasArchivedHour(
            ArchiveIntervals.Floor(fromMs, ArchiveIntervals.HourMs),
            Math.Min(toMs, _session.GetTimeRange(target.NodeId, tier)?.First ?? toMs));

    /// <summary>Returns the time in a range from which no raw samples have expired.</summary>
    public long GetRawStartMs(long fromMs, long toMs) => IsExpired(ArchiveTier.RawDetail, fromMs, toMs)
        ? _session.GetTimeRange(target.NodeId, ArchiveTier.RawDetail)?.First ?? GetFirstUnarchivedMs(fromMs, toMs)
        : fromMs;

    /// <summary>Returns the last bucket boundary up to <paramref name="boundaryMs"/> that precedes a changed sample.</summary>
    private static long LimitToUnchanged(SeriesScan scan, long boundaryMs, long changedMs) =>
        changedMs > boundaryMs ? boundaryMs : Math.Min(boundaryMs, scan.GetBucketEndMs(changedMs) - scan.BucketMs);

    /// <summary>Returns what remains to be read, or null if <paramref name="result"/> is final.</summary>
    private PendingScan? Prepare(SeriesScan scan, int index, out ScannedSeries[]? result)
    {
        result = [];
        var toMs = Math.Min(scan.ToMs, NowMs);
        if (toMs <= scan.FromMs)
        {
            return null;
        }

        var key = cache is null ? null : SeriesCache.CreateKey(scan, target);
        var cached = key is null ? null : cache!.Find(key);
        List<MappedSeries> known = cached is { Series.Length: > 0 } ? [.. cached.Series.Select(series => series.Source)] : FindSeries(scan);
        if (known.Count == 0)
        {
            return null;
        }

        // A poll is dated by its start, so it can be in the range although its sample is not.
        var pollIntervalMs = scan.IsInstant ? 0 : GetMaxPollIntervalMs(scan, known);
        var lookaheadMs = pollIntervalMs > 0 && scan.Tier == ArchiveTier.RawDetail ? ScanPoint.MaxDelayMs : 0;
        scan = scan.ExtendForPolls(pollIntervalMs);
        var fromMs = scan.FromMs;
        ScannedSeries[] prefixes = [];
        if (cached is not null && cached.FromMs <= fromMs)
        {
            var changedMs = Math.Min(_context.GetFirstChangeMs(cached.SequenceNr), _firstLiveMs);
            var validToMs = LimitToUnchanged(scan, cached.ValidToMs, changedMs);
            var lastMs = scan.ToMs + lookaheadMs;
            var isSameScan = cached.ScanToMs == scan.ToMs && changedMs > lastMs;
            if (isSameScan || (scan.ToMs % scan.BucketMs == 0 && lastMs <= validToMs))
            {
                result = Slice(cached, scan, isSameScan ? SeriesScan.NoEnd : lastMs);
                query.AddSamples(result.Sum(series => (long)series.Points.Length));
                cache!.Set(key!, cached with
                {
                    ValidToMs = validToMs,
                    ScanToMs = changedMs > cached.ScanToMs + lookaheadMs ? cached.ScanToMs : null,
                    SequenceNr = _context.SequenceNr,
                });
                return null;
            }

            fromMs = Math.Max(fromMs, Math.Min(validToMs, ArchiveIntervals.Floor(toMs, scan.BucketMs)));
            prefixes = Slice(cached, scan, fromMs);
        }

        if (IsExpired(scan.Tier, fromMs, toMs))
        {
            result = null;
            return null;
        }

        var collector = new ScanCollector(scan, target, query)
        {
            NeedsPreviousSample = known.Exists(s => s.Value.Terms.Any(term => term.IsRate)),
        };
        foreach (var prefix in prefixes)
        {
            collector.AddPrefix(prefix);
        }

        return new PendingScan(index, key, collector, fromMs, toMs, lookaheadMs);
    }

    /// <summary>Includes the latest schema, because the known series can be from before a change of the configuration.</summary>
    private long GetMaxPollIntervalMs(SeriesScan scan, List<MappedSeries> known)
    {
        var latest = SeriesMap.ForSchema(_context.LatestSchema ?? MetricSchema.Empty);
        return (latest.HasClocks ? known.Concat(latest.Select(scan.Matchers, target)) : known).Max(series => series.PollIntervalMs);
    }

    /// <summary>Returns the matching series of the newest schema that has any. Most nodes lack most application metrics.</summary>
    private List<MappedSeries> FindSeries(SeriesScan scan) => node.GetSchemas(scan.FromMs, scan.ToMs + ArchiveIntervals.MinuteMs)
        .Select(schema => SeriesMap.ForSchema(schema).Select(scan.Matchers, target).ToList())
        .FirstOrDefault(series => series.Count > 0) ?? [];

    private static ScannedSeries[] Slice(CachedScan cached, SeriesScan scan, long toMs) =>
        [.. cached.Series.Select(series => series.Slice(scan, scan.FromMs, toMs)).Where(series => !series.Points.IsEmpty)];

    private long GetFirstUnarchivedMs(long fromMs, long toMs) =>
        Math.Max(fromMs, node.GetUnarchivedHours(fromMs, toMs).DefaultIfEmpty(toMs).Min());

    private bool HasArchivedHour(long fromMs, long toMs)
    {
        var firstRowMs = ArchiveIntervals.Floor(fromMs, ArchiveIntervals.GetRowDurationMs(ArchiveTier.Hours));
        try
        {
            return fromMs < toMs && _session.ReadRows(target.NodeId, ArchiveTier.Hours, firstRowMs, toMs)
                .SelectMany(row => StoredRollupRun.ParseRow(row.Data))
                .Any(run => SampleBlock.Open(run.Block).Times.ContainsAnyInRange(fromMs, toMs - 1));
        }
        catch (InvalidDataException e)
        {
            SkipUnreadable($"Skipping unreadable hourly rollups for node {target.NodeId}: {e.Message}");
            return false;
        }
    }

    /// <param name="pass">Scans that share a pass, ordered by their start.</param>
    private void Read(List<PendingScan> pass)
    {
        ScanCollector[] collectors = [.. pass.Select(p => p.Collector)];
        var (scan, fromMs, toMs) = (collectors[0].Scan, pass[0].FromMs, pass[0].ToMs);
        if (scan.Tier == ArchiveTier.RawDetail)
        {
            var lastMs = Math.Min(toMs + pass.Max(p => p.LookaheadMs), NowMs);
            ReadSamples(collectors, fromMs + 1, lastMs + 1, [.. pass.Select(p => p.FromMs + 1)]);
            return;
        }

        var completeToMs = ArchiveIntervals.Floor(toMs, scan.RollupMs);
        var unarchivedHours = new SeriesReader(_session, _context, SkipUnreadable).GetUnarchivedHours(fromMs, completeToMs);
        var ranges = SeriesReader.MergeConsecutiveHours(unarchivedHours, fromMs, completeToMs).Where(r => r.From < r.To).ToList();
        if (ranges.Sum(range => range.To - range.From) < completeToMs - fromMs)
        {
            ReadRollups(collectors, fromMs, completeToMs, unarchivedHours);
        }

        if (completeToMs < toMs && scan.Tier == ArchiveTier.Minutes)
        {
            var isAdjacent = ranges.Count > 0 && ranges[^1].To == completeToMs;
            ranges = isAdjacent ? [.. ranges[..^1], (ranges[^1].From, toMs + 1)] : [.. ranges, (completeToMs, toMs + 1)];
        }

        foreach (var range in ranges)
        {
            ReadSamples(collectors, range.From, range.To);
        }

        if (completeToMs < toMs && scan.Tier == ArchiveTier.Hours)
        {
            ReadLastHour(collectors, completeToMs);
        }
    }

    /// <summary>Minutes are cached, so a repeated query does not read the whole journal again for the last, incomplete hour.</summary>
    private void ReadLastHour(ScanCollector[] collectors, long fromMs)
    {
        var scans = Array.ConvertAll(collectors, c => c.Scan with { BucketMs = ArchiveIntervals.MinuteMs, FromMs = fromMs });
        foreach (var (collector, scan, result) in collectors.Zip(scans, Scan(scans)))
        {
            if (result is null)
            {
                query.Warn("the samples after the last full hour are missing from the result because finer data has expired");
                continue;
            }

            foreach (var series in result)
            {
                collector.Add(scan, series.Slice(scan, fromMs, SeriesScan.NoEnd));
            }
        }
    }

    /// <param name="startsMs">The time of the first sample for each collector, or null if all start at the start of the range.</param>
    private void ReadSamples(ScanCollector[] collectors, long fromMs, long toMs, long[]? startsMs = null)
    {
        var reader = new SampleReader(
            _session, _context, SkipUnreadable, schema => [.. collectors.SelectMany(c => c.GetColumns(schema)).Distinct().Order()]);
        SampleRun? previous = null;
        var lookbackMs = Array.Exists(collectors, collector => collector.NeedsPreviousSample) ? CounterRate.MaxGapMs : 0;
        foreach (var run in reader.Read(fromMs - lookbackMs, toMs, query.CancellationToken))
        {
            for (var i = 0; i < collectors.Length; i++)
            {
                collectors[i].Add(run, previous?.Incarnation == run.Incarnation ? previous : null, startsMs?[i] ?? fromMs);
            }

            previous = run;
        }
    }

    private void ReadRollups(ScanCollector[] collectors, long fromMs, long toMs, SortedSet<long> unarchivedHours)
    {
        var scan = collectors[0].Scan;
        var firstRowMs = ArchiveIntervals.Floor(fromMs, ArchiveIntervals.GetRowDurationMs(scan.Tier));
        var firstUnarchivedMs = unarchivedHours.Count > 0 ? unarchivedHours.Min : long.MaxValue;
        Func<long, bool> include = timeMs => timeMs >= fromMs && timeMs < toMs
            && (timeMs < firstUnarchivedMs || !unarchivedHours.Contains(ArchiveIntervals.Floor(timeMs, ArchiveIntervals.HourMs)));
        foreach (var row in _session.ReadRows(target.NodeId, scan.Tier, firstRowMs, toMs))
        {
            query.CancellationToken.ThrowIfCancellationRequested();
            try
            {
                var runs = new List<RollupFormulaReader>();
                foreach (var run in StoredRollupRun.ParseRow(row.Data))
                {
                    var schema = _context.Schemas.FindUnion(run.SchemaHash) ?? _session.FindSchema(run.SchemaHash)
                        ?? throw new InvalidDataException($"schema {run.SchemaHash:x16} not found");
                    runs.Add(new RollupFormulaReader(run, schema, scan.RollupMs));
                }

                foreach (var collector in collectors)
                {
                    collector.Add(runs, include);
                }
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                SkipUnreadable(
                    $"Skipping unreadable rollups for node {target.NodeId} at "
                        + $"{DateTimeOffset.FromUnixTimeMilliseconds(row.StartMs):yyyy-MM-dd HH}:00 UTC: {e.Message}");
            }
        }
    }

    private void SkipUnreadable(string logMessage)
    {
        node.LogWarning(logMessage);
        MarkIncomplete();
    }

    private void MarkIncomplete()
    {
        IsIncomplete = true;
        query.Warn(ReadFailure.DescribeSkippedData(target.Name));
    }

    /// <param name="FromMs">The bucket boundary at which the cached points end.</param>
    /// <param name="LookaheadMs">How far to read beyond the end, for polls that were still running.</param>
    private sealed record PendingScan(int Index, SeriesCache.Key? Key, ScanCollector Collector, long FromMs, long ToMs, long LookaheadMs)
    {
        /// <summary>Selectors with different windows start at slightly different times, but mostly read the same blocks.</summary>
        private const long MaxStartDifferenceMs = 6 * ArchiveIntervals.MinuteMs;

        /// <param name="other">A scan that does not start before this one.</param>
        public bool SharesPass(PendingScan other) => other.ToMs == ToMs && (Collector.Scan.Tier == ArchiveTier.RawDetail
            ? other.Collector.Scan.Tier == ArchiveTier.RawDetail && other.FromMs - FromMs <= MaxStartDifferenceMs
            : other.Collector.Scan.BucketMs == Collector.Scan.BucketMs && other.FromMs == FromMs);
    }
}
