using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Executes history queries with limited concurrency. Queries run outside the aggregate actors so that they never delay ingestion.
/// </summary>
/// <param name="logWarning">Invoked for each corrupt block. May be called from any thread.</param>
internal sealed class HistoryReader(INodeJournal journal, Action<string> logWarning)
{
    private const int MaxConcurrency = 2;

    /// <summary>Limits a response chunk to about 600 KB.</summary>
    private const int MaxPointsPerChunk = 20_000;

    private readonly SemaphoreSlim _semaphore = new(MaxConcurrency);

    /// <summary>Returns the complete result as a <see cref="HistoryResponse"/>, or <see cref="QueryRefused"/> on failure.</summary>
    /// <param name="registry">The actor that is told if the history cannot be read.</param>
    public async Task<IMessage> QueryAsync(
        HistoryQuery query, HistoryContext context, ICanTell? registry = null, CancellationToken cancellationToken = default)
    {
        try
        {
            return await RunThrottledAsync(context, registry, ReadAll, cancellationToken).ConfigureAwait(false);
        }
        catch (QueryRefusedException e)
        {
            return e.Refusal;
        }

        HistoryResponse ReadAll(IHistorySession session, Action<string> warn) =>
            Read(new NodeHistoryReader(session, context, warn), query, HistoryRange.MaxPoints, cancellationToken);
    }

    /// <summary>Reads the whole range at once, which avoids decoding the same archived hour for each chunk.</summary>
    /// <exception cref="QueryRefusedException">The query is invalid.</exception>
    public static HistoryResponse Read(NodeHistoryReader node, HistoryQuery query, long maxPoints, CancellationToken cancellationToken) =>
        ReadChunk(node.Session, query, node.Context, CreatePlan(node, query, maxPoints), node.LogWarning, cancellationToken);

    /// <summary>Streams the result as one or more chunks in chronological order.</summary>
    /// <exception cref="QueryRefusedException">The query is invalid or the history cannot be read.</exception>
    public async IAsyncEnumerable<HistoryResponse> StreamAsync(
        HistoryQuery query,
        HistoryContext context,
        ICanTell? registry = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        QueryPlan? plan = null;
        HistoryResponse? chunk = null;
        do
        {
            chunk = await RunThrottledAsync(context, registry, ReadNextChunk, cancellationToken).ConfigureAwait(false);
            yield return chunk;
        }
        while (chunk.ToMs < plan!.Range.ToMs);

        HistoryResponse ReadNextChunk(IHistorySession session, Action<string> warn)
        {
            plan ??= CreatePlan(new NodeHistoryReader(session, context, logWarning), query, maxPoints: long.MaxValue);
            var range = plan.Range with { FromMs = chunk?.ToMs ?? plan.Range.FromMs };
            var steps = Math.Min(Math.Max(1, MaxPointsPerChunk / query.Selectors.Count), (range.ToMs - range.FromMs) / range.StepMs);
            return ReadChunk(
                session,
                query,
                context,
                plan with { Range = range with { ToMs = range.FromMs + (steps * range.StepMs) } },
                warn,
                cancellationToken);
        }
    }

    private async Task<T> RunThrottledAsync<T>(
        HistoryContext context, ICanTell? registry, Func<IHistorySession, Action<string>, T> read, CancellationToken cancellationToken)
    {
        // The semaphore is released between chunks so that a slow consumer does not block other queries.
        await _semaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await Task.Run(Read, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (ReadFailure.IsStorageError(e))
        {
            throw new QueryRefusedException(ReadFailure.ToRefusal($"cannot read history for {context.Name}", e));
        }
        finally
        {
            _semaphore.Release();
        }

        T Read()
        {
            using var session = journal.Open();
            return ReadFailure.Track(registry, context.NodeId, session, logWarning, warn => read(session, warn));
        }
    }

    /// <summary>Selects the tier, range and step for a query based on the available data.</summary>
    private static QueryPlan CreatePlan(NodeHistoryReader node, HistoryQuery query, long maxPoints)
    {
        var (session, context) = (node.Session, node.Context);
        var rawRange = session.GetTimeRange(context.NodeId, ArchiveTier.RawDetail);
        var minuteRange = session.GetTimeRange(context.NodeId, ArchiveTier.Minutes);
        var hourRange = session.GetTimeRange(context.NodeId, ArchiveTier.Hours);
        var rawFromMs = Math.Min(context.OldestTimestampMs, rawRange?.First ?? long.MaxValue);
        var choice = TierSelection.ForQuery(query, rawFromMs, minuteRange?.First ?? long.MaxValue, hourRange?.First ?? long.MaxValue);
        var oldestMs = choice.Tier switch
        {
            ArchiveTier.Hours => Math.Min(rawFromMs, hourRange?.First ?? long.MaxValue),
            ArchiveTier.Minutes => Math.Min(rawFromMs, minuteRange?.First ?? long.MaxValue),
            _ => rawFromMs,
        };
        var newestMs = Math.Max(context.NewestTimestampMs, rawRange is { } r ? r.Last + ArchiveIntervals.HourMs : long.MinValue);
        var adjustedQuery = query.Clone();
        adjustedQuery.StepMs = choice.StepMs;
        var range = HistoryRange.FromQuery(
            adjustedQuery, oldestMs, Math.Min(newestMs, Math.Max(context.NewestTimestampMs, context.NowMs)), context.NowMs, maxPoints);

        var metrics = query.Selectors.Select(s => node.GetMetric(s, range.FromMs, range.ToMs)).ToList();
        return new QueryPlan(choice.Tier, range, metrics);
    }

    private static HistoryResponse ReadChunk(
        IHistorySession session,
        HistoryQuery query,
        HistoryContext context,
        QueryPlan plan,
        Action<string> warn,
        CancellationToken cancellationToken)
    {
        var range = plan.Range;
        var series = query.Selectors
            .Zip(plan.Metrics, (s, m) => new SeriesBuilder(s, m, range, query.IncludeLast && m.Kind == MetricKind.Gauge))
            .ToList();
        if (context.LatestSchema is { } latestSchema)
        {
            // Reject ambiguous selectors even if the range contains no samples.
            foreach (var selector in query.Selectors)
            {
                SelectorResolver.ResolveColumns(latestSchema, selector);
            }
        }

        var corruptBlocks = session.CorruptBlockCount;
        var hasSkippedData = false;
        var reader = new SeriesReader(session, context, text =>
        {
            hasSkippedData = true;
            warn(text);
        });
        reader.Read(plan.Tier, series, range.FromMs, range.ToMs, cancellationToken);
        var response = new HistoryResponse { Node = context.Name, FromMs = range.FromMs, ToMs = range.ToMs, StepMs = range.StepMs };
        if (hasSkippedData || session.CorruptBlockCount > corruptBlocks)
        {
            response.Warnings.Add(ReadFailure.DescribeSkippedData(context.Name));
        }

        if (context.Gap is { } gap && gap.Overlaps(range.FromMs, range.ToMs - 1))
        {
            response.Warnings.Add(HistoryGap.Describe(context.Name));
        }

        response.Series.Add(series.Select(s => s.Build()));
        foreach (var s in series)
        {
            s.Dispose();
        }

        return response;
    }

    private sealed record QueryPlan(ArchiveTier Tier, HistoryRange Range, IReadOnlyList<MetricDescriptor> Metrics);
}
