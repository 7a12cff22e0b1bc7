using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// The state that membership's journal adds up to: nodes, their ledgers, refusals, and the times in which a seed was watching.
/// Replaying the same events gives the same book.
/// </summary>
internal sealed class MembershipState : IEventSourcedState
{
    /// <summary>The most refusals that are kept.</summary>
    public const int MaxRefusals = 500;

    private const int MaxForgotten = 1000;

    /// <summary>Limits the snapshot where machines come and go all day.</summary>
    private const int MaxFormer = 2000;

    /// <summary>An agent that was stopped this long before an upgrade may have been stopped for it, and is expected back.</summary>
    private const long UpgradeWindowMs = 3_600_000;

    private readonly Dictionary<string, NodeRecord> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _idOfName = new(StringComparer.Ordinal);
    private readonly List<ClaimRefused> _refusals = [];
    private readonly List<NodeForgotten> _forgotten = [];

    /// <summary>
    /// Nodes as they were until they were removed, or got another name or other labels, oldest first: what the public page has shown does
    /// not change with them.
    /// </summary>
    private readonly List<NodeRecord> _former = [];

    private long _departureCutoffMs;

    /// <summary>Every node, by id.</summary>
    public IReadOnlyDictionary<string, NodeRecord> Nodes => _nodes;

    /// <summary>Refused claims, oldest first.</summary>
    public IReadOnlyList<ClaimRefused> Refusals => _refusals;

    /// <summary>Nodes that operators removed, the newest last, for seeds that were away then.</summary>
    public IReadOnlyList<NodeForgotten> Forgotten => _forgotten;

    /// <summary>The last time at which a seed is known to have watched; 0 = never.</summary>
    public long LastWatchedMs { get; private set; }

    /// <summary>
    /// Nodes that left before this time raise no alert: earlier releases had no rule for them, so they are mostly retired machines. It is
    /// fixed at the first start of a release that stores it, and moves back if the clock was ahead then.
    /// </summary>
    public long DepartureCutoffMs(long nowMs) =>
        _departureCutoffMs == 0 || _departureCutoffMs > nowMs ? nowMs - UpgradeWindowMs : _departureCutoffMs;

    /// <summary>The node of this id, or null.</summary>
    public NodeRecord? Find(string nodeId) => _nodes.GetValueOrDefault(nodeId);

    /// <summary>The node of this name, or null.</summary>
    public NodeRecord? FindByName(string name) =>
        _idOfName.TryGetValue(name, out var id) ? _nodes.GetValueOrDefault(id) : null;

    /// <summary>The states of every node in a range, also of removed ones if they are asked for.</summary>
    public StateTimelines Lives(StateTimelinesQuery query)
    {
        // A node that got other labels is a former one until then, and itself since.
        var untilOfFormer = new Dictionary<string, long>(StringComparer.Ordinal);
        var former = (query.AsThen ? _former : []).Select(node => LifeOf(node, Math.Min(node.UntilMs, query.ToMs))).ToList();
        return new StateTimelines([.. former, .. _nodes.Values.Select(node => LifeOf(node, query.ToMs))]);

        StateTimeline LifeOf(NodeRecord node, long toMs)
        {
            var id = node.Hello.NodeId;
            var fromMs = Math.Max(query.FromMs, untilOfFormer.GetValueOrDefault(node.Hello.NodeId));
            untilOfFormer[id] = toMs;
            return new StateTimeline(id, node.Hello.Name, [.. node.Ledger.KnownSpans(node.FirstSeenMs, fromMs, toMs)])
            {
                Identity = query.AsThen ? node.ToIdentity() : null,
            };
        }
    }

    void IEventSourcedState.Apply(IMessage e, ClockReading now) => Apply(e);

    void IEventSourcedState.Load(IMessage snapshot, ClockReading now) => Load((MembershipSnapshot)snapshot);

    IMessage IEventSourcedState.ToSnapshot(ClockReading now) => ToSnapshot(now.WallMs);

    /// <summary>Takes one journal event in. Unknown ones are of a newer version and are an error.</summary>
    public void Apply(IMessage e)
    {
        switch (e)
        {
            case NodeRegistered registered:
                Register(registered);
                break;
            case StateChanged change:
                Watched(change.TimeMs);
                _nodes.GetValueOrDefault(change.NodeId)?.Ledger.Add(change);
                break;
            case ClaimRefused refused:
                Watched(refused.TimeMs);
                _refusals.Add(refused);
                if (_refusals.Count > MaxRefusals)
                {
                    _refusals.RemoveRange(0, _refusals.Count - MaxRefusals);
                }

                break;
            case SeedWatched watched:
                Watched(watched.TimeMs);
                _departureCutoffMs = watched.DepartureCutoffMs == 0 ? _departureCutoffMs : watched.DepartureCutoffMs;
                break;
            case MaintenanceSet set:
                _nodes.GetValueOrDefault(set.NodeId)?.Ledger.Maintenance.Add(set);
                break;
            case NodeForgotten forgotten:
                Forget(forgotten);
                break;
            default:
                throw new InvalidDataException(
                    $"membership knows no event {e.Descriptor.FullName}: was the data folder written by a newer version?");
        }
    }

    /// <summary>A snapshot of all of it.</summary>
    public MembershipSnapshot ToSnapshot(long nowMs)
    {
        var snapshot = new MembershipSnapshot { LastWatchedMs = LastWatchedMs, DepartureCutoffMs = _departureCutoffMs };
        _former.RemoveAll(node => node.UntilMs < nowMs - AvailabilityHistory.KeptMs);
        snapshot.Nodes.Add(_nodes.Values.Select(Compact));
        snapshot.Former.Add(_former.Select(Compact));
        snapshot.Refusals.Add(_refusals);
        snapshot.Forgotten.Add(_forgotten);
        return snapshot;

        NodeLedger Compact(NodeRecord node)
        {
            node.Ledger.Compact(nowMs);
            return node.ToLedger();
        }
    }

    /// <summary>Starts from a snapshot.</summary>
    public void Load(MembershipSnapshot snapshot)
    {
        LastWatchedMs = snapshot.LastWatchedMs;
        _departureCutoffMs = snapshot.DepartureCutoffMs;
        foreach (var ledger in snapshot.Nodes)
        {
            _nodes[Whole(ledger.Hello).NodeId] = new NodeRecord(ledger);
            _idOfName[ledger.Hello.Name] = ledger.Hello.NodeId;
        }

        _refusals.AddRange(snapshot.Refusals);
        _forgotten.AddRange(snapshot.Forgotten);
        _former.AddRange(snapshot.Former.Select(ledger => new NodeRecord(ledger)));
    }

    private void Watched(long timeMs) => LastWatchedMs = Math.Max(LastWatchedMs, timeMs);

    private static NodeHello Whole(NodeHello? hello) =>
        hello ?? throw new InvalidDataException("a node in the ledger has no identity: the row is damaged");

    private void Register(NodeRegistered registered)
    {
        var hello = Whole(registered.Hello);
        Watched(registered.TimeMs);
        if (FindByName(hello.Name) is { } owner && owner.Hello.NodeId != hello.NodeId)
        {
            Retire(owner, registered.TimeMs);
            owner.LoseName();
            _idOfName[owner.Hello.Name] = owner.Hello.NodeId;
        }

        if (_nodes.TryGetValue(hello.NodeId, out var node))
        {
            if (node.Hello.Name != hello.Name || !node.Hello.Labels.Equals(hello.Labels))
            {
                Retire(node, registered.TimeMs);
            }

            if (node.Hello.Name != hello.Name)
            {
                _idOfName.Remove(node.Hello.Name);
            }

            node.Register(hello);
        }
        else
        {
            _nodes.Add(hello.NodeId, new NodeRecord(hello, registered.TimeMs));
        }

        _idOfName[hello.Name] = hello.NodeId;
    }

    private void Forget(NodeForgotten word)
    {
        if (_nodes.Remove(word.NodeId, out var node))
        {
            Retire(node, word.TimeMs);
            if (_idOfName.GetValueOrDefault(node.Hello.Name) == word.NodeId)
            {
                _idOfName.Remove(node.Hello.Name);
            }
        }

        _forgotten.RemoveAll(f => f.NodeId == word.NodeId);
        _forgotten.Add(word);
        if (_forgotten.Count > MaxForgotten)
        {
            _forgotten.RemoveAt(0);
        }
    }

    private void Retire(NodeRecord node, long untilMs)
    {
        _former.Add(new NodeRecord(node.ToLedger()) { UntilMs = untilMs });
        if (_former.Count > MaxFormer)
        {
            _former.RemoveAt(0);
        }
    }
}
