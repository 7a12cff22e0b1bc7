using ClusterMonitor.Seed.PromQL;
using Google.Protobuf.Collections;

namespace ClusterMonitor.Seed.Boards;

/// <summary>
/// Runs the queries of several panels as one batch. If a range has only moved forward, it evaluates the new steps and appends them to the
/// previous result. See docs/dev/queries.md. Instances are thread-safe.
/// </summary>
/// <param name="send">Runs a query. A failure is returned as the error of the result.</param>
internal sealed class PanelQueryRunner(Func<PromQLRequest, Task<PromQLResult>> send, TimeProvider time)
{
    /// <summary>Leaves half of the seed's query slots to other callers.</summary>
    private const int MaxConcurrentQueries = PromQLLimits.MaxConcurrentQueries / 2;

    /// <summary>Newer steps can still change, because agents send their samples in blocks of 10 s.</summary>
    private const long SettleMs = 12_000;

    /// <summary>How long a result is extended. Samples that arrive late for older steps appear after this time.</summary>
    private const long MaxAgeMs = 300_000;

    /// <summary>A live value that is computed from at least this many series is refreshed once per <see cref="SlowRefreshMs"/>.</summary>
    private const int MinSeriesForSlowRefresh = 200;

    private const long SlowRefreshMs = 15_000;

    /// <summary>The estimated size of the objects and labels of an entry or series.</summary>
    private const long OverheadBytes = 300;

    private const double Tolerance = 1e-9;

    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(10);
    private static readonly long MaxBytes = Math.Min(64 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32);
    private static readonly PromQLSeries NoSeries = new();

    /// <summary>The latest results, least recently used first.</summary>
    private readonly OrderedDictionary<Key, Entry> _entries = [];
    private long _bytes;
    private ITimer? _idleTimer;

    /// <summary>Returns one result for each query.</summary>
    public async Task<PromQLResult[]> RunAsync(IReadOnlyList<(string Expression, QueryRange Range)> queries, ResolvedScope? scope)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var requests = queries.Distinct().Select(query => new Request(query.Expression, query.Range, scope)).ToList();
        requests.ForEach(request => Prepare(request, nowMs));
        for (var pending = requests.FindAll(request => request.Result is null); pending.Count > 0;)
        {
            var results = await SendAsync([.. pending.Select(request => request.CreateMessage())], scope).ConfigureAwait(false);
            foreach (var (request, result) in pending.Zip(results))
            {
                request.Result = request.Previous is { } old && result.Error is null ? Extend(old, result, request.Range) : result;
                request.Previous = request.Result is null ? null : request.Previous;
            }

            pending.RemoveAll(request => request.Result is not null);
        }

        requests.ForEach(request => Store(request, nowMs));
        return [.. queries.Select(query => requests.Find(request => (request.Expression, request.Range) == query)!.Result!)];
    }

    /// <summary>Returns null if the step that both results contain differs, which means that older steps may have changed too.</summary>
    private static PromQLResult? Extend(Entry previous, PromQLResult recent, QueryRange range)
    {
        var result = new PromQLResult { Type = recent.Type, Warnings = { recent.Warnings } };
        var oldSeries = previous.Result.Series.ToDictionary(series => series.Labels);
        var times = ByteString.Empty;
        return recent.Series.All(series => TryAdd(series.Labels, oldSeries.Remove(series.Labels, out var old) ? old : NoSeries, series))
            && oldSeries.Values.All(old => TryAdd(old.Labels, old, NoSeries))
            ? result
            : null;

        bool TryAdd(RepeatedField<string> labels, PromQLSeries old, PromQLSeries added)
        {
            var (oldValue, newValue) = (FindValue(old, previous.SettledMs), FindValue(added, previous.SettledMs));
            if (!oldValue.Equals(newValue) && !(oldValue is { } a && newValue is { } b && Math.Abs((a / b) - 1) <= Tolerance))
            {
                return false;
            }

            var kept = (CountBefore(old, range.StartMs) * sizeof(long))..(CountBefore(old, previous.SettledMs) * sizeof(long));
            var (oldTimes, newTimes) = (old.TimesMs.Memory[kept], added.TimesMs.Memory);

            // Most series have the same times.
            times = times.Length == oldTimes.Length + newTimes.Length && times.Span.StartsWith(oldTimes.Span)
                && times.Span.EndsWith(newTimes.Span)
                ? times
                : Concat(oldTimes.Span, newTimes.Span);
            if (!times.IsEmpty)
            {
                result.Series.Add(
                    new PromQLSeries { Labels = { labels }, TimesMs = times, Values = Concat(old.Values.Span[kept], added.Values.Span) });
            }

            return true;
        }
    }

    private static double? FindValue(PromQLSeries series, long timeMs) =>
        series.GetTimesMs().BinarySearch(timeMs) is >= 0 and var index ? series.GetValues()[index] : null;

    private static int CountBefore(PromQLSeries series, long timeMs) => series.GetTimesMs().BinarySearch(timeMs) is var i && i < 0 ? ~i : i;

    private static ByteString Concat(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        UnsafeByteOperations.UnsafeWrap((byte[])[.. first, .. second]);

    /// <summary>Queries that the batch does not answer are sent individually, so that each gets its own error or warning.</summary>
    private async Task<PromQLResult[]> SendAsync(PromQLRequest[] requests, ResolvedScope? scope)
    {
        var batch = requests.Length > 1
            ? await send(new PromQLRequest { Operation = PromQLOperation.Batch, Batch = { requests }, Scope = scope }).ConfigureAwait(false)
            : new PromQLResult();
        var results = new PromQLResult[requests.Length];
        batch.Batch.CopyTo(results, 0);
        await Parallel.ForAsync(
            batch.Batch.Count,
            requests.Length,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentQueries },
            async (i, _) => results[i] = await send(new PromQLRequest(requests[i]) { Scope = scope }).ConfigureAwait(false))
            .ConfigureAwait(false);
        return results;
    }

    private void Prepare(Request request, long nowMs)
    {
        var (startMs, endMs, stepMs) = request.Range;
        lock (_entries)
        {
            if (_entries.GetValueOrDefault(request.Key) is not { } entry || entry.EndMs > endMs)
            {
                return;
            }

            if (stepMs == 0)
            {
                var isCurrent = nowMs - endMs < SlowRefreshMs && entry.EndMs / SlowRefreshMs == endMs / SlowRefreshMs;
                request.Result = isCurrent ? entry.Result : null;
            }
            else if (entry.SettledMs >= startMs && entry.UsedMs - entry.EvaluatedMs is >= 0 and < MaxAgeMs)
            {
                request.Previous = entry;
            }
        }
    }

    private void Store(Request request, long nowMs)
    {
        // The @ modifier can refer to the start or end of the range, and a warning can mean that data is missing.
        if (request.Expression.Contains('@') || request.Result is not { Error: null, Warnings: [] } result
            || (request.Range.StepMs == 0 && result.SelectedSeries < MinSeriesForSlowRefresh))
        {
            return;
        }

        var (_, endMs, stepMs) = request.Range;
        var times = result.Series.Select(series => series.TimesMs).Distinct<ByteString>(ReferenceEqualityComparer.Instance);
        var bytes = OverheadBytes + (2L * request.Expression.Length) + times.Sum(array => (long)array.Length)
            + result.Series.Sum(series => series.Values.Length + OverheadBytes);
        var settledMs = stepMs == 0 ? endMs : Math.Min(endMs, (nowMs - SettleMs) / stepMs * stepMs);
        lock (_entries)
        {
            // A viewer of the past must not replace the result that live viewers extend.
            if (_entries.GetValueOrDefault(request.Key)?.EndMs > endMs)
            {
                return;
            }

            _bytes += bytes - (_entries.Remove(request.Key, out var replaced) ? replaced.Bytes : 0);
            _entries.Add(request.Key, new Entry(result, endMs, settledMs, request.Previous?.EvaluatedMs ?? nowMs, nowMs, bytes));
            RemoveOldest(entry => _bytes > MaxBytes || nowMs - entry.UsedMs > MaxIdleTime.TotalMilliseconds);
            _idleTimer ??= time.CreateTimer(_ => RemoveOldest(_ => true), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _idleTimer.Change(MaxIdleTime, Timeout.InfiniteTimeSpan);
        }
    }

    private void RemoveOldest(Func<Entry, bool> condition)
    {
        lock (_entries)
        {
            while (_entries.Count > 0 && _entries.GetAt(0).Value is var oldest && condition(oldest))
            {
                _bytes -= oldest.Bytes;
                _entries.RemoveAt(0);
            }
        }
    }

    private sealed record Key(string Expression, long StepMs, long DurationMs, ResolvedScope? Scope);

    /// <param name="SettledMs">The last step that is not expected to change.</param>
    /// <param name="EvaluatedMs">The time at which the whole range was last evaluated.</param>
    private sealed record Entry(PromQLResult Result, long EndMs, long SettledMs, long EvaluatedMs, long UsedMs, long Bytes);

    private sealed record Request(string Expression, QueryRange Range, ResolvedScope? Scope)
    {
        public Key Key => new(Expression, Range.StepMs, Range.EndMs - Range.StartMs, Scope);

        /// <summary>Gets or sets the result to extend, if any.</summary>
        public Entry? Previous { get; set; }

        public PromQLResult? Result { get; set; }

        public PromQLRequest CreateMessage() =>
            new() { Expression = Expression, StartMs = Previous?.SettledMs ?? Range.StartMs, EndMs = Range.EndMs, StepMs = Range.StepMs };
    }
}
