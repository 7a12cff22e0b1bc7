using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Metrics.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>
/// Drives the <see cref="QueryRuleEngine"/> and sends each <see cref="QueryRuleResult"/> to its parent. It has its own thread, so an
/// expensive expression cannot delay ingestion or other rules.
/// </summary>
internal sealed class QueryRuleActor : ReceiveActor
{
    private static readonly TimeSpan EvaluationTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private static readonly PromQLLimits Limits = PromQLLimits.ForMemory(SeedMemory.HeapBytes);

    /// <summary>The result of a selector that is read from the history stays in memory.</summary>
    private static readonly PromQLLimits StoredInputLimits = Limits with { MaxSamples = Limits.MaxSamples / 10 };

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly QueryRuleEngine _engine = new(maxSeries: (int)Math.Min(500_000, SeedMemory.HeapBytes / 4096), Limits);
    private readonly EvaluationQueue _pending = new();
    private readonly INodeHistory? _history;
    private bool _isReading;

    /// <param name="history">The history that fills the windows, or null to wait until they have been observed.</param>
    public QueryRuleActor(INodeHistory? history)
    {
        _history = history;
        Receive<QuerySamples>(_engine.Add);
        Receive<QueryRound>(round =>
        {
            _engine.Begin(round);
            StartRead();
            if (_pending.IsEmpty)
            {
                Self.Tell(EvaluateNext.Instance);
            }

            _pending.Enqueue(round.Rules);
        });

        // Each rule is a separate message, so that samples are processed in between.
        Receive<EvaluateNext>(_ =>
        {
            _pending.RunNext(rule =>
            {
                var start = Context.System.Scheduler.HighResMonotonicClock;
                if (Evaluate(rule) is { } result)
                {
                    Context.Parent.Tell(result);
                }

                return Context.System.Scheduler.HighResMonotonicClock - start;
            });
            if (!_pending.IsEmpty)
            {
                Self.Tell(EvaluateNext.Instance);
            }
        });
        Receive<InputResponse>(response =>
        {
            foreach (var rule in response.Error is null ? [] : _engine.GetRuleNames(response.Request.Input))
            {
                _log.Warning("Failed to read the history for query rule {Rule}: {Error}", rule, response.Error);
            }

            _isReading = false;
            _engine.Apply(response);
            StartRead();
        });
    }

    public static Props CreateProps(INodeHistory? history) =>
        Props.Create(() => new QueryRuleActor(history)).WithDispatcher("akka.io.pinned-dispatcher");

    private static async Task<InputResponse> ReadAsync(INodeHistory history, InputRequest request)
    {
        using var timeout = new CancellationTokenSource(ReadTimeout);
        var querier = new HistoryQuerier(history, request.Nodes, scope: null, cache: null);
        var context = new QueryContext(request.Input is StoredInput ? StoredInputLimits : Limits, timeout.Token);
        var sets = await querier.SelectAsync([request.Selector], context).ConfigureAwait(false);
        return new InputResponse(request, sets[0], querier.UnreadNodeIds);
    }

    private QueryRuleResult? Evaluate(Rule rule)
    {
        using var timeout = new CancellationTokenSource(EvaluationTimeout);
        try
        {
            return _engine.Evaluate(rule, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return new QueryRuleResult(rule, null) { Error = $"it takes more than {EvaluationTimeout.TotalSeconds}s; select fewer series" };
        }
    }

    private void StartRead()
    {
        if (!_isReading && _history is { } history && _engine.GetRequest() is { } request)
        {
            _isReading = true;
            Task.Run(() => ReadAsync(history, request)).PipeTo(
                Self, Self, failure: e => new InputResponse(request, null, ImmutableHashSet<string>.Empty, e.GetBaseException().Message));
        }
    }

    private sealed record EvaluateNext
    {
        public static EvaluateNext Instance { get; } = new();
    }
}
