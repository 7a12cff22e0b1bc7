using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Accepts agent handshakes, supervises one aggregate per node, and routes requests to the aggregates.</summary>
internal sealed class NodeRegistry : ReceiveActor, IWithTimers
{
    /// <summary>A successful read does not show that the failure is over, because it may have covered another range.</summary>
    private static readonly TimeSpan ReadFailureLifetime = TimeSpan.FromMinutes(15);

    private static readonly ExponentialBackoff RestartBackoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));

    private readonly NodeRegistrySettings _settings;
    private readonly NodeRegistryDependencies _dependencies;
    private readonly NodeAggregateDependencies _aggregateDependencies;
    private readonly HistoryReader _historyReader;
    private readonly SchemaPool _schemaPool = new();
    private readonly Dictionary<string, NodeRegistryEntry> _nodes = new(StringComparer.Ordinal);
    private readonly StorageFailureTracker _storageFailures;
    private readonly AgentConfigDistributor _agentConfig;
    private readonly PendingHandshakes _handshakes;
    private readonly ScrapeTargetDistributor _scrapeTargets;
    private readonly JoinRateLimiter _joinLimiter = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private JournalWritabilityChanged _storageStatus = new(true);

    public NodeRegistry(NodeRegistrySettings settings, NodeRegistryDependencies dependencies)
    {
        _settings = settings;
        _dependencies = dependencies;
        _aggregateDependencies = new NodeAggregateDependencies(
            dependencies.Fleet,
            [dependencies.Fleet, dependencies.Membership, dependencies.Alerts],
            dependencies.Checks,
            dependencies.Clock);
        _handshakes = new PendingHandshakes(dependencies.Clock);
        _storageFailures = new StorageFailureTracker(dependencies.Problems, _log);
        _agentConfig = new AgentConfigDistributor(_nodes, Self);
        _scrapeTargets = new ScrapeTargetDistributor(Self, nodeId => _nodes.GetValueOrDefault(nodeId)?.Admission);
        var log = _log;
        _historyReader = new HistoryReader(dependencies.Journal, text => log.Warning("{Text}", text));
        RegisterHandshakeHandlers();
        RegisterRequestHandlers();
        RegisterLifecycleHandlers();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<AgentAdmitted> Agents => _nodes.Values.Select(node => node.Admission).OfType<AgentAdmitted>();

    protected override void PreStart()
    {
        if (_settings.GetScrapeTargets is not null)
        {
            Refresh();
            Timers.StartPeriodicTimer(nameof(RefreshTick), new RefreshTick(), TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Stops a failed aggregate, so that <see cref="StartAggregate"/> replaces it and resends the node's state.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        Self.Tell(new NodeStorageFailed(Sender.Path.Name, IsWriteFailure: true, DatabaseErrors.Describe(error)));
        return Directive.Stop;
    });

    private void RegisterHandshakeHandlers()
    {
        Receive<NodeHello>(hello =>
        {
            if (!_handshakes.TryBegin(Sender, hello.Incarnation))
            {
                return;
            }

            if (HandshakeValidator.Validate(hello) is { } error)
            {
                _log.Warning("Rejected handshake from {Sender}: {Error}", Sender.Path, error);
                _handshakes.Complete(Sender);
                Sender.Tell(new HelloRefused { Reason = HelloRefusal.Invalid, Text = error }, Self);
                return;
            }

            _dependencies.Membership.Tell(new AdmitAgent(hello, Sender), Self);
        });
        Receive<ReadinessQuery>(q => _dependencies.Membership.Tell(q, Sender));
        Receive<AgentAdmitted>(admission =>
        {
            var node = GetOrAddNode(admission.Hello);
            node.Admission = admission with { JoinDelay = GetJoinDelay(node, admission.Agent) };
            node.Aggregate?.Tell(node.Admission, Self);
            _agentConfig.SendAll(admission.Hello.NodeId, node);
            _scrapeTargets.SendTo(admission);
        });
        Receive<RefreshTick>(_ => Refresh());
        Receive<ScrapeTargetDistributor.SendNextBatch>(_ => _scrapeTargets.SendBatch());
        Receive<KnownSeeds>(_agentConfig.Apply);
        Receive<ProcessWatchListChanged>(_agentConfig.Apply);
        Receive<AssignedIdentityChanged>(HandleIdentityChanged);
        Receive<CheckAssignmentsChanged>(_agentConfig.Apply);
        Receive<BackfillStored>(backfill => _dependencies.Membership.Tell(backfill, Self));
        Receive<AgentHandshakeCompleted>(completed => _handshakes.Complete(completed.Agent));
        Receive<AgentRejected>(refused =>
        {
            _handshakes.Complete(refused.Agent);
            refused.Agent.Tell(refused.Refusal, Self);
        });
        Receive<EnsureNodesStarted>(message =>
        {
            foreach (var hello in message.Nodes.Where(h => HandshakeValidator.IsValidNodeId(h.NodeId)))
            {
                GetOrAddNode(hello);
            }
        });
    }

    private void HandleIdentityChanged(AssignedIdentityChanged change)
    {
        if (!_nodes.TryGetValue(change.NodeId, out var node))
        {
            return;
        }

        SetName(node, change.Name);
        if (node.Admission is { } admission)
        {
            var hello = new NodeHello(admission.Hello) { Name = change.Name };
            node.Admission = admission with { Hello = hello, AssignedLabels = change.Labels };
            _scrapeTargets.SendTo(node.Admission);
            _agentConfig.SendProcessWatches(node);
        }
    }

    /// <summary>An agent joins once per address, so a repeated handshake does not take another slot.</summary>
    private TimeSpan GetJoinDelay(NodeRegistryEntry node, IActorRef agent) =>
        node.Admission is { } previous && previous.Agent.Path.Address.Equals(agent.Path.Address)
            ? previous.JoinDelay
            : _joinLimiter.GetNextDelay(_dependencies.Clock.GetElapsedTime(0));

    private void RegisterRequestHandlers()
    {
        if (_dependencies.RetiredNodes is { } store)
        {
            var retired = new RetiredNodeHistory(store, _historyReader, _schemaPool, _dependencies.Clock);
            Receive<HistoryQuery>(q => retired.Query(q, Sender, Self), q => !_nodes.ContainsKey(q.Node));
            Receive<GetHistoryContext>(q => retired.GetContext(q.NodeId, Sender), q => !_nodes.ContainsKey(q.NodeId));
        }

        Receive<GetScrapePlan>(_ =>
        {
            RefreshScrapeTargets();
            Sender.Tell(new ScrapePlan(_scrapeTargets.Targets, [.. Agents]), Self);
        });
        Receive<AggregateQuery>(q => Forward(q.NodeId, q));
        Receive<HistoryQuery>(q => Forward(q.Node, q));
        Receive<AgentRequest>(q => Forward(q.NodeId, q));
        Receive<GetHistoryContext>(request => Forward(request.NodeId, request));
        Receive<GetNodeIds>(_ => Sender.Tell(
            new NodeIdsResponse([.. _nodes.Where(n => n.Value.Aggregate is not null).Select(n => n.Key)]), Self));
        Receive<GetCompactionLimit>(q => Sender.Tell(new NodeMoved(q.NodeId), Self), q => FindAggregate(q.NodeId) is null);
        Receive<GetCompactionLimit>(request => FindAggregate(request.NodeId)?.Forward(request));
        Receive<PrepareCompaction>(request => FindAggregate(request.NodeId)?.Forward(request));
        Receive<CompactionCompleted>(c => FindAggregate(c.NodeId)?.Forward(c));
        Receive<AgentTerminated>(gone =>
        {
            if (_nodes.TryGetValue(gone.NodeId, out var node))
            {
                if (node.Admission?.Hello.Incarnation == gone.Incarnation)
                {
                    node.Admission = null;
                }

                node.DeviceValues = null;
                node.Aggregate?.Tell(gone, Self);
            }
        });
        Receive<DeviceValuesReceived>(received =>
        {
            if (_nodes.TryGetValue(received.NodeId, out var node))
            {
                node.DeviceValues = received.Values;
                node.Aggregate?.Tell(received.Values, Self);
            }
        });
        Receive<AgentDisconnected>(cutOff =>
        {
            if (_nodes.TryGetValue(cutOff.NodeId, out var node))
            {
                node.Aggregate?.Tell(cutOff, Self);
            }
        });
        Receive<StopNode>(stop => TryRemoveNode(stop.NodeId, stop));
        Receive<NodeRemoved>(removed =>
        {
            if (TryRemoveNode(removed.NodeId, removed))
            {
                _dependencies.Archive?.Tell(removed, Self);
            }
        });
    }

    private bool TryRemoveNode(string nodeId, object stopMessage)
    {
        if (!_nodes.Remove(nodeId, out var node))
        {
            return false;
        }

        node.Aggregate?.Tell(stopMessage, Self);
        _storageFailures.Remove(node);
        return true;
    }

    private void RegisterLifecycleHandlers()
    {
        Receive<NodeStorageReady>(ready =>
        {
            if (_nodes.TryGetValue(ready.NodeId, out var node))
            {
                _storageFailures.OnReady(node, ready);
            }
        });
        Receive<NodeStorageFailed>(failure =>
        {
            if (_nodes.TryGetValue(failure.NodeId, out var node))
            {
                _storageFailures.OnFailed(node, failure);
            }
        });
        Receive<NodeHistoryFailed>(failure =>
        {
            if (_nodes.TryGetValue(failure.NodeId, out var node))
            {
                _dependencies.Problems.Set(
                    $"history of {node.Name}", new SeedProblem(SeedProblemKind.History, node.Name, failure.Reason), ReadFailureLifetime);
            }
        });
        Receive<Terminated>(terminated => HandleAggregateStopped(terminated.ActorRef.Path.Name));
        Receive<RestartAggregate>(restart =>
        {
            if (_nodes.TryGetValue(restart.NodeId, out var node) && Context.Child(restart.NodeId).IsNobody())
            {
                StartAggregate(restart.NodeId, node);
            }
        });
        Receive<JournalWritabilityChanged>(writable =>
        {
            _storageStatus = writable;
            foreach (var node in _nodes.Values)
            {
                // Another writer has confirmed that the storage is writable. Nodes with nothing to write can now clear their error with a
                // successful read.
                node.HasWriteFailure &= !writable.IsWritable;
                node.Aggregate?.Tell(writable, Self);
            }
        });
    }

    private void HandleAggregateStopped(string nodeId)
    {
        if (!_nodes.TryGetValue(nodeId, out var node))
        {
            return;
        }

        // The node has moved to another seed, or it was removed and has already re-registered.
        if (node.StorageError is null)
        {
            StartAggregate(nodeId, node);
            return;
        }

        // Without an agent, no write would ever clear a write failure.
        node.HasWriteFailure &= node.Admission is not null;
        node.Aggregate = null;
        var restart = new RestartAggregate(nodeId);
        Timers.StartSingleTimer(restart, restart, RestartBackoff.GetDelay(++node.RestartCount));
    }

    private IActorRef? FindAggregate(string nodeId) => _nodes.TryGetValue(nodeId, out var node) ? node.Aggregate : null;

    private void Forward(string nodeId, object request)
    {
        if (!_nodes.TryGetValue(nodeId, out var node))
        {
            Sender.Tell(new QueryRefused { Reason = QueryRefusal.UnknownNode, Text = "node not found on this seed" }, Self);
        }
        else if (node.Aggregate is { } aggregate)
        {
            aggregate.Forward(request);
        }
        else
        {
            Sender.Tell(new QueryRefused { Text = $"node {node.Name} is being reloaded; try again shortly" }, Self);
        }
    }

    private void Refresh()
    {
        RefreshScrapeTargets();
        _agentConfig.Announce(_settings.GetAnnouncedAddress());
    }

    private void RefreshScrapeTargets() => _scrapeTargets.Update(_settings.GetScrapeTargets?.Invoke(), _nodes.Keys);

    private NodeRegistryEntry GetOrAddNode(NodeHello hello)
    {
        if (!_nodes.TryGetValue(hello.NodeId, out var node))
        {
            _nodes.Add(hello.NodeId, node = new NodeRegistryEntry());
            if (Context.Child(hello.NodeId).IsNobody())
            {
                StartAggregate(hello.NodeId, node);
            }
        }

        SetName(node, hello.Name);
        return node;
    }

    private void SetName(NodeRegistryEntry node, string name)
    {
        if (node.Name != name)
        {
            node.Name = name;
            node.Aggregate?.Tell(new SetNodeName(name), Self);
        }
    }

    private void StartAggregate(string nodeId, NodeRegistryEntry node)
    {
        var aggregate = _dependencies.ProxyFactory?.Invoke(nodeId)
            ?? Props.Create(() => new NodeAggregate(nodeId, _settings, _aggregateDependencies, _historyReader, _schemaPool));
        node.Aggregate = Context.ActorOf(aggregate, nodeId);
        Context.Watch(node.Aggregate);
        node.Aggregate.Tell(new SetNodeName(node.Name), Self);
        if (!_storageStatus.IsWritable)
        {
            node.Aggregate.Tell(_storageStatus, Self);
        }

        if (node.Admission is { } admission)
        {
            // The reply gives the agent the new aggregate's address.
            node.Aggregate.Tell(admission, Self);
        }

        if (node.DeviceValues is { } values)
        {
            node.Aggregate.Tell(values, Self);
        }
    }

    private sealed record RefreshTick;

    private sealed record RestartAggregate(string NodeId);
}
