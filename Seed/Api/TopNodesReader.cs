using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Ranks nodes by a metric over a time range. Multiple instances on a node, such as containers, are ranked separately.</summary>
internal sealed class TopNodesReader(INodeHistory history)
{
    private const int DefaultCount = 10;
    private const int MaxCount = 1000;
    private const int MaxParallelism = 2;
    private const long MinStepMs = 1_000;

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
        var response = new TopResponse { FromMs = query.FromMs, ToMs = query.ToMs, StepMs = step, Nodes = nodes.Count };
        var allEntries = new List<RankedSeries>();
        QueryRefused? invalidQueryError = null;
        QueryRefused? unknownMetricError = null;
        var parallelOptions = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(nodes, parallelOptions, async (node, token) =>
        {
            var (entries, unit, rejection, isIncomplete) = await ReadNodeAsync(query, node.NodeId, step, token).ConfigureAwait(false);
            lock (allEntries)
            {
                switch (rejection?.Reason)
                {
                    case null when entries.Count == 0 && isIncomplete:
                        response.NodesFailed++;
                        break;
                    case null when entries.Count == 0:
                        response.NodesWithout++;
                        break;
                    case null:
                        foreach (var (entry, _) in entries)
                        {
                            entry.Node = node.Identity?.Name ?? node.NodeId;
                        }

                        allEntries.AddRange(entries);
                        response.Unit = unit;
                        response.NodesFailed += isIncomplete ? 1 : 0;
                        break;
                    case QueryRefusal.UnknownMetric:
                        unknownMetricError = rejection;
                        response.NodesWithout++;
                        break;
                    case QueryRefusal.Ambiguous or QueryRefusal.BadRange or QueryRefusal.TooLarge:
                        invalidQueryError = rejection;
                        break;
                    default:
                        response.NodesFailed++;
                        break;
                }
            }
        }).ConfigureAwait(false);
        if (invalidQueryError is not null)
        {
            return invalidQueryError;
        }

        if (allEntries.Count == 0 && unknownMetricError is not null)
        {
            return unknownMetricError;
        }

        // Unless the latest sample decides the rank, it is read only for the entries that are returned.
        var candidates = query.By == TopBy.Last ? allEntries : Rank(allEntries, query);
        await Parallel.ForEachAsync(candidates, parallelOptions, (series, token) => RefineLastAsync(series, query, step, token))
            .ConfigureAwait(false);
        response.Entries.Add(Rank(candidates, query).Select(series => series.Entry));
        await Parallel.ForEachAsync(response.Entries, parallelOptions, (entry, token) => RefineMaxTimeAsync(entry, query, step, token))
            .ConfigureAwait(false);
        return response;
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

    /// <summary>
    /// Refines the timestamp of the maximum by rereading its step at a finer resolution. The start of a step can be up to an hour earlier
    /// than the maximum.
    /// </summary>
    private async ValueTask RefineMaxTimeAsync(TopEntry entry, TopQuery query, long step, CancellationToken cancellationToken)
    {
        if (await RereadStepAsync(entry, query, entry.MaxMs, step, cancellationToken).ConfigureAwait(false) is { } refined)
        {
            entry.MaxMs = refined.MaxMs;
        }
    }

    /// <summary>Rereads the last step, which holds only the mean rate of a counter and can extend beyond the end of the range.</summary>
    private async ValueTask RefineLastAsync(RankedSeries series, TopQuery query, long step, CancellationToken cancellationToken)
    {
        if (await RereadStepAsync(series.Entry, query, series.LastStepMs, step, cancellationToken).ConfigureAwait(false) is { } refined)
        {
            series.Entry.Last = refined.Last;
        }
    }

    /// <summary>Aggregates one step at the finest resolution. Returns null if the step already has that resolution or is empty.</summary>
    private async Task<TopEntry?> RereadStepAsync(
        TopEntry entry, TopQuery query, long startMs, long step, CancellationToken cancellationToken)
    {
        if (step == MinStepMs)
        {
            return null;
        }

        var stepQuery = query.Clone();
        stepQuery.FromMs = Math.Max(query.FromMs, startMs);
        stepQuery.ToMs = Math.Min(query.ToMs, startMs + step);
        stepQuery.Selector.Attributes.Add(entry.Attributes);
        var result = await ReadAsync(stepQuery, [stepQuery.Selector], entry.NodeId, MinStepMs, cancellationToken).ConfigureAwait(false);
        return result.Entries is [var series] ? series.Entry : null;
    }

    /// <summary>
    /// Returns one entry for the node, or one entry per instance if the selector matches multiple series that cannot be summed.
    /// </summary>
    private async Task<ReadResult> ReadNodeAsync(
        TopQuery query, string nodeId, long step, CancellationToken cancellationToken)
    {
        var response = await ReadAsync(query, [query.Selector], nodeId, step, cancellationToken).ConfigureAwait(false);
        if (response.Rejection is not { Reason: QueryRefusal.Ambiguous, Choices.Count: > 0 } rejection)
        {
            return response;
        }

        var allEntries = new List<RankedSeries>();
        var isIncomplete = false;
        foreach (var batch in GetInstanceSelectors(rejection.Choices).Chunk(HistoryRange.MaxSeries))
        {
            response = await ReadAsync(query, batch, nodeId, step, cancellationToken).ConfigureAwait(false);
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

    private async Task<ReadResult> ReadAsync(
        TopQuery query, IReadOnlyList<MetricSelector> selectors, string nodeId, long step, CancellationToken cancellationToken)
    {
        var historyQuery = new HistoryQuery { Node = nodeId, FromMs = query.FromMs, ToMs = query.ToMs, StepMs = step, IncludeLast = true };
        historyQuery.Selectors.Add(selectors);
        var accumulators = selectors.Select(_ => new RankingAccumulator()).ToList();
        var unit = "";
        var isIncomplete = false;
        try
        {
            await foreach (var part in history.ReadAsync(historyQuery, cancellationToken).ConfigureAwait(false))
            {
                isIncomplete |= part.Warnings.Count > 0;
                foreach (var (series, accumulator) in part.Series.Zip(accumulators))
                {
                    unit = series.Unit;
                    accumulator.Add(series);
                }
            }
        }
        catch (QueryRefusedException e)
        {
            return new ReadResult([], "", e.Refusal, IsIncomplete: true);
        }

        var entries = new List<RankedSeries>();
        foreach (var (selector, accumulator) in selectors.Zip(accumulators))
        {
            if (accumulator.ToEntry(nodeId) is { } entry)
            {
                entry.Attributes.Add(selector.Attributes.Where(a => !query.Selector.Attributes.ContainsKey(a.Key)).ToDictionary());
                entries.Add(new RankedSeries(entry, accumulator.LastStepMs));
            }
        }

        return new ReadResult(entries, unit, null, isIncomplete);
    }

    private sealed record RankedSeries(TopEntry Entry, long LastStepMs);

    private sealed record ReadResult(List<RankedSeries> Entries, string Unit, QueryRefused? Rejection, bool IsIncomplete);
}

/// <summary>Aggregates the points of a time range into a single ranking entry.</summary>
internal sealed class RankingAccumulator
{
    private double _sum;
    private long _count;
    private double _min = double.PositiveInfinity;
    private double _max = double.NegativeInfinity;
    private double _last;
    private long _maxTimeMs;

    /// <summary>Gets the start of the last step that has data.</summary>
    public long LastStepMs { get; private set; }

    /// <summary>Adds the points of a series. Series must be added in chronological order.</summary>
    public void Add(HistorySeries series)
    {
        for (var i = 0; i < series.TimeMs.Count; i++)
        {
            _sum += series.Avg[i];
            _count++;
            _min = Math.Min(_min, series.MinOf(i));
            _last = series.HasLast ? series.Last : series.Avg[i];
            LastStepMs = series.TimeMs[i];
            if (series.MaxOf(i) > _max)
            {
                _max = series.MaxOf(i);
                _maxTimeMs = series.TimeMs[i];
            }
        }
    }

    /// <summary>Returns the aggregated entry, or null if no points were added.</summary>
    public TopEntry? ToEntry(string nodeId) => _count == 0 ? null : new TopEntry
    {
        NodeId = nodeId,
        Mean = _sum / _count,
        Min = _min,
        Max = _max,
        Last = _last,
        MaxMs = _maxTimeMs,
    };
}
