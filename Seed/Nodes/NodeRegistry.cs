using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// Takes the hellos of agents. Has an aggregate for each known node, finds the one for a request,
/// and reports to the operator in one line when nodes can't be stored.
/// </summary>
internal sealed class NodeRegistry : ReceiveActor
{
    private readonly NodesSettings _settings;
    private readonly NodesDependencies _needs;
    private readonly HistoryReader _history;
    private readonly SchemaPool _schemas = new();
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly HashSet<Node> _failed = [];
    private readonly PendingHandshakes _hellos;
    private readonly JoinTimes _joins = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string _warning = "";
    private ProcessesWatched _watched = new(_ => new WatchProcesses());
    private JournalWritable _writable = new(true);
    private SeedsKnown? _seeds;
    private ChecksPlanned? _checks;

    /// <summary>Makes the registry.</summary>
    public NodeRegistry(NodesSettings settings, NodesDependencies needs)
    {
        _settings = settings;
        _needs = needs;
        _hellos = new PendingHandshakes(needs.Clock);
        var log = _log;
        _history = new HistoryReader(needs.Journal, text => log.Warning("{Text}", text));
        Hellos();
        Requests();
        Lifetimes();
    }

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(e =>
    {
        _log.Error(e, "A node's aggregate failed and restarts: {Why}", e.Message);
        return Directive.Restart;
    });

    private void Hellos()
    {
        Receive<NodeHello>(hello =>
        {
            if (!_hellos.Begin(Sender, hello.Incarnation))
            {
                return;
            }

            if (HelloValidator.Problem(hello) is { } problem)
            {
                _log.Warning("A hello from {Sender} is refused: {Problem}", Sender.Path, problem);
                _hellos.End(Sender);
                Sender.Tell(new HelloRefused { Reason = HelloRefusal.Invalid, Text = problem }, Self);
                return;
            }

            _needs.Membership.Tell(new AdmitAgent(hello, Sender), Self);
        });
        Receive<ReadyQuery>(q => _needs.Membership.Tell(q, Sender));
        Receive<AgentAdmitted>(admitted =>
        {
            var node = Know(admitted.Hello);
            node.Admitted = admitted with { JoinAfter = _joins.Next(_needs.Clock.GetElapsedTime(0)) };
            node.Aggregate?.Tell(node.Admitted, Self);
            Watch(node);
            Assign(admitted.Hello.NodeId, node, isNew: true);
            TellSeeds(node);
        });
        Receive<SeedsKnown>(known =>
        {
            _seeds = known;
            foreach (var node in _nodes.Values)
            {
                TellSeeds(node);
            }
        });
        Receive<ProcessesWatched>(watched =>
        {
            _watched = watched;
            foreach (var node in _nodes.Values)
            {
                Watch(node);
            }
        });
        Receive<ChecksPlanned>(planned =>
        {
            _checks = planned;
            foreach (var (id, node) in _nodes)
            {
                Assign(id, node, isNew: false);
            }
        });
        Receive<ResendClaim>(wanted =>
        {
            if (_nodes.TryGetValue(wanted.NodeId, out var node) && node.Admitted is { } admitted
                && admitted.Hello.Incarnation == wanted.Incarnation)
            {
                _needs.Membership.Tell(new AdmitAgent(admitted.Hello, admitted.Agent), Self);
            }
        });
        Receive<AgentHandshakeCompleted>(greeted => _hellos.End(greeted.Agent));
        Receive<AgentRefused>(refused =>
        {
            _hellos.End(refused.Agent);
            refused.Agent.Tell(refused.Refusal, Self);
        });
        Receive<NodesKnown>(known =>
        {
            foreach (var hello in known.Nodes.Where(h => HelloValidator.IsNodeId(h.NodeId)))
            {
                Know(hello);
            }
        });
    }

    private void Requests()
    {
        Receive<AggregateQuery>(q => Forward(q.NodeId, q));
        Receive<HistoryQuery>(q => Forward(q.Node, q));
        Receive<AgentRequest>(q => Forward(q.NodeId, q));
        Receive<GetHistoryContext>(w => Forward(w.NodeId, w));
        Receive<GetNodeIds>(_ => Sender.Tell(
            new NodeIds([.. _nodes.Where(n => n.Value.Aggregate is not null).Select(n => n.Key)]), Self));
        Receive<GetCompactionLimit>(w => Aggregate(w.NodeId)?.Forward(w));
        Receive<Compacted>(c => Aggregate(c.NodeId)?.Forward(c));
        Receive<AgentGone>(gone =>
        {
            if (_nodes.TryGetValue(gone.NodeId, out var node))
            {
                node.Admitted = node.Admitted?.Hello.Incarnation == gone.Incarnation ? null : node.Admitted;
                node.Aggregate?.Tell(gone, Self);
            }
        });
        Receive<AgentCutOff>(cutOff =>
        {
            if (_nodes.TryGetValue(cutOff.NodeId, out var node))
            {
                node.Aggregate?.Tell(cutOff, Self);
            }
        });
        Receive<NodeRemoved>(removed =>
        {
            if (_nodes.Remove(removed.NodeId, out var node))
            {
                node.Aggregate?.Tell(removed, Self);
                _needs.Archive?.Tell(removed, Self);
                _failed.Remove(node);
                Warn();
            }
        });
    }

    private void Lifetimes()
    {
        Receive<NodeReady>(ready =>
        {
            // One that could not write is well again when it has written, not when it has merely been read.
            if (_nodes.TryGetValue(ready.NodeId, out var node) && node.Why is not null && (ready.Wrote || !node.CouldNotWrite))
            {
                node.Why = null;
                _failed.Remove(node);
                Warn();
                if (_warning.Length == 0)
                {
                    _log.Info("All nodes are kept again");
                }
            }
        });
        Receive<NodeFailed>(failed =>
        {
            if (_nodes.TryGetValue(failed.NodeId, out var node))
            {
                // The same disk is full for all of them: one line, not a thousand.
                if (!_failed.Any(n => n.Why == failed.Why))
                {
                    _log.Error("Node {Node} is not kept (others with the same trouble are not named): {Why}", node.Name, failed.Why);
                }

                node.Why = failed.Why;
                _failed.Add(node);
                node.CouldNotWrite = failed.Writing;
                Warn();
            }
        });
        Receive<Terminated>(ended =>
        {
            // A node that was removed and is back already: its old aggregate has just made room.
            if (_nodes.TryGetValue(ended.ActorRef.Path.Name, out var node))
            {
                Start(ended.ActorRef.Path.Name, node);
            }
        });
        Receive<JournalWritable>(writable =>
        {
            _writable = writable;
            foreach (var node in _nodes.Values)
            {
                // Somebody has written: for a node that has nothing to write now, being read is enough.
                node.CouldNotWrite &= !writable.Now;
                node.Aggregate?.Tell(writable, Self);
            }
        });
    }

    private IActorRef? Aggregate(string nodeId) => _nodes.TryGetValue(nodeId, out var node) ? node.Aggregate : null;

    private void Forward(string nodeId, object request)
    {
        if (!_nodes.TryGetValue(nodeId, out var node))
        {
            Sender.Tell(new QueryRefused { Reason = QueryRefusal.UnknownNode, Text = "this seed knows no such node" }, Self);
        }
        else if (node.Aggregate is { } aggregate)
        {
            aggregate.Forward(request);
        }
        else
        {
            Sender.Tell(new QueryRefused { Text = $"node {node.Name} was removed and is back: ask again in a moment" }, Self);
        }
    }

    /// <summary>
    /// Sends the agent the processes to count, by the rules of alerts; an empty list only after one that wasn't.
    /// </summary>
    private void Watch(Node node)
    {
        if (node.Admitted is not { } admitted)
        {
            return;
        }

        var watch = _watched.Of(admitted.Hello);
        var isAny = watch.Commands.Count + watch.Units.Count > 0;
        if (isAny || node.Watches)
        {
            node.Watches = isAny;
            admitted.Agent.Tell(watch, Self);
        }
    }

    /// <summary>
    /// Sends the agent the services to check: after each hello, as it may remember those of an earlier start of the seed, and when they
    /// change.
    /// </summary>
    private void Assign(string nodeId, Node node, bool isNew)
    {
        if (_checks is { } planned && node.Admitted is { } admitted)
        {
            var checks = planned.Of.GetValueOrDefault(nodeId) ?? new ChecksAssigned();
            if (isNew || !checks.Equals(node.Checks))
            {
                node.Checks = checks;
                admitted.Agent.Tell(checks, Self);
            }
        }
    }

    /// <summary>Sends the list of seeds, since an agent reports to all; nothing while there is only one.</summary>
    private void TellSeeds(Node node)
    {
        if (_seeds is { } known)
        {
            node.Admitted?.Agent.Tell(known, Self);
        }
    }

    private Node Know(NodeHello hello)
    {
        if (!_nodes.TryGetValue(hello.NodeId, out var node))
        {
            _nodes.Add(hello.NodeId, node = new Node());
            if (Context.Child(hello.NodeId).IsNobody())
            {
                Start(hello.NodeId, node);
            }
        }

        if (node.Name != hello.Name)
        {
            node.Name = hello.Name;
            node.Aggregate?.Tell(new NodeNamed(hello.Name), Self);
        }

        return node;
    }

    private void Start(string nodeId, Node node)
    {
        var aggregate = _needs.StandIn?.Invoke(nodeId)
            ?? Props.Create(() => new NodeAggregate(nodeId, _settings, _needs, _history, _schemas));
        node.Aggregate = Context.ActorOf(aggregate, nodeId);
        Context.Watch(node.Aggregate);
        node.Aggregate.Tell(new NodeNamed(node.Name), Self);
        if (!_writable.Now)
        {
            node.Aggregate.Tell(_writable, Self);
        }

        if (node.Admitted is { } admitted)
        {
            // The agent learns from the answer whom to send to from now on.
            node.Aggregate.Tell(admitted, Self);
        }
    }

    /// <summary>One line for the operator, however many nodes the same disk is full for.</summary>
    private void Warn()
    {
        var text = _failed.FirstOrDefault() is not { } first ? ""
            : _failed.Count == 1 ? $"{first.Name} is not kept: {first.Why}"
            : $"{_failed.Count} nodes are not kept: {first.Why}";
        if (text != _warning)
        {
            _warning = text;
            _needs.Fleet.Tell(new WarningRaised(SeedPaths.Nodes, text), Self);
        }
    }

    /// <summary>A node that is known, with or without a working aggregate.</summary>
    private sealed class Node
    {
        public string Name { get; set; } = "";

        public IActorRef? Aggregate { get; set; }

        public AgentAdmitted? Admitted { get; set; }

        /// <summary>Whether its agent counts processes.</summary>
        public bool Watches { get; set; }

        /// <summary>The services that its agent checks; null: none were sent.</summary>
        public ChecksAssigned? Checks { get; set; }

        /// <summary>Why it is not kept; null while it is.</summary>
        public string? Why { get; set; }

        public bool CouldNotWrite { get; set; }
    }
}
