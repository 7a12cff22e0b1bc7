using ClusterMonitor.Seed.Alerting.Alerts.Backtesting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Api.Queries;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api;

/// <summary>
/// Handles the requests defined in past.proto and promql.proto. Reads run in the background and are canceled when the client disconnects.
/// </summary>
internal sealed class HistoryQueryHandler : ReceiveActor, IWithTimers
{
    /// <summary>The estimated number of bytes that the summary and one minute of CPU history add to each node.</summary>
    private const int HistoryBytesPerNode = 200;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Matches the longest timeout with which clients wait for a ranking or backtest.</summary>
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromMinutes(5);

    private readonly ICanTell _membership;
    private readonly ICanTell _checks;
    private readonly ICanTell _alerts;
    private readonly INodeHistory _history;
    private readonly RetiredNodeStore? _retiredNodes;
    private readonly SeedIdentity _seed;
    private readonly TimeProvider _clock;
    private readonly HistoryStreamRegistry _streams = new();
    private readonly HashSet<RunningQuery> _runningQueries = [];
    private readonly QueryLimiter _limiter = new();
    private readonly QueryRunner _runner;
    private readonly TopNodesReader _topNodes;
    private readonly ResultPartStore _resultParts;

    public HistoryQueryHandler(
        ICanTell membership,
        ICanTell checks,
        ICanTell alerts,
        INodeHistory history,
        RetiredNodeStore? retiredNodes,
        SeedIdentity seed,
        TimeProvider clock)
    {
        _membership = membership;
        _checks = checks;
        _alerts = alerts;
        _history = history;
        _retiredNodes = retiredNodes;
        _seed = seed;
        _clock = clock;
        _runner = new QueryRunner(membership, history, retiredNodes, clock);
        _topNodes = new TopNodesReader(history, clock);
        _resultParts = new ResultPartStore(
            FleetFramePaginator.GetMaxPageBytes(Context.System.Settings.Config), () => QueryRunner.Limits.MaxSamples * sizeof(double));
        Receive<FleetAtQuery>(HandleFleetAtQuery);
        Receive<TopQuery>(query => StartScan(query, query.Owner, query.FromMs, query.ToMs, GetTopNodesAsync));
        Receive<ReplayQuery>(query => StartScan(query, query.Owner, query.FromMs, query.ToMs, ReplayAsync));
        Receive<PromQLRequest>(StartPromQLQuery);
        Receive<PromQLNextPart>(next => Sender.Tell(_resultParts.GetNext(next.Cursor, MonotonicMs), Self));
        Receive<CancelQueries>(cancel => Cancel(query => query.Owner == cancel.Owner));
        Receive<HistoryOpen>(OpenStream);
        Receive<HistoryNext>(next => ReadNextPart(_streams.Find(next.Stream, Sender.Path.Address), next.Stream));
        Receive<HistoryStop>(stop =>
        {
            if (_streams.Find(stop.Stream, Sender.Path.Address) is { } stream)
            {
                _streams.Close(stream);
            }
        });
        Receive<PartReadCompleted>(HandlePartReadCompleted);
        Receive<QueryCompleted>(HandleQueryCompleted);
        Receive<DisassociatedEvent>(e =>
        {
            _streams.CloseByOwner(e.RemoteAddress);
            Cancel(query => query.ReplyTo.Path.Address == e.RemoteAddress);
        });
        Receive<CleanupTick>(_ =>
        {
            _streams.CloseIdle(MonotonicMs);
            _resultParts.RemoveIdle(MonotonicMs);
            _runner.Cache.RemoveIdle();
        });
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private long MonotonicMs => ClockReading.GetMonotonicMs(_clock);

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Timers.StartPeriodicTimer(nameof(CleanupTick), new CleanupTick(), TimeSpan.FromSeconds(10));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _streams.CloseAll();
        Cancel(_ => true);
    }

    private void HandleFleetAtQuery(FleetAtQuery query)
    {
        if (query.TimeMs > NowMs)
        {
            Sender.Tell(CreateRejection(QueryRefusal.BadRange, "the requested time is in the future"), Self);
            return;
        }

        GetFleetSnapshotAsync(query, FleetFramePaginator.GetMaxPageBytes(Context.System.Settings.Config)).PipeTo(
            Sender, Self, failure: e => ReadFailure.ToRefusal("failed to read the fleet history", e));
    }

    /// <param name="maxPageBytes">
    /// The maximum total size of the node entries in a page. Applies only to clients that support paging.
    /// </param>
    private async Task<IMessage> GetFleetSnapshotAsync(FleetAtQuery query, int maxPageBytes)
    {
        var now = NowMs;
        if (await GetStatusAsync(_membership, query.TimeMs, query.TimeMs).ConfigureAwait(false) is not FleetStatus fleet)
        {
            return CreateRejection(QueryRefusal.Unspecified, "failed to read the availability history; see the seed log for details");
        }

        var nodesInScope = new ScopeMatcher(query.Scope).Filter(fleet.Nodes);
        var (nodes, nextCursor) = query.Parts
            ? FleetFramePaginator.Paginate(nodesInScope, query.After, maxPageBytes, HistoryBytesPerNode)
            : (nodesInScope, "");
        var availableNodes = nodes.Where(
            n => n.Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect);
        var snapshots = await _history.ReadAtAsync([.. availableNodes.Select(n => n.NodeId)], query.TimeMs).ConfigureAwait(false);
        foreach (var node in nodes)
        {
            if (snapshots.TryGetValue(node.NodeId, out var snapshot))
            {
                node.Summary = snapshot.Summary;
                node.CpuTrail = UnsafeByteOperations.UnsafeWrap(snapshot.CpuHistory);
            }
        }

        return new FleetAt
        {
            TimeMs = query.TimeMs,
            NowMs = now,
            More = nextCursor,
            Seed = new SeedInfo { Name = _seed.Name, Address = _seed.Address, Version = _seed.Version, StartedMs = _seed.StartedAtMs },
            Nodes = { nodes },
            Status = query is { IncludeStatus: true, After: "" }
                ? await GetPastStatusAsync(query, nodesInScope, maxPageBytes).ConfigureAwait(false)
                : null,
        };
    }

    /// <summary>Omits checks or alerts that are still loading, so that the nodes can be shown anyway.</summary>
    private async Task<StatusSummary> GetPastStatusAsync(FleetAtQuery query, IReadOnlyList<FleetNode> nodes, int maxPageBytes)
    {
        var alertsQuery = new AlertsQuery { FromMs = query.TimeMs + 1, ToMs = query.TimeMs + 1, Limit = int.MaxValue, Scope = query.Scope };
        var responses = await Task.WhenAll(
            _checks.Ask<object>(new CheckStatesQuery(query.TimeMs), RequestTimeout), _alerts.Ask<object>(alertsQuery, RequestTimeout))
            .ConfigureAwait(false);
        var input = StatusInput.FromHistory(
            query.TimeMs, nodes, (responses[0] as CheckStates)?.Checks ?? [], (responses[1] as AlertsResponse)?.Alerts);
        return StatusCalculator.Calculate(input.Restrict(query.Scope), FleetFramePaginator.GetMaxUrgencyBytes(maxPageBytes));
    }

    /// <param name="statusSource">The membership actor for nodes, or the checks actor for checks.</param>
    private static Task<object> GetStatusAsync(ICanTell statusSource, long timeMs, long? retiredSinceMs = null) =>
        statusSource.Ask<object>(new FleetStatusQuery(timeMs, retiredSinceMs), RequestTimeout);

    /// <summary>Starts a ranking or backtest. It replaces an earlier one of the same client, whose user has changed the view.</summary>
    private void StartScan<T>(T query, string owner, long fromMs, long toMs, Func<T, CancellationToken, Task<IMessage>> read)
    {
        if (ValidateRange(fromMs, toMs) is { } error)
        {
            Sender.Tell(CreateRejection(QueryRefusal.BadRange, error), Self);
            return;
        }

        // The embedded dashboard sets no owner.
        if (owner.Length == 0)
        {
            owner = Sender.Path.Address.ToString();
        }

        Cancel(running => running.Owner == owner && running.Type == typeof(T));
        var timedOut = CreateRejection(QueryRefusal.TooLarge, FormatTimeout(ScanTimeout));
        Start(owner, typeof(T), ScanTimeout, timedOut, async token => await read(query, token).ConfigureAwait(false));
    }

    private void StartPromQLQuery(PromQLRequest request)
    {
        var timeout = request.TimeoutMs > 0 && request.TimeoutMs < QueryRunner.Timeout.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(request.TimeoutMs)
            : QueryRunner.Timeout;
        var maxBytes = request.IsLocal && Sender.Path.Address.HasLocalScope ? int.MaxValue : _resultParts.MaxPartBytes;
        var timedOut = PromQLRequestExecutor.CreateError(PromQLResults.Timeout, FormatTimeout(timeout));
        Start(request.Owner, typeof(PromQLRequest), timeout, timedOut, token => _runner.RunAsync(request.Scope, Execute, token));

        object Execute(HistoryQuerier querier, QueryContext context) =>
            new PromQLRequestExecutor(request, querier, context).Execute() is var result && result.CalculateSize() > maxBytes
                ? result.ToByteArray()
                : result;
    }

    private static string FormatTimeout(TimeSpan timeout) =>
        $"the query timed out after {timeout.TotalSeconds:0.###}s; select fewer nodes or a shorter range";

    /// <param name="timeout">The time limit, which includes the wait for a free slot.</param>
    /// <param name="read">Returns the response, or a serialized result that must be sent in parts.</param>
    private void Start(string owner, Type type, TimeSpan timeout, IMessage timedOut, Func<CancellationToken, Task<object>> read)
    {
        var running = new RunningQuery(owner, type, new CancellationTokenSource(timeout, _clock), Sender);
        _runningQueries.Add(running);
        _limiter.RunAsync(read, running.Cancellation.Token).PipeTo(
            Self,
            Self,
            response => new QueryCompleted(running, response),
            e => new QueryCompleted(running, e switch
            {
                QueryRefusedException refused => refused.Refusal,
                _ when running.Cancellation.IsCancellationRequested => timedOut,
                AskTimeoutException => CreateRejection(QueryRefusal.Unavailable, "the seed is busy; try again later"),
                _ => ReadFailure.ToRefusal("query failed", e),
            }));
    }

    private void Cancel(Func<RunningQuery, bool> predicate)
    {
        foreach (var running in _runningQueries.Where(predicate).ToList())
        {
            _runningQueries.Remove(running);
            running.Cancellation.Cancel();
        }
    }

    private string? ValidateRange(long fromMs, long toMs) =>
        fromMs >= toMs ? "invalid time range: the end must be after the start"
        : fromMs > NowMs ? "invalid time range: the start is in the future"
        : null;

    private async Task<IMessage> GetTopNodesAsync(TopQuery query, CancellationToken cancellationToken) =>
        await GetStatusAsync(_membership, NowMs, query.FromMs).ConfigureAwait(false) is FleetStatus fleet
            ? await _topNodes.ReadAsync(query, new ScopeMatcher(query.Scope).Filter(fleet.Nodes), cancellationToken).ConfigureAwait(false)
            : CreateRejection(QueryRefusal.Unspecified, "failed to read the node list; see the seed log for details");

    private async Task<IMessage> ReplayAsync(ReplayQuery query, CancellationToken cancellationToken)
    {
        var rule = RuleBacktester.ParseRule(query);
        var statusSource = rule.Condition is StateCondition { AppliesToChecks: true } ? _checks : _membership;
        if (await GetStatusAsync(statusSource, NowMs).ConfigureAwait(false) is not FleetStatus fleet)
        {
            return CreateRejection(QueryRefusal.Unspecified, "failed to read the availability history; see the seed log for details");
        }

        if (rule.Condition is QueryCondition)
        {
            return await QueryBacktester.ReplayAsync(
                _history, rule, query, fleet, (fromMs, toMs) => _retiredNodes?.List(fromMs, toMs) ?? [], cancellationToken)
                .ConfigureAwait(false);
        }

        if (rule.Condition is not StateCondition)
        {
            return await new RuleBacktester(_history).ReplaySamplesAsync(rule, query, fleet.Nodes, cancellationToken)
                .ConfigureAwait(false);
        }

        var eventsQuery = new EventsQuery { FromMs = query.FromMs, ToMs = query.ToMs, Limit = int.MaxValue };
        return await GetStatusAsync(statusSource, query.FromMs).ConfigureAwait(false) is FleetStatus initialFleet
            && await statusSource.Ask<object>(eventsQuery, RequestTimeout, cancellationToken).ConfigureAwait(false) is EventsResponse events
            ? RuleBacktester.ReplayStates(rule, query, fleet.Nodes, initialFleet.Nodes, events)
            : CreateRejection(QueryRefusal.Unspecified, "failed to read the availability history; see the seed log for details");
    }

    private void HandleQueryCompleted(QueryCompleted completed)
    {
        var response = !_runningQueries.Remove(completed.Query)
            ? CreateRejection(QueryRefusal.Unspecified, "query canceled by a newer request")
            : completed.Response is byte[] result ? _resultParts.Add(result, MonotonicMs) : completed.Response;
        completed.Query.Cancellation.Dispose();
        completed.Query.ReplyTo.Tell(response, Self);
    }

    private void OpenStream(HistoryOpen open)
    {
        var query = open.Query ?? new HistoryQuery();
        if (_streams.Open(Sender.Path.Address, _history.ReadAsync(query), MonotonicMs) is { } stream)
        {
            ReadNextPart(stream, stream.Id);
        }
        else
        {
            Sender.Tell(
                CreateRejection(
                    QueryRefusal.TooLarge,
                    $"too many concurrent history streams (max {HistoryStreamRegistry.MaxStreams}); try again later"),
                Self);
        }
    }

    private void ReadNextPart(HistoryStream? stream, ulong id)
    {
        if (stream is null)
        {
            Sender.Tell(
                CreateRejection(QueryRefusal.BadRange, $"stream {id} not found; it has ended or expired after one minute of inactivity"),
                Self);
            return;
        }

        if (stream.IsReading)
        {
            return;
        }

        stream.IsReading = true;
        stream.LastRequestMonotonicMs = MonotonicMs;
        var replyTo = Sender;
        stream.ReadNextAsync().PipeTo(
            Self,
            Self,
            part => new PartReadCompleted(stream, replyTo, part),
            e => new PartReadCompleted(
                stream, replyTo, ReadFailure.ToRefusal("failed to read the history", e)));
    }

    private void HandlePartReadCompleted(PartReadCompleted result)
    {
        var stream = result.Stream;
        stream.IsReading = false;
        result.ReplyTo.Tell(result.Part, Self);
        if (stream.IsClosed)
        {
            // The stream was closed while this part was being read.
            stream.Close();
        }
        else if (result.Part is not HistoryPart { Last: false })
        {
            _streams.Close(stream);
        }
    }

    private static QueryRefused CreateRejection(QueryRefusal reason, string text) => new() { Reason = reason, Text = text };

    private sealed record RunningQuery(string Owner, Type Type, CancellationTokenSource Cancellation, IActorRef ReplyTo);

    private sealed record QueryCompleted(RunningQuery Query, object Response);

    private sealed record PartReadCompleted(HistoryStream Stream, IActorRef ReplyTo, object Part);

    private sealed record CleanupTick;
}
