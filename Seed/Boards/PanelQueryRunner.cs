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

    /// <summary>Applies once a query selects more series than before, because a node that has returned may have sent a backlog.</summary>
    private const long MaxAgeWithNewSeriesMs = 60_000;

    /// <summary>The time for all queries of a request. It is less than the timeouts of the clients, which are at least 40 s.</summary>
    private const long TimeoutMs = 35_000;

    /// <summary>A request has fewer queries, so results below this fraction of its memory limit need not be counted.</summary>
    private const int SmallResultDivisor = 1000;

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
    private readonly SlowQueryTracker _slowQueries = new(time);
    private long _bytes;
    private ITimer? _idleTimer;

    /// <summary>Gets the memory limit for the results of one request.</summary>
    public long MaxRequestBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16;

    /// <summary>Returns one result for each query.</summary>
    public async Task<PromQLResult[]> RunAsync(IReadOnlyList<(string Expression, QueryRange Range)> queries, ResolvedScope? scope)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var requests = queries.Distinct().Select(query => new Request(query.Expression, query.Range, scope)).ToList();
        foreach (var request in requests)
        {
            request.Result = _slowQueries.GetErrorAndRetry(request.Key, () => RetryAsync(new(request.Expression, request.Range, scope)));
            if (request.Result is null)
            {
                Prepare(request, nowMs);
            }
        }

        var usage = new Usage(time.GetTimestamp());
        for (var pending = requests.FindAll(request => request.Result is null); pending.Count > 0;)
        {
            await SendAsync(pending, scope, usage).ConfigureAwait(false);
            pending.RemoveAll(request => request.Result is not null);
        }

        requests.ForEach(request => Store(request, nowMs));
        return [.. queries.Select(query => requests.Find(request => (request.Expression, request.Range) == query)!.Result!)];
    }

    private static PromQLResult CreateError(string type, string text) => new() { Error = new PromQLError { Type = type, Text = text } };

    /// <summary>Returns null if the step that both results contain differs, which means that older steps may have changed too.</summary>
    private static PromQLResult? Extend(Entry previous, PromQLResult recent, QueryRange range)
    {
        var result = new PromQLResult { Type = recent.Type, SelectedSeries = recent.SelectedSeries, Warnings = { recent.Warnings } };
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
    private async Task SendAsync(List<Request> requests, ResolvedScope? scope, Usage usage)
    {
        var batch = requests.Count > 1
            ? await SendInTimeAsync(new() { Operation = PromQLOperation.Batch, Batch = { requests.Select(r => r.CreateMessage()) } })
                .ConfigureAwait(false)
            : new PromQLResult();
        foreach (var (request, result) in requests.Zip(batch.Batch))
        {
            Complete(request, result, usage);
        }

        await Parallel.ForEachAsync(
            requests.Skip(batch.Batch.Count),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentQueries },
            async (request, _) => Complete(request, await SendInTimeAsync(request.CreateMessage()).ConfigureAwait(false), usage))
            .ConfigureAwait(false);

        Task<PromQLResult> SendInTimeAsync(PromQLRequest message)
        {
            message.Scope = scope;
            message.TimeoutMs = TimeoutMs - (long)time.GetElapsedTime(usage.StartTimestamp).TotalMilliseconds;
            return message.TimeoutMs > 0
                ? send(message)
                : Task.FromResult(CreateError(PromQLResults.Unavailable, "other panels took too long; the next refresh tries again"));
        }
    }

    /// <summary>Leaves the request without a result if its whole range must be evaluated again.</summary>
    private void Complete(Request request, PromQLResult response, Usage usage)
    {
        if (response.Error?.Type == PromQLResults.Timeout)
        {
            _slowQueries.Add(request.Key, response);
        }

        var result = request.Previous is { } old && response.Error is null ? Extend(old, response, request.Range) : response;
        request.Previous = result is null ? null : request.Previous;

        // A panel has a value for each step, even if the series has gaps.
        var (startMs, endMs, stepMs) = request.Range;
        var bytes = (result?.Series.Count ?? 0) * (OverheadBytes + (sizeof(double) * (stepMs == 0 ? 1 : (endMs - startMs) / stepMs)));
        lock (usage)
        {
            bytes = bytes > MaxRequestBytes / SmallResultDivisor ? bytes : 0;
            var fits = usage.Bytes + bytes <= MaxRequestBytes;
            usage.Bytes += fits ? bytes : 0;
            request.Result = fits ? result : CreateError(
                PromQLResults.Execution,
                $"the results of the visible panels exceed {MaxRequestBytes >> 20} MiB; select fewer nodes, or aggregate the series");
        }
    }

    private async Task<PromQLResult> RetryAsync(Request request)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var result = await send(new PromQLRequest(request.CreateMessage()) { Scope = request.Scope }).ConfigureAwait(false);
        request.Result = result;
        Store(request, nowMs);
        return result;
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
            else if (entry.SettledMs >= startMs && nowMs >= entry.EvaluatedMs
                && nowMs - entry.EvaluatedMs < (entry.HasNewSeries ? MaxAgeWithNewSeriesMs : MaxAgeMs))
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
        var hasNewSeries = request.Previous is { } old && (old.HasNewSeries || result.SelectedSeries > old.Result.SelectedSeries);
        var evaluatedMs = request.Previous?.EvaluatedMs ?? nowMs;
        var settledMs = stepMs == 0 ? endMs : Math.Min(endMs, (nowMs - SettleMs) / stepMs * stepMs);
        lock (_entries)
        {
            // A viewer of the past must not replace the result that live viewers extend.
            if (_entries.GetValueOrDefault(request.Key)?.EndMs > endMs)
            {
                return;
            }

            _bytes += bytes - (_entries.Remove(request.Key, out var replaced) ? replaced.Bytes : 0);
            _entries.Add(request.Key, new Entry(result, endMs, settledMs, evaluatedMs, nowMs, bytes, hasNewSeries));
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
    private sealed record Entry(
        PromQLResult Result, long EndMs, long SettledMs, long EvaluatedMs, long UsedMs, long Bytes, bool HasNewSeries);

    /// <summary>The time and memory that the queries of one request have used.</summary>
    private sealed record Usage(long StartTimestamp)
    {
        public long Bytes { get; set; }
    }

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
