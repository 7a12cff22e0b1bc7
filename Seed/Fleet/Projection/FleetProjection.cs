using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>Maintains the read model for node lists and serves its changes through long polling.</summary>
internal sealed class FleetProjection : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The delay used to batch the CPU history reads of multiple nodes, whose journals are recovered sequentially at startup.
    /// </summary>
    private static readonly TimeSpan CpuHistoryBatchDelay = TimeSpan.FromMilliseconds(200);

    private readonly ICanTell _publishers;
    private readonly TimeProvider _clock;
    private readonly FleetTable _table = new();
    private readonly SeedProblemRegistry _problems;
    private readonly DroppedSampleCounter _droppedSamples = new();
    private readonly FleetForecasts _forecasts = new();
    private readonly INodeHistory? _history;
    private readonly CpuHistoryReader? _cpuHistoryReader;
    private readonly List<string> _nodesPendingCpuHistory = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<IActorRef, FleetPull> _pendingPulls = [];
    private readonly Func<IEnumerable<ClusterMember>>? _getMembers;
    private readonly int _maxPageBytes;
    private readonly StatusCache _status;
    private HistorySizeReport _historySize = new(0, 0);
    private SeedIdentity _seed;
    private LongPollSubscribers<FleetFrame> _subscribers;
    private int _viewerCount;

    /// <param name="publishers">The actors that publish their state again after this actor has restarted.</param>
    /// <param name="history">
    /// The source of forecasts and of the last minute of CPU usage at startup, or null to use only live samples.
    /// </param>
    public FleetProjection(SeedIdentity seed, ICanTell publishers, TimeProvider clock, INodeHistory? history, SeedProblemRegistry problems)
        : this(seed, publishers, clock, history, problems, getMembers: null)
    {
    }

    /// <param name="getMembers">Lists the cluster members of all seeds, or null if all members are connected to this seed.</param>
    public FleetProjection(
        SeedIdentity seed,
        ICanTell publishers,
        TimeProvider clock,
        INodeHistory? history,
        SeedProblemRegistry problems,
        Func<IEnumerable<ClusterMember>>? getMembers)
    {
        _problems = problems;
        _getMembers = getMembers;
        _history = history;
        _cpuHistoryReader = history is null ? null : new CpuHistoryReader(history);
        _seed = seed;
        _publishers = publishers;
        _clock = clock;
        _subscribers = new LongPollSubscribers<FleetFrame>(seed.Incarnation, CreateFrame, this, AdaptFrame);
        _maxPageBytes = FleetFramePaginator.GetMaxPageBytes(Context.System.Settings.Config);
        _status = new StatusCache(_table, seed.Version, FleetFramePaginator.GetMaxUrgencyBytes(_maxPageBytes));
        Receive<NodeSampleReceived>(sampled =>
        {
            _table.Apply(sampled, _forecasts.Add(sampled));
            _droppedSamples.Record(sampled.NodeId, sampled.DroppedSamples, NowMs);
            ScheduleFlush();
            StartForecastRead();
        });
        Receive<ForecastsLoaded>(read =>
        {
            _forecasts.Complete(read.NodeId, read.Trends);
            if (read.Error is not null)
            {
                _log.Debug("Failed to read the file system forecasts of {Node}: {Error}", read.NodeId, read.Error);
            }
        });
        Receive<NodeStatusChanged>(s =>
        {
            _table.Apply(s);
            ScheduleFlush();
        });
        Receive<NodeHistoryRecovered>(readable =>
        {
            _nodesPendingCpuHistory.Add(readable.NodeId);
            if (_cpuHistoryReader is not null && !Timers.IsTimerActive(nameof(LoadCpuHistory)))
            {
                Timers.StartSingleTimer(nameof(LoadCpuHistory), default(LoadCpuHistory), CpuHistoryBatchDelay);
            }
        });
        Receive<LoadCpuHistory>(_ => StartCpuHistoryRead());
        Receive<CpuHistoryLoaded>(read =>
        {
            foreach (var (nodeId, trail) in read.HistoryByNode)
            {
                _table.Apply(nodeId, trail);
            }

            ScheduleFlush();
        });
        Receive<Status.Failure>(failure => _log.Warning(
            "Failed to load recent CPU history at startup: {Error}", failure.Cause.Message));
        Receive<NodeRemoved>(r =>
        {
            _table.Apply(r);
            _forecasts.Remove(r.NodeId);
            _droppedSamples.RemoveNode(r.NodeId);
            ScheduleFlush();
        });
        Receive<OpenAlerts>(alerts => _status.Alerts = alerts);
        Receive<CheckStates>(checks => _status.Checks = checks);
        Receive<FleetPull>(pull => Sender.Tell(WithStatus(CreateScopedFrame(pull), pull)), pull => pull.Scope is not null);
        Receive<FleetPull>(HandlePull);
        Receive<ApplicationSeriesQuery>(HandleApplicationSeriesQuery);
        Receive<KubernetesReadersQuery>(_ => Sender.Tell(_table.GetKubernetesReaders()));
        Receive<ScopeMatchQuery>(query => Sender.Tell(_table.Match(query)));
        Receive<FleetNodeQuery>(q => Sender.Tell((object?)_table.Find(q.NameOrId) ?? MembershipQueries.CreateUnknownNodeError(q.NameOrId)));
        Receive<NodeRequest>(request => request.Forward(_table.FindId(request.NameOrId), Sender));
        Receive<GetConnectedPeers>(_ => Sender.Tell(new ConnectedPeers(_table.ConnectedNames, [])));
        Receive<GetConnectedNodeCount>(_ => Sender.Tell(_table.ConnectedNames.Count));
        Receive<ViewerCountChanged>(v => _viewerCount = v.Count);
        Receive<HistorySizeReport>(report => _historySize = report);
        Receive<FlushTick>(_ => _subscribers.RespondToAll());
        Receive<LongPollExpired>(expired => _subscribers.Respond(expired.Subscriber));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _publishers.Tell(new RepublishState(), Self);

        // Versions start over, so clients must not compare them with those of the previous instance.
        _seed = _seed with { Incarnation = unchecked(_seed.Incarnation + (ulong)_clock.GetTimestamp()) };
        _subscribers = new LongPollSubscribers<FleetFrame>(_seed.Incarnation, CreateFrame, this, AdaptFrame);
    }

    // Clients poll the next instance at once instead of waiting for a timeout.
    protected override void PostStop() => _subscribers.RespondToAll();

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private void HandlePull(FleetPull pull)
    {
        var after = pull.SeedIncarnation == _seed.Incarnation ? pull.After : "";
        if (pull.Members || after.Length > 0)
        {
            var frame = CreateFrame(_subscribers.NormalizeVersion(pull.SeedIncarnation, pull.KnownVersion));
            if (pull.Members)
            {
                frame.Members.Add(_getMembers?.Invoke() ?? ClusterMemberMapper.From(AgentClusterManager.Get(Context.System)));
            }

            var page = pull.Parts ? FleetFramePaginator.GetPage(frame, after, _maxPageBytes) : frame;
            Sender.Tell(after.Length == 0 ? WithStatus(page, pull) : page);
        }
        else
        {
            _pendingPulls[Sender] = pull;

            // A large fleet changes constantly, so batch the changes to limit the viewer's frame rate.
            var knownVersion = _subscribers.NormalizeVersion(pull.SeedIncarnation, pull.KnownVersion);
            var shouldBatch = pull.Viewport is not null && FleetViewportFilter.IsLarge(_table) && knownVersion > 0
                && knownVersion < _table.Version;
            _subscribers.HandlePoll(
                Sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, shouldBatch ? knownVersion : _table.Version);
            if (shouldBatch)
            {
                ScheduleFlush();
            }
        }
    }

    // Build the page on the thread pool so that it does not delay live updates.
    private void HandleApplicationSeriesQuery(ApplicationSeriesQuery query)
    {
        var samples = _table.GetApplicationSamples();
        Task.Run(() => ApplicationSeriesPaginator.GetPage(samples, query, _maxPageBytes)).PipeTo(Sender, Self);
    }

    private FleetFrame AdaptFrame(IActorRef viewer, FleetFrame frame) =>
        !_pendingPulls.Remove(viewer, out var pull) ? frame
        : !pull.Parts ? WithStatus(frame, pull)
        : WithStatus(
            FleetFramePaginator.GetPage(FleetViewportFilter.Filter(frame, pull.Viewport, _table), afterNodeId: "", _maxPageBytes), pull);

    /// <summary>Adds the status to a copy of the frame, which other viewers may share, unless the viewer already has it.</summary>
    private FleetFrame WithStatus(FleetFrame frame, FleetPull pull)
    {
        _status.IsMonitoringInterrupted = _seed.IsMonitoringInterrupted();
        var status = pull.IncludeStatus ? _status.Get(pull.Scope, NowMs) : null;
        if (status is null || (!frame.Full && status.Version == pull.StatusVersion))
        {
            return frame;
        }

        var copy = FleetFramePaginator.CopyWithoutStatus(frame);
        copy.Status = status;
        return copy;
    }

    private void StartCpuHistoryRead()
    {
        string[] nodes = [.. _nodesPendingCpuHistory];
        _nodesPendingCpuHistory.Clear();
        _cpuHistoryReader!.ReadAsync(nodes, NowMs).PipeTo(Self, Self, trails => new CpuHistoryLoaded(trails), e => new Status.Failure(e));
    }

    private void StartForecastRead()
    {
        if (_history is null || _forecasts.TryStartRead((long)_clock.GetElapsedTime(0).TotalMilliseconds) is not { } request)
        {
            return;
        }

        FilesystemForecaster.ReadAsync(_history, request.NodeId, request.Mountpoints, request.LastSampleMs).PipeTo(
            Self, Self, trends => new ForecastsLoaded(request.NodeId, trends), e => new ForecastsLoaded(request.NodeId, null, e.Message));
    }

    private void ScheduleFlush()
    {
        if (_subscribers.HasSubscribers && !Timers.IsTimerActive(FlushTick.Instance))
        {
            Timers.StartSingleTimer(FlushTick.Instance, FlushTick.Instance, FleetViewportFilter.GetBatchDelay(_table));
        }
    }

    private FleetFrame CreateFrame(long knownVersion)
    {
        var frame = _table.CreateFrame(knownVersion);
        frame.SeedIncarnation = _seed.Incarnation;
        frame.TimeMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        frame.Seed = _seed.ToInfo(_viewerCount);
        frame.Seed.AgentsConnected = _table.ConnectedCount;
        frame.Seed.Containers = _table.ContainerCount;
        frame.Seed.Applications = _table.ApplicationCount;
        frame.Seed.KubernetesUnused = !_table.HasKubernetesReader;
        frame.Seed.FramesShed = _droppedSamples.GetLastMinuteCount(NowMs);
        frame.Seed.Warning = _problems.GetWarning();
        frame.Seed.WebUrl = _seed.GetWebUrl();
        frame.Seed.WebFingerprint = _seed.GetWebFingerprint();
        frame.Seed.HistoryBytes = _historySize.Bytes;
        frame.Seed.HistoryExpectedBytes = _historySize.ExpectedBytes;
        return frame;
    }

    private FleetFrame CreateScopedFrame(FleetPull pull)
    {
        // A delta is valid only for the same set of nodes. Derive the incarnation from the set to force a full frame when a node enters or
        // leaves the scope. This avoids per-viewer state.
        var nodeIds = pull.Scope.Nodes.Keys;
        var incarnation = nodeIds.Aggregate(
            _seed.Incarnation, (sum, id) => unchecked(sum + (uint)id.GetHashCode(StringComparison.Ordinal)));
        var frame = _table.CreateScopedFrame(pull.SeedIncarnation == incarnation ? pull.KnownVersion : 0, nodeIds);
        frame.SeedIncarnation = incarnation;
        frame.TimeMs = NowMs;
        frame.Seed.MergeFrom(_seed.ToInfo(dashboardCount: 0));
        return frame;
    }

    private sealed class FlushTick
    {
        public static readonly FlushTick Instance = new();
    }

    private readonly record struct LoadCpuHistory;

    private sealed record ForecastsLoaded(string NodeId, IReadOnlyList<FilesystemTrend>? Trends, string? Error = null);

    private sealed record CpuHistoryLoaded(IReadOnlyDictionary<string, CpuTrail> HistoryByNode);
}
