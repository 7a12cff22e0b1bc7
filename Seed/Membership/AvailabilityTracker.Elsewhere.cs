namespace ClusterMonitor.Seed.Membership;

// Evidence of other seeds, and operators' commands given there. First-hand evidence wins, whichever seed has it; of commands the newest.
internal sealed partial class AvailabilityTracker
{
    private readonly SortedDictionary<string, Dictionary<string, (NodeSight Sight, ulong Incarnation)>> _elsewhere = new(
        StringComparer.Ordinal);
    private readonly Dictionary<string, NodeSight> _told = new(StringComparer.Ordinal);

    /// <summary>Takes the evidence of another seed. A node that only that seed has heard of is known here from this moment.</summary>
    public MembershipEffects Elsewhere(string seed, NodesSeen seen, ClockReading now)
    {
        var effects = Enter(now);
        if (!_elsewhere.TryGetValue(seed, out var sights) || seen.All)
        {
            var before = sights?.Keys.Except(seen.Nodes.Select(n => n.Hello.NodeId)).ToList() ?? [];
            _elsewhere[seed] = sights = new(StringComparer.Ordinal);
            before.ForEach(id => FeedElsewhere(id, 0, now, effects));
        }

        foreach (var node in seen.Nodes.Where(n => n.Hello is { NodeId.Length: > 0 }))
        {
            var hello = node.Hello;
            sights[hello.NodeId] = (node.Sight, hello.Incarnation);
            if (node.Sight == NodeSight.Alive && book.Find(hello.NodeId) is null
                && AdmissionPolicy.Refusal(hello, null, Claimant(book.FindByName(hello.Name), null, now)) is null)
            {
                Registered(hello, null, null, now, effects);
            }

            FeedElsewhere(hello.NodeId, hello.Incarnation, now, effects);
        }

        return effects;
    }

    /// <summary>Another seed is gone, and with it all it saw.</summary>
    public MembershipEffects Lost(string seed, ClockReading now)
    {
        var effects = Enter(now);
        if (_elsewhere.Remove(seed, out var sights))
        {
            foreach (var id in sights.Keys)
            {
                FeedElsewhere(id, 0, now, effects);
            }
        }

        return effects;
    }

    /// <summary>Takes the commands that operators gave to another seed.</summary>
    /// <param name="said">Maintenance that was set, and nodes that were forgotten.</param>
    /// <param name="now">The time by both clocks.</param>
    /// <param name="forgotten">Ids of the nodes that were removed.</param>
    public MembershipEffects Said(OperatorsSaid said, ClockReading now, out IReadOnlyList<string> forgotten)
    {
        var effects = Enter(now);
        foreach (var set in said.Maintenance)
        {
            if (book.Find(set.NodeId) is { } node && (node.Ledger.Maintenance is not [.., var last] || last.FromMs < set.FromMs))
            {
                Announce(node, set, now, effects);
            }
        }

        var gone = new List<string>();
        foreach (var word in said.Forgotten)
        {
            // One that was heard of since then is another story.
            if (book.Find(word.NodeId) is { } node && !IsAlive(node, now) && node.Facts.SeenBy is null && node.Facts.HeardMs < word.TimeMs
                && node.FirstSeenMs < word.TimeMs)
            {
                Forget(word, effects);
                gone.Add(word.NodeId);
            }
        }

        forgotten = gone;
        return effects;
    }

    /// <summary>All commands that operators gave here, for a seed that was away.</summary>
    public OperatorsSaid AllSaid()
    {
        var said = new OperatorsSaid();
        said.Maintenance.Add(book.Nodes.Values.Select(n => n.Ledger.Maintenance.LastOrDefault()).OfType<MaintenanceSet>());
        said.Forgotten.Add(book.Forgotten);
        return said;
    }

    /// <summary>The first-hand evidence of this seed, for the others.</summary>
    /// <param name="all">True: all nodes, for a seed that knows nothing. False: nodes that changed since the last call with false.</param>
    /// <param name="now">The time by both clocks.</param>
    public NodesSeen Seen(bool all, ClockReading now)
    {
        var seen = new NodesSeen { All = all };
        foreach (var (id, node) in book.Nodes)
        {
            var sight = node.Facts.Goodbye ? NodeSight.Left : node.Facts.Confirmed && IsAlive(node, now) ? NodeSight.Alive : NodeSight.None;
            if (all ? sight != NodeSight.None : _told.GetValueOrDefault(id) != sight)
            {
                seen.Nodes.Add(new NodeSeen { Hello = node.Hello, Sight = sight });
            }

            if (!all)
            {
                _told[id] = sight;
            }
        }

        return seen;
    }

    private void FeedElsewhere(string nodeId, ulong incarnation, ClockReading now, MembershipEffects effects)
    {
        if (book.Find(nodeId) is { } node)
        {
            var by = _elsewhere.FirstOrDefault(s => s.Value.GetValueOrDefault(nodeId).Sight == NodeSight.Alive).Key;

            // The goodbye of an earlier process proves nothing about the current one.
            var life = node.Facts.Incarnation;
            var left = _elsewhere.Values.Any(s => s.TryGetValue(nodeId, out var seen) && seen.Sight == NodeSight.Left
                && (life == 0 || seen.Incarnation == life));
            if (by != node.Facts.SeenBy || left)
            {
                Feed(node, new NodeInput.Elsewhere(by, left, incarnation), now, effects);
            }
        }
    }

    private void Announce(NodeRecord node, MaintenanceSet announced, ClockReading now, MembershipEffects effects)
    {
        Write(announced, effects);
        Feed(node, new NodeInput.Maintenance(announced.FromMs, announced.ToMs, announced.Why), now, effects);
        effects.IdentityChanged(node.Hello.NodeId);
    }

    private void Forget(NodeForgotten word, MembershipEffects effects)
    {
        _members.Unbind(word.NodeId);
        _told.Remove(word.NodeId);
        Write(word, effects);
    }
}
