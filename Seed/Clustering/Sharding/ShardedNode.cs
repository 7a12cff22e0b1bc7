using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>The dependencies shared by all node actors on a seed.</summary>
/// <param name="LocalRegistry">The registry of node actors on this seed.</param>
/// <param name="SampleSender">The actor that sends live samples to the singleton.</param>
internal sealed record ShardedNodeDependencies(
    NodeRegistrySettings Settings, IActorRef LocalRegistry, IActorRef SampleSender, ClockMonitor Clock)
{
    public SchemaPool Schemas { get; } = new();

    /// <summary>Gets a predicate that returns true for the result of an agent-to-agent ping and false for the result of a check.</summary>
    public required Func<CheckResult, bool> IsPing { get; init; }
}

/// <summary>
/// The Akka.Cluster.Sharding entity for a node. Translates messages between its <see cref="NodeAggregate"/> child and the
/// <see cref="ShardedNodeProxy"/> that represents the registry in the singleton.
/// </summary>
internal sealed class ShardedNode : ReceiveActor
{
    private readonly ShardedNodeDependencies _dependencies;
    private readonly IActorRef _aggregate;

    /// <summary>The proxy in the singleton, or null until the proxy has sent its first command.</summary>
    private IActorRef? _nodeProxy;
    private bool _isHistoryReadable;

    public ShardedNode(string nodeId, ShardedNodeDependencies dependencies, HistoryReader history)
    {
        _dependencies = dependencies;
        var aggregateDependencies = new NodeAggregateDependencies(Fleet: Self, SampleSubscribers: [Self], Checks: Self, dependencies.Clock);
        _aggregate = Context.Watch(Context.ActorOf(
            Props.Create(() => new NodeAggregate(nodeId, dependencies.Settings, aggregateDependencies, history, dependencies.Schemas)),
            "node"));
        dependencies.LocalRegistry.Tell(new NodeStarted(nodeId, _aggregate), Self);
        RegisterAggregateHandlers();
        Receive<NodeCommand>(HandleCommand);
        Receive<Terminated>(_ => Context.Parent.Tell(new Passivate(PoisonPill.Instance)));
        ReceiveAny(_aggregate.Forward);
    }

    /// <summary>Stops a failed aggregate, and with it this entity. The registry then starts both again with the node's state.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        Self.Tell(new NodeStorageFailed(Self.Path.Name, IsWriteFailure: true, DatabaseErrors.Describe(error)));
        return Directive.Stop;
    });

    /// <summary>Stops the actor after a restart, because only the registry can resend the lost state.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    private void RegisterAggregateHandlers()
    {
        Receive<NodeSampleReceived>(_dependencies.SampleSender.Forward);

        // Every node measures latency continuously. Without batching, these results would dominate the traffic between seeds.
        Receive<CheckResults>(
            checkResults =>
                (checkResults.Results.All(_dependencies.IsPing) ? _dependencies.SampleSender : _nodeProxy)?.Tell(checkResults, Self),
            _ => Sender.Equals(_aggregate));
        Receive<NodeHistoryRecovered>(_ =>
        {
            _isHistoryReadable = true;
            _nodeProxy?.Tell(new NodeUpdate { Readable = true }, Self);
        });
        Receive<NodeStorageReady>(ready => _nodeProxy?.Tell(new NodeUpdate { Ready = ready.HasWritten }, Self));
        Receive<NodeStorageFailed>(failed => _nodeProxy?.Tell(
            new NodeUpdate { JournalError = new NodeJournalError { Writing = failed.IsWriteFailure, Reason = failed.Reason } }, Self));
        Receive<NodeHistoryFailed>(failed => _nodeProxy?.Tell(new NodeUpdate { HistoryError = failed.Reason }, Self));
        Receive<BackfillStored>(backfill => _nodeProxy?.Tell(NodeMessageMapper.ToProto(backfill), Self));
        Receive<AgentHandshakeCompleted>(handshake => _nodeProxy?.Tell(
            new NodeUpdate { Greeted = Akka.Serialization.Serialization.SerializedActorPath(handshake.Agent) }, Self));
    }

    private void HandleCommand(NodeCommand command)
    {
        var id = Self.Path.Name;
        switch (command.CommandCase)
        {
            case NodeCommand.CommandOneofCase.Named:
                RegisterWithProxy(Sender);
                _aggregate.Tell(new SetNodeName(command.Named));
                break;
            case NodeCommand.CommandOneofCase.Admitted:
                var proxy = ((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(command.Admitted.Proxy);
                _aggregate.Tell(new AgentAdmitted(command.Admitted.Hello, proxy)
                {
                    JoinDelay = TimeSpan.FromMilliseconds(command.Admitted.JoinAfterMs),
                });
                break;
            case NodeCommand.CommandOneofCase.Device:
                _aggregate.Tell(command.Device);
                break;
            case NodeCommand.CommandOneofCase.Gone:
                _aggregate.Tell(new AgentTerminated(id, command.Gone));
                break;
            case NodeCommand.CommandOneofCase.CutOff:
                _aggregate.Tell(new AgentDisconnected(id, command.CutOff));
                break;
            case NodeCommand.CommandOneofCase.Writable:
                _aggregate.Tell(new JournalWritabilityChanged(command.Writable));
                break;
            case NodeCommand.CommandOneofCase.Removed:
                _aggregate.Tell(new NodeRemoved(id));
                _dependencies.LocalRegistry.Tell(new NodeRemoved(id));
                break;
            case NodeCommand.CommandOneofCase.Stop:
                _aggregate.Tell(new StopNode(id));
                break;
            case NodeCommand.CommandOneofCase.Values:
                _aggregate.Forward(new AggregateQuery(id));
                break;
            case NodeCommand.CommandOneofCase.HostEvents:
            case NodeCommand.CommandOneofCase.Processes or NodeCommand.CommandOneofCase.Workloads or NodeCommand.CommandOneofCase.Job
                or NodeCommand.CommandOneofCase.Action:
                _aggregate.Forward(NodeMessageMapper.FromProto(id, command));
                break;
            case NodeCommand.CommandOneofCase.History:
                HandleHistoryRequest(command.History);
                break;
        }
    }

    /// <summary>Sends the current state to a new proxy, which starts without state after a restart or a singleton failover.</summary>
    private void RegisterWithProxy(IActorRef registry)
    {
        _nodeProxy = registry;
        registry.Tell(new NodeUpdate { Here = true }, Self);
        if (_isHistoryReadable)
        {
            registry.Tell(new NodeUpdate { Readable = true }, Self);
        }
    }

    private void HandleHistoryRequest(HistoryIndexRequest request)
    {
        // The aggregate responds only after journal recovery, which can be slow.
        _aggregate.Ask<object>(new GetHistoryContext(Self.Path.Name, request.FromMs, request.ToMs), TimeSpan.FromSeconds(5)).PipeTo(
            Sender,
            Self,
            response => new NodeUpdate { History = NodeMessageMapper.ToProto(request, response) },
            e =>
                new NodeUpdate
                {
                    History = NodeMessageMapper.ToProto(
                    request, new QueryRefused { Text = "history request failed: " + e.Message })
                });
    }
}
