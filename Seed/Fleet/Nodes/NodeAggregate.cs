using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// The actor for a single node. Dispatches messages to <see cref="AgentProtocolHandler"/> and <see cref="NodeStore"/> and handles queries
/// about the node. The journal is a child actor, so live samples continue to flow during journal recovery or failure. History queries run
/// on other threads so that they never delay samples.
/// </summary>
internal sealed class NodeAggregate : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    private readonly string _nodeId;
    private readonly NodeAggregateDependencies _dependencies;
    private readonly HistoryReader _historyReader;
    private readonly NodeStore _store;
    private readonly StorageWatchdog _watchdog;
    private readonly EarlyCompactionTrigger _earlyCompaction;
    private readonly PendingAgentRequests _pendingRequests = new();
    private readonly AgentProtocolHandler _protocolHandler;
    private readonly NodeEventReceiver? _eventReceiver;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private DeviceSampler? _deviceSampler;

    /// <param name="schemas">The pool that deduplicates schemas across nodes.</param>
    public NodeAggregate(
        string nodeId, NodeRegistrySettings settings, NodeAggregateDependencies dependencies, HistoryReader history, SchemaPool schemas)
    {
        _nodeId = nodeId;
        _dependencies = dependencies;
        _historyReader = history;
        _watchdog = new StorageWatchdog(dependencies.Clock);
        _store = new NodeStore(nodeId, settings, dependencies, schemas, Context, this) { Name = nodeId };
        _earlyCompaction = new EarlyCompactionTrigger(nodeId, _store, settings, Context.System.EventStream, this);
        _protocolHandler = new AgentProtocolHandler(nodeId, settings, dependencies, _store, Context, this);
        _eventReceiver = settings.Events is { } events ? new NodeEventReceiver(nodeId, events, Self, dependencies.Clock, _log) : null;
        RegisterProtocolHandlers();
        RegisterStorageHandlers();
        RegisterQueryHandlers();
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    public IStash Stash { get; set; } = null!;

    private long NowMs => _dependencies.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(e =>
    {
        _log.Error(e, "Journal failed for node {Node}: {Error}", _store.Name, e.Message);
        _store.Journal.OnFailed(new BlockJournalFailed(IsWriteFailure: false, DatabaseErrors.Describe(e)));
        return Directive.Stop;
    });

    /// <inheritdoc/>
    protected override void PreStart() => _store.Journal.Open();

    /// <summary>Returns the node's share of the memory budgets.</summary>
    protected override void PostStop()
    {
        _protocolHandler.SampleBuffer.Tail.Clear();
        _store.PendingTail.Clear();
    }

    private void HandleLiveSample(LiveSample sample)
    {
        _protocolHandler.HandleLiveSample(sample);
        if (_store.Journal.IsOpen && sample.Incarnation == _protocolHandler.Hello?.Incarnation)
        {
            _eventReceiver?.OnSample(sample.EventSequence);
        }

        // A failed or full store has already reported a more specific reason.
        if (_watchdog.OnSample() && _store.Journal.State != NodeStoreState.Failed && !_store.IsFull)
        {
            Context.Parent.Tell(new NodeStorageFailed(_nodeId, IsWriteFailure: true, StorageWatchdog.Reason), Self);
        }
    }

    private void RegisterProtocolHandlers()
    {
        Receive<AgentAdmitted>(_protocolHandler.Admit);
        Receive<AgentProtocolHandler.HandshakeTimerElapsed>(_ => _protocolHandler.SendHelloAccepted());
        Receive<SchemaAnnounced>(_store.AddSchema);
        Receive<LiveSample>(HandleLiveSample);
        Receive<AgentProtocolHandler.DelayedSampleDue>(_ => _protocolHandler.PublishDelayedSample());
        Receive<BlockOffered>(_protocolHandler.HandleBlock);
        Receive<BlocksAbandoned>(_protocolHandler.HandleAbandonedBlocks);
        Receive<AgentRequest>(request => _pendingRequests.Send(request, _protocolHandler.Agent, _protocolHandler.Hello, Sender, Self));
        Receive<ProcessesResponse>(response => _pendingRequests.Complete(response.RequestId, response.List ?? new ProcessList(), Self));
        Receive<HostEventsResponse>(response => _pendingRequests.Complete(response.RequestId, response.Result ?? new HostEvents(), Self));
        Receive<WorkloadsResponse>(response => _pendingRequests.Complete(response.RequestId, response.List ?? new WorkloadList(), Self));
        Receive<JobRunResponse>(response => _pendingRequests.Complete(
            response.RequestId,
            response.Problem.Length == 0 ? new CommandSucceeded { Text = "accepted" } : new QueryRefused { Text = response.Problem },
            Self));
        Receive<AgentActionResponse>(response => _pendingRequests.Complete(
            response.RequestId,
            response.Allowed ?? response.Output ?? response.Logs ?? response.DiskUsage
                ?? (IMessage)new QueryRefused { Text = response.Refused },
            Self));
        Receive<CheckResults>(_protocolHandler.ForwardCheckResults);
        Receive<DeviceValues>(values =>
            (_deviceSampler ??= new DeviceSampler(_nodeId, _store, _protocolHandler, _dependencies.Clock, Timers, _log)).Update(values));
        Receive<DeviceSampler.SampleDue>(_ => _deviceSampler?.TakeSample());
        Receive<AgentTerminated>(_ => _deviceSampler!.Stop(), _ => _deviceSampler is not null);
        Receive<AgentTerminated>(gone => _protocolHandler.OnAgentTerminated(gone.Incarnation));
        Receive<AgentDisconnected>(cutOff => _protocolHandler.SealTail(cutOff.Incarnation));
    }

    private void RegisterStorageHandlers()
    {
        Receive<SetNodeName>(message => _store.Name = message.Name);
        Receive<NodeRecovered>(
            recovered =>
            {
                _store.OnRecovered(recovered);
                _protocolHandler.MarkBlocksStored(recovered.ReplayedBlocks);
                _earlyCompaction.RequestIfDue();
                OnJournalChanged();
            },
            _ => _store.Journal.IsCurrent(Sender));
        Receive<EventWritten>(
            written =>
            {
                _store.OnEventWritten(written);
                _protocolHandler.OnEventWritten(written.Event);
                if (written.Event is SchemaStored)
                {
                    _earlyCompaction.RequestIfDue();
                }

                if (written.Event is BlockStored && _watchdog.OnBlockStored())
                {
                    Context.Parent.Tell(new NodeStorageReady(_nodeId, HasWritten: true), Self);
                }
            },
            _ => _store.Journal.IsCurrent(Sender));
        Receive<BlockJournalFailed>(_store.Journal.OnFailed, _ => _store.Journal.IsCurrent(Sender));
        Receive<Terminated>(
            _ =>
            {
                _store.OnJournalTerminated();
                if (_store.Journal.State == NodeStoreState.Removed)
                {
                    Context.Stop(Self);
                }
                else
                {
                    OnJournalChanged();
                }
            },
            terminated => _store.Journal.IsCurrent(terminated.ActorRef));
        Receive<NodeJournalWriter.ReopenTimerElapsed>(_ => _store.Journal.Open());
        Receive<JournalWritabilityChanged>(writable => _store.Journal.SetStorageWritable(writable.IsWritable));
        Receive<NodeHistoryFailed>(failed => Context.Parent.Tell(failed, Self));
        Receive<StopNode>(_ => Context.Stop(Self));
        Receive<NodeRemoved>(_ => _store.Journal.Remove());
        Receive<PrepareCompaction>(request => _store.PrepareCompaction(request.BoundaryMs));
        Receive<GetCompactionLimit>(request => _store.RequestCompaction(request.BoundaryMs, Sender));
        Receive<CompactionCompleted>(compacted =>
        {
            _store.OnCompacted(compacted);
            _earlyCompaction.OnCompacted(compacted);
        });
        Receive<EarlyCompactionTrigger.RetryDue>(_ => _earlyCompaction.RequestIfDue());
        Receive<SaveSnapshotSuccess>(_store.OnSnapshotSaved);
        Receive<SaveSnapshotFailure>(_store.OnSnapshotFailed);
    }

    /// <summary>
    /// Called after the journal opens or stops. Sends the updated block window to the agent and resumes stashed history queries.
    /// </summary>
    private void OnJournalChanged()
    {
        _protocolHandler.SendHelloAccepted();
        Stash.UnstashAll();
    }
    private void RegisterQueryHandlers()
    {
        Receive<AggregateQuery>(_ =>
        {
            var detail = new NodeDetail
            {
                SeedShedSamples = _protocolHandler.DroppedCount,
                TimeMs = NowMs,
                BlocksStored = _store.Index.BlockCount,
                BytesStored = _store.Index.TotalBytes,
                CollectorErrors = { _deviceSampler?.Errors ?? _protocolHandler.CollectorErrors },
                CollectorWarnings = { _deviceSampler?.Warnings ?? [] },
                Coverage = _deviceSampler?.Coverage ?? "",
            };
            _protocolHandler.SampleBuffer.PopulateDetail(detail);
            Sender.Tell(detail, Self);
        });
        Receive<HistoryQuery>(query => RunWhenHistoryLoaded(() => HandleHistoryQuery(query)));
        Receive<GetHistoryContext>(
            request => RunWhenHistoryLoaded(() => Sender.Tell(CreateHistoryContext(request.FromMs, request.ToMs), Self)));
    }

    /// <summary>Runs the action after the initial journal recovery has completed.</summary>
    private void RunWhenHistoryLoaded(Action action)
    {
        if (_store.HasRecovered)
        {
            action();
        }
        else if (_store.Journal.State == NodeStoreState.Recovering)
        {
            Stash.Stash();
        }
        else
        {
            Sender.Tell(
                new QueryRefused
                {
                    Reason = QueryRefusal.Unavailable,
                    Text = $"cannot read the journal for node {_store.Name}; try again later or see the seed log for details",
                },
                Self);
        }
    }

    private void HandleHistoryQuery(HistoryQuery query)
    {
        var name = _store.Name;
        _historyReader.QueryAsync(query, CreateHistoryContext(query.FromMs, query.ToMs), Context.Parent)
            .PipeTo(Sender, Self, null, e => ReadFailure.ToRefusal($"cannot read history for {name}", e));
    }

    /// <summary>Captures the node state that is required to read the specified time range.</summary>
    private HistoryContext CreateHistoryContext(long fromMs, long toMs)
    {
        var index = _store.Index;
        var live = _protocolHandler.SampleBuffer;
        var tail = live.Tail.ToArray();
        var lookbackStartMs = fromMs < long.MinValue + CounterRate.MaxGapMs ? fromMs : fromMs - CounterRate.MaxGapMs;
        return new HistoryContext(
            _nodeId, _store.Name, _store.Schemas.Log, live.Schema, index.Find(lookbackStartMs, toMs, _store.LastSequenceNr), tail)
        {
            OldestTimestampMs = Math.Min(index.FirstTimestampMs, tail.Length == 0 ? long.MaxValue : tail.Min(e => e.TimeMs)),
            NewestTimestampMs = Math.Max(index.LastTimestampMs, tail.Length == 0 ? long.MinValue : tail.Max(e => e.TimeMs)),
            NowMs = NowMs,
            Gap = FindHistoryGap(),
        };
    }

    private HistoryGap? FindHistoryGap()
    {
        var gap = _protocolHandler.SampleBuffer.Tail.Gap;

        // Sealing removes an agent's samples from the tail, which matters only if the journal does not commit them promptly.
        if (!_store.Journal.IsOpen && _deviceSampler is null)
        {
            foreach (var block in _store.PendingTail.Blocks)
            {
                gap = new HistoryGap(block.Offered.FirstMs, block.Offered.LastMs).Union(gap);
            }
        }

        return gap;
    }
}
