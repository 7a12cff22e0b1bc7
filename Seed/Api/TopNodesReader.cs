using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using PastCache = ClusterMonitor.Seed.History.Query.NodeResultCache<
    (string Selector, long FromMs, long ToMs), ClusterMonitor.Seed.Api.TopNodesReader.Totals>;

namespace ClusterMonitor.Seed.Api;

/// <summary>Ranks nodes by a metric over a time range. Multiple instances on a node, such as containers, are ranked separately.</summary>
internal sealed class TopNodesReader(INodeHistory history, TimeProvider clock)
{
    private const int DefaultCount = 10;
    private const int MaxCount = 1000;
    private const long MinStepMs = 1_000;

    /// <summary>The totals of the hours that have ended, for rankings with a step of an hour.</summary>
    private readonly PastCache _pastCache = new();

    /// <summary>Reads the time range for every node and ranks the results.</summary>
    /// <param name="nodes">All nodes, including their identities.</param>
    /// <returns>The ranking, or a <see cref="QueryRefused"/> on failure.</returns>
    public async Task<IMessage> ReadAsync(TopQuery query, IReadOnlyList<FleetNode> nodes, CancellationToken cancellationToken)
    {
        if (query.Selector is null || query.Selector.Metric.Length == 0)
        {
            return new QueryRefused
            {
                Reason = QueryRefusal.UnknownMetric,
                Text = "a metric name is required, such as system.cpu.utilization",
            };
        }

        var step = GetStepMs(query.ToMs - query.FromMs);
        var past = step == ArchiveIntervals.HourMs ? FindPast(query) : null;
        var results = await ReadManyAsync(
            nodes.Select(node => node.NodeId), node => ReadNode(node, query, step, past, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        var response = new TopResponse { FromMs = query.FromMs, ToMs = query.ToMs, StepMs = step, Nodes = nodes.Count };
        var allEntries = new List<RankedSeries>();
        QueryRefused? unknownMetricError = null;
        foreach (var node in nodes)
        {
            switch (results.GetValueOrDefault(node.NodeId))
            {
                case { Rejection: { Reason: QueryRefusal.Ambiguous or QueryRefusal.BadRange or QueryRefusal.TooLarge } invalidQuery }:
                    return invalidQuery;
                case { Rejection: { Reason: QueryRefusal.UnknownMetric } unknownMetric }:
                    unknownMetricError = unknownMetric;
                    response.NodesWithout++;
                    break;
                case { Rejection: null, Entries.Count: > 0 } result:
                    foreach (var series in result.Entries)
                    {
                        series.Entry.Node = node.Identity?.Name ?? node.NodeId;
                    }

                    allEntries.AddRange(result.Entries);
                    response.Unit = result.Unit;
                    response.NodesFailed += result.IsIncomplete ? 1 : 0;
                    break;
                case { Rejection: null, IsIncomplete: false }:
                    response.NodesWithout++;
                    break;
                default:
                    response.NodesFailed++;
                    break;
            }
        }

        if (allEntries.Count == 0 && unknownMetricError is not null)
        {
            return unknownMetricError;
        }

        // The last step holds only the mean rate of a counter, and can extend beyond the end of the range. Unless the latest sample decides
        // the rank, it is read only for the entries that are returned.
        var candidates = query.By == TopBy.Last ? allEntries : Rank(allEntries, query);
        await RefineAsync(candidates, series => series.LastStepMs, (entry, exact) => entry.Last = exact.Last).ConfigureAwait(false);

        // The start of a step can be up to an hour earlier than its maximum.
        var ranked = Rank(candidates, query);
        await RefineAsync(ranked, series => series.Entry.MaxMs, (entry, exact) => entry.MaxMs = exact.MaxMs).ConfigureAwait(false);
        response.Entries.Add(ranked.Select(series => series.Entry));
        return response;

        Task RefineAsync(List<RankedSeries> entries, Func<RankedSeries, long> getStepMs, Action<TopEntry, TopEntry> update)
        {
            var entriesByNode = entries.Where(_ => step > MinStepMs).ToLookup(series => series.Entry.NodeId);
            return ReadManyAsync(entriesByNode.Select(group => group.Key), RefineNode, cancellationToken);

            NodeHistoryReader RefineNode(NodeHistoryReader node)
            {
                foreach (var series in entriesByNode[node.NodeId])
                {
                    if (RereadStep(node, series.Entry, query, getStepMs(series), step, cancellationToken) is { } exact)
                    {
                        update(series.Entry, exact);
                    }
                }

                return node;
            }
        }
    }

    /// <summary>Selects a step that yields a few hundred points. Coarser steps require less data to be read.</summary>
    internal static long GetStepMs(long spanMs) => spanMs switch
    {
        <= 600_000 => MinStepMs,
        <= 6 * 3_600_000 => 60_000,
        _ => 3_600_000,
    };

    /// <summary>Sorts entries by the ranking value and breaks ties by name.</summary>
    private static List<RankedSeries> Rank(List<RankedSeries> entries, TopQuery query)
    {
        var sign = query.Lowest ? 1 : -1;
        return [.. entries
            .OrderBy(e => sign * GetRankValue(e.Entry, query.By))
            .ThenBy(e => e.Entry.Node, StringComparer.Ordinal)
            .ThenBy(e => string.Join('\n', e.Entry.Attributes.Values), StringComparer.Ordinal)
            .Take(query.Count <= 0 ? DefaultCount : Math.Min(query.Count, MaxCount))];
    }

    private static double GetRankValue(TopEntry entry, TopBy by) => by switch
    {
        TopBy.Max => entry.Max,
        TopBy.Min => entry.Min,
        TopBy.Last => entry.Last,
        _ => entry.Mean,
    };

    /// <summary>Aggregates one step at the finest resolution. Returns null if the step is empty.</summary>
    private static TopEntry? RereadStep(
        NodeHistoryReader node, TopEntry entry, TopQuery query, long startMs, long step, CancellationToken cancellationToken)
    {
        var stepQuery = query.Clone();
        stepQuery.FromMs = Math.Max(query.FromMs, startMs);
        stepQuery.ToMs = Math.Min(query.ToMs, startMs + step);
        stepQuery.Selector.Attributes.Add(entry.Attributes);
        return Read(node, stepQuery, [stepQuery.Selector], MinStepMs, past: null, cancellationToken).Entries is [var series]
            ? series.Entry
            : null;
    }

    /// <summary>
    /// Returns one entry for the node, or one entry per instance if the selector matches multiple series that cannot be summed.
    /// </summary>
    private static ReadResult ReadNode(
        NodeHistoryReader node, TopQuery query, long step, PastCache.Results? past, CancellationToken cancellationToken)
    {
        var response = Read(node, query, [query.Selector], step, past, cancellationToken);
        if (response.Rejection is not { Reason: QueryRefusal.Ambiguous, Choices.Count: > 0 } rejection)
        {
            return response;
        }

        var allEntries = new List<RankedSeries>();
        var isIncomplete = false;
        foreach (var batch in GetInstanceSelectors(rejection.Choices).Chunk(HistoryRange.MaxSeries))
        {
            response = Read(node, query, batch, step, past, cancellationToken);
            if (response.Rejection is not null)
            {
                return response;
            }

            allEntries.AddRange(response.Entries);
            isIncomplete |= response.IsIncomplete;
        }

        return response with { Entries = allEntries, IsIncomplete = isIncomplete };
    }

    /// <summary>Removes the direction attribute so that the read and write series of an instance are combined.</summary>
    private static IEnumerable<MetricSelector> GetInstanceSelectors(IEnumerable<MetricSelector> selectors) => selectors
        .Select(selector =>
        {
            var instanceSelector = selector.Clone();
            instanceSelector.Attributes.Remove("direction");
            return instanceSelector;
        })
        .Distinct();

    private static ReadResult Read(
        NodeHistoryReader node,
        TopQuery query,
        MetricSelector[] selectors,
        long step,
        PastCache.Results? past,
        CancellationToken cancellationToken)
    {
        var totals = new Totals(Array.ConvertAll(selectors, _ => new RankingAccumulator()), "", IsIncomplete: false);
        try
        {
            totals = past?.GetOrRead(node.Context, () => Add(totals, query.FromMs, past.EndMs), string.Concat(selectors.AsEnumerable()))
                ?? totals;
            totals = Add(totals, past?.EndMs ?? query.FromMs, query.ToMs);
        }
        catch (QueryRefusedException e)
        {
            return new ReadResult([], "", e.Refusal, IsIncomplete: true);
        }

        var entries = new List<RankedSeries>();
        foreach (var (selector, accumulator) in selectors.Zip(totals.Series))
        {
            if (accumulator.ToEntry(node.NodeId) is { } entry)
            {
                entry.Attributes.Add(selector.Attributes.Where(a => !query.Selector.Attributes.ContainsKey(a.Key)).ToDictionary());
                entries.Add(new RankedSeries(entry, accumulator.LastStepMs));
            }
        }

        return new ReadResult(entries, totals.Unit, null, totals.IsIncomplete);

        Totals Add(Totals earlier, long fromMs, long toMs)
        {
            var request = new HistoryQuery { FromMs = fromMs, ToMs = toMs, StepMs = step, IncludeLast = true, Selectors = { selectors } };
            var response = HistoryReader.Read(node, request, maxPoints: long.MaxValue, cancellationToken);
            var accumulators = Array.ConvertAll(earlier.Series, accumulator => accumulator.Clone());
            foreach (var (series, accumulator) in response.Series.Zip(accumulators))
            {
                accumulator.Add(series);
            }

            return new Totals(accumulators, response.Series[0].Unit, earlier.IsIncomplete || response.Warnings.Count > 0);
        }
    }

    /// <summary>Returns the cached totals up to the start of the last hour of a range, or null if the range starts later.</summary>
    private PastCache.Results? FindPast(TopQuery query)
    {
        var fromMs = ArchiveIntervals.Floor(query.FromMs, ArchiveIntervals.HourMs);
        var lastMs = Math.Min(query.ToMs, clock.GetUtcNow().ToUnixTimeMilliseconds());
        var endMs = ArchiveIntervals.Floor(lastMs, ArchiveIntervals.HourMs) - ArchiveIntervals.HourMs;
        return query.FromMs < endMs ? _pastCache.GetResults((query.Selector.ToString(), fromMs, endMs), endMs) : null;
    }

    /// <summary>The caches need all journal runs to detect late blocks.</summary>
    private Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IEnumerable<string> nodeIds, Func<NodeHistoryReader, T> read, CancellationToken cancellationToken)
        where T : class => history.ReadManyAsync([.. nodeIds], long.MinValue, long.MaxValue, read, cancellationToken);

    /// <param name="Series">One accumulator for each selector. They are shared, and must not be modified.</param>
    internal sealed record Totals(RankingAccumulator[] Series, string Unit, bool IsIncomplete);

    private sealed record RankedSeries(TopEntry Entry, long LastStepMs);

    private sealed record ReadResult(List<RankedSeries> Entries, string Unit, QueryRefused? Rejection, bool IsIncomplete);
}
