using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Relays messages between the singleton's registry and a sharded node actor. The proxy stops when the node actor stops, and the registry
/// then creates a new proxy that locates the node actor again.
/// </summary>
internal sealed class ShardedNodeProxy : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The initial handshake retry delay, doubled on each attempt. Retries are needed because a shard region keeps routing to a failed seed
    /// until the failure is detected.
    /// </summary>
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(8);

    private readonly string _nodeId;
    private readonly IActorRef _region;
    private readonly SampleConsumers _consumers;
    private readonly Dictionary<long, (IActorRef Requester, SchemaLog Schemas)> _pendingRequests = [];

    /// <summary>The schemas of the last history response, which the next one omits.</summary>
    private SchemaLog _schemas;

    /// <summary>The commands buffered until the node actor responds to the handshake, or null after it has responded.</summary>
    private List<NodeCommand>? _bufferedCommands = [];
    private long _lastRequestId;

    public ShardedNodeProxy(string nodeId, IActorRef region, SampleConsumers consumers, SchemaPool schemaPool)
    {
        _nodeId = nodeId;
        _region = region;
        _consumers = consumers;
        _schemas = new SchemaLog(schemaPool);
        RegisterCommandHandlers();
        Receive<HistoryQuery>(query => _region.Forward(new ShardingEnvelope(nodeId, query)));
        Receive<GetHistoryContext>(RequestHistory);
        Receive<NodeUpdate>(HandleNodeEvent);
        Receive<CheckResults>(checkResults => _consumers.Checks.Tell(checkResults, Self));
        Receive<Terminated>(_ => Context.Stop(Self));
        Receive<HandshakeTimeout>(
            timeout => SendHandshake(timeout.Name, timeout.Delay < MaxRetryDelay ? 2 * timeout.Delay : timeout.Delay));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Stops the actor after a restart, so that the registry creates a new proxy and resends the lost state.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    private void RegisterCommandHandlers()
    {
        Receive<SetNodeName>(named => SendHandshake(named.Name, InitialRetryDelay));
        Receive<AgentAdmitted>(admitted => SendOrBuffer(new NodeCommand
        {
            Admitted = new ProxiedAgent
            {
                Hello = admitted.Hello,
                Proxy = Akka.Serialization.Serialization.SerializedActorPath(admitted.Agent),
                JoinAfterMs = (int)admitted.JoinDelay.TotalMilliseconds,
            },
        }));
        Receive<DeviceValues>(values => SendOrBuffer(new NodeCommand { Device = values }));
        Receive<AgentTerminated>(gone => SendOrBuffer(new NodeCommand { Gone = gone.Incarnation }));
        Receive<AgentDisconnected>(cutOff => SendOrBuffer(new NodeCommand { CutOff = cutOff.Incarnation }));
        Receive<JournalWritabilityChanged>(writable => SendOrBuffer(new NodeCommand { Writable = writable.IsWritable }));
        Receive<NodeRemoved>(_ => SendOrBuffer(new NodeCommand { Removed = true }));
        Receive<StopNode>(_ =>
        {
            Send(new NodeCommand { Stop = true });
            Context.Stop(Self);
        });
        Receive<AggregateQuery>(_ => _region.Forward(new ShardingEnvelope(_nodeId, new NodeCommand { Values = true })));
        Receive<AgentRequest>(request => _region.Forward(new ShardingEnvelope(_nodeId, NodeMessageMapper.ToProto(request))));
    }

    /// <summary>Sends the node name, which the node actor acknowledges, and schedules a retry.</summary>
    private void SendHandshake(string name, TimeSpan retryDelay)
    {
        Send(new NodeCommand { Named = name });
        Timers.StartSingleTimer(nameof(HandshakeTimeout), new HandshakeTimeout(name, retryDelay), retryDelay);
    }

    private void SendOrBuffer(NodeCommand command)
    {
        if (_bufferedCommands is null)
        {
            Send(command);
            return;
        }

        // Keep only the latest command of each type so that the buffer stays bounded while the node actor is unavailable.
        _bufferedCommands.RemoveAll(buffered => buffered.CommandCase == command.CommandCase);
        _bufferedCommands.Add(command);
    }

    private void Send(NodeCommand command) => _region.Tell(new ShardingEnvelope(_nodeId, command), Self);

    private void HandleNodeEvent(NodeUpdate nodeEvent)
    {
        switch (nodeEvent.UpdateCase)
        {
            case NodeUpdate.UpdateOneofCase.Here:
                Timers.Cancel(nameof(HandshakeTimeout));
                Context.Watch(Sender);
                foreach (var buffered in _bufferedCommands ?? [])
                {
                    Send(buffered);
                }

                _bufferedCommands = null;
                break;
            case NodeUpdate.UpdateOneofCase.Readable:
                _consumers.Fleet.Tell(new NodeHistoryRecovered(_nodeId), Self);
                break;
            case NodeUpdate.UpdateOneofCase.Ready:
                Context.Parent.Tell(new NodeStorageReady(_nodeId, nodeEvent.Ready));
                break;
            case NodeUpdate.UpdateOneofCase.JournalError:
                Context.Parent.Tell(new NodeStorageFailed(_nodeId, nodeEvent.JournalError.Writing, nodeEvent.JournalError.Reason));
                break;
            case NodeUpdate.UpdateOneofCase.HistoryError:
                Context.Parent.Tell(new NodeHistoryFailed(_nodeId, nodeEvent.HistoryError));
                break;
            case NodeUpdate.UpdateOneofCase.Greeted:
                Context.Parent.Tell(
                    new AgentHandshakeCompleted(((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(nodeEvent.Greeted)));
                break;
            case NodeUpdate.UpdateOneofCase.Backfill:
                Context.Parent.Tell(NodeMessageMapper.FromProto(_nodeId, nodeEvent.Backfill));
                break;
            case NodeUpdate.UpdateOneofCase.History:
                CompleteHistoryRequest(nodeEvent.History);
                break;
        }
    }

    private void RequestHistory(GetHistoryContext query)
    {
        if (_pendingRequests.Count >= 100)
        {
            // Drop the oldest request, assuming that its caller has timed out.
            _pendingRequests.Remove(_pendingRequests.Keys.Min());
        }

        _pendingRequests[++_lastRequestId] = (Sender, _schemas);
        var request =
            new HistoryIndexRequest { RequestId = _lastRequestId, FromMs = query.FromMs, ToMs = query.ToMs, SupportsSchemaDeltas = true };
        request.Schemas.Add(_schemas.Hashes);
        Send(new NodeCommand { History = request });
    }

    private void CompleteHistoryRequest(HistoryIndexResponse locations)
    {
        if (!_pendingRequests.Remove(locations.RequestId, out var request))
        {
            return;
        }

        if (locations.Refusal.Length > 0)
        {
            request.Requester.Tell(new QueryRefused { Text = locations.Refusal });
            return;
        }

        var context = NodeMessageMapper.FromProto(_nodeId, locations, request.Schemas);
        _schemas = context.Schemas;
        request.Requester.Tell(context);
    }

    private sealed record HandshakeTimeout(string Name, TimeSpan Delay);
}
