namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// Assigns the inputs of agents and links to their node, and collects the effects.
/// Pure except for its own state: the actor around it has the clock, the journal and the cluster.
/// </summary>
/// <param name="book">Nodes and ledgers.</param>
/// <param name="machine">Computes a node's state from its facts.</param>
internal sealed partial class AvailabilityTracker(MembershipState book, NodeStateMachine machine)
{
    /// <summary>When nothing at all was done for this long, the seed itself was held up.</summary>
    private const long HeldUpMs = 1_500;

    /// <summary>A seed that was held up for longer than this was not watching.</summary>
    private const long BlindMs = 10_000;

    /// <summary>The same refusal is written down again only after this.</summary>
    private const long RefusalAgainMs = 600_000;

    /// <summary>Outages in a longer time without a judge could go unnoticed.</summary>
    private const long LongestMoveMs = 120_000;

    private readonly MemberTable _members = new();
    private readonly Dictionary<(string Id, string Name, string Reason), long> _refusedMono = [];
    private ClockReading _last;
    private long _arrivalMono = NodeObservations.Never;

    /// <summary>Nodes and ledgers.</summary>
    public MembershipState Book => book;

    /// <summary>After recovery: the time since a seed last watched is unknown.</summary>
    /// <param name="watchesSinceMs">Since when this seed is one of several that watch, wall clock; null: it is alone.</param>
    public MembershipEffects Start(ClockReading now, long? watchesSinceMs = null)
    {
        var takesOver = watchesSinceMs <= book.LastWatchedMs && now.WallMs - book.LastWatchedMs < LongestMoveMs;
        NodeInput input = takesOver
            ? new NodeInput.TakenOver()
            : new NodeInput.SeedAbsent(book.LastWatchedMs, Math.Max(now.WallMs, book.LastWatchedMs));
        _last = now;
        var effects = new MembershipEffects();
        foreach (var node in book.Nodes.Values)
        {
            node.Recall();
            if (node.Address is { } address)
            {
                _members.Bind(address, node.Hello.NodeId);
            }

            Feed(node, input, now, effects);
            effects.IdentityChanged(node.Hello.NodeId);
        }

        return effects;
    }

    /// <summary>Handles an agent's hello from <paramref name="address"/>.</summary>
    /// <returns>Null in <paramref name="refusal"/> if the agent may stream.</returns>
    public MembershipEffects Hello(NodeHello hello, Address address, ClockReading now, out HelloRefused? refusal)
    {
        var effects = Enter(now);
        var known = book.Find(hello.NodeId);
        refusal = AdmissionPolicy.Refusal(hello, Claimant(known, address, now), Claimant(book.FindByName(hello.Name), address, now))
            ?? (known is not null && (IsAlive(known, now) || known.Facts.SeenBy is not null)
                ? AdmissionPolicy.CopiedKey(hello, known.Facts.Incarnation, known.Address, address)
                : null);
        if (refusal is not null)
        {
            Refuse(hello, address, refusal, now, effects);
            return effects;
        }

        if (known is { Facts.Awaited: true })
        {
            _arrivalMono = now.MonoMs;
        }

        var before = known?.Hello;
        var from = known?.Address;
        var kept = Stripped(hello, address);
        if (before is null || !before.Equals(kept))
        {
            Registered(kept, before, from, now, effects);
        }

        var node = book.Find(hello.NodeId)!;
        _members.Bind(address, hello.NodeId);
        Feed(node, new NodeInput.Hello(hello.Incarnation), now, effects);
        return effects;
    }

    /// <summary>Whether this process has introduced itself as that node.</summary>
    public bool Knows(string nodeId, ulong incarnation) => book.Find(nodeId)?.Facts.Incarnation == incarnation;

    /// <summary>A live sample arrived.</summary>
    public MembershipEffects Sample(NodeSampled sample, ClockReading now)
    {
        var effects = Enter(now);
        if (book.Find(sample.NodeId) is { } node)
        {
            node.SkewMs = sample.SkewMs;
            Feed(node, new NodeInput.Sample(sample.Incarnation), now, effects);
        }

        return effects;
    }

    /// <summary>The members of the seed's clusters.</summary>
    public MemberTable Members => _members;

    /// <summary>A link to an address was opened.</summary>
    public MembershipEffects LinkOpened(Address address, ClockReading now) => About(address, new NodeInput.LinkOpened(), now);

    /// <summary>The link to an address broke.</summary>
    public MembershipEffects LinkClosed(Address address, string detail, ClockReading now) =>
        About(address, new NodeInput.LinkClosed(detail), now);

    /// <summary>The agent at an address ends, and said so.</summary>
    public MembershipEffects Goodbye(Address address, ClockReading now) => About(address, new NodeInput.Goodbye(), now);

    /// <summary>At the last tick all nodes were up and had just sampled: none can be overdue within half of that limit.</summary>
    public bool IsCalm { get; private set; }

    /// <summary>Time passed. <paramref name="evidence"/> has the time of the last frame on each link.</summary>
    public MembershipEffects Tick(IPeerEvidence evidence, ClockReading now)
    {
        var effects = Enter(now);
        if (evidence.AgentsAreDelayed)
        {
            _arrivalMono = now.MonoMs;
        }

        IsCalm = true;
        foreach (var node in book.Nodes.Values)
        {
            // A node that sampled a moment ago needs no other witness.
            var sampled = now.MonoMs - node.Facts.SampleMono <= machine.Timing.OverdueMs / 2;
            if (sampled && node.Facts is { State: AvailabilityState.AvailabilityUp, SameProcess: true })
            {
                continue;
            }

            IsCalm = false;
            if (node.Facts is { Awaited: true, Judged: AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityUnknown }
                && AvailabilityTiming.StillArriving(now.MonoMs - node.Facts.WatchedSinceMono, now.MonoMs - _arrivalMono))
            {
                continue;
            }

            if (!sampled
                && node.Address is { } address
                && evidence.SilentMs(address) is { } silent)
            {
                Feed(node, new NodeInput.Heard(now.MonoMs - silent), now, effects);
            }
            else
            {
                Feed(node, NodeInput.Tick.Now, now, effects);
            }

            // Another agent may have got the address of one that is gone.
            if (node.Address is { } last && _members.NodeOf(last) == node.Hello.NodeId)
            {
                RemoveDead(last, node.Facts, now, effects);
            }
        }

        foreach (var stranger in _members.Strangers())
        {
            RemoveDead(stranger, null, now, effects);
        }

        return effects;
    }

    /// <summary>An operator announces an absence; 0 ends it.</summary>
    public MembershipEffects Maintenance(NodeRecord node, SetMaintenance set, ClockReading now)
    {
        var effects = Enter(now);
        var announced = new MaintenanceSet
        {
            NodeId = node.Hello.NodeId,
            FromMs = now.WallMs,
            ToMs = set.ForMs == 0 ? 0 : now.WallMs + set.ForMs,
            Why = set.Why,
            Who = set.Who,
        };
        Announce(node, announced, now, effects);
        return effects;
    }

    /// <summary>The calendar announces an absence.</summary>
    public MembershipEffects Maintenance(MaintenanceDue due, ClockReading now)
    {
        var effects = Enter(now);
        foreach (var node in book.Nodes.Values)
        {
            if (due.Fits(node.Hello.Name, node.Hello.Labels.AsReadOnly()) && due.IsNews(node.Ledger.Maintenance.LastOrDefault()))
            {
                Announce(node, due.For(node.Hello.NodeId, now.WallMs), now, effects);
            }
        }

        return effects;
    }

    /// <summary>An operator removes a node and all that is known of it.</summary>
    public MembershipEffects Forget(NodeRecord node, string who, ClockReading now)
    {
        var effects = Enter(now);
        Forget(new NodeForgotten { NodeId = node.Hello.NodeId, TimeMs = now.WallMs, Who = who }, effects);
        return effects;
    }

    /// <summary>Is its link alive?</summary>
    public bool IsAlive(NodeRecord node, ClockReading now) => node.Facts.IsAlive(now.MonoMs, machine.Timing);

    /// <summary>The current evidence about a node.</summary>
    public Evidence EvidenceOf(NodeRecord node, ClockReading now)
    {
        var evidence = machine.EvidenceOf(node.Facts, now.MonoMs);
        evidence.MemberStatus = _members.StatusOf(node.Address);
        return evidence;
    }

    /// <summary>The schema stays with the aggregate; the rest that changes with every hello is no news.</summary>
    private static NodeHello Stripped(NodeHello hello, Address address)
    {
        var kept = hello.Clone();
        kept.Schema = null;
        kept.ClockMs = 0;
        kept.OldestUnackedSequence = 0;
        kept.Address = address.ToString();
        return kept;
    }

    private MembershipEffects Enter(ClockReading now)
    {
        var effects = new MembershipEffects();
        var heldUp = now.MonoMs - _last.MonoMs;
        if (heldUp > HeldUpMs)
        {
            NodeInput input = heldUp > BlindMs
                ? new NodeInput.SeedAbsent(_last.WallMs, Math.Max(_last.WallMs, now.WallMs))
                : new NodeInput.WatchResumed(heldUp);
            foreach (var node in book.Nodes.Values)
            {
                Feed(node, input, now, effects);
            }
        }

        _last = now;
        return effects;
    }

    private MembershipEffects About(Address address, NodeInput input, ClockReading now)
    {
        var effects = Enter(now);
        if (_members.NodeOf(address) is { } id && book.Find(id) is { } node)
        {
            Feed(node, input, now, effects);
        }

        return effects;
    }

    private void Feed(NodeRecord node, NodeInput input, ClockReading now, MembershipEffects effects)
    {
        var step = machine.NodeTransition(node.Facts, input, now);
        node.Facts = step.Facts;
        if (step.Change is { } change)
        {
            change.Evidence.MemberStatus = _members.StatusOf(node.Address);
            Write(change, effects);
            if (change.To is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft)
            {
                effects.AgentGone(change.NodeId, node.Facts.Incarnation);
            }
            else if (change.To is AvailabilityState.AvailabilitySuspect)
            {
                effects.AgentCutOff(change.NodeId, node.Facts.Incarnation);

                // It may be worse than that already.
                Feed(node, NodeInput.Tick.Now, now, effects);
            }
        }
    }

    private void RemoveDead(Address address, NodeObservations? node, ClockReading now, MembershipEffects effects)
    {
        if (_members.IsDead(address, node, now.MonoMs, machine.Timing))
        {
            effects.Down(address);
        }
    }

    private void Registered(NodeHello hello, NodeHello? before, Address? from, ClockReading now, MembershipEffects effects)
    {
        var loser = book.FindByName(hello.Name) is { } owner && owner.Hello.NodeId != hello.NodeId ? owner : null;
        Write(new NodeRegistered { Hello = hello, TimeMs = now.WallMs }, effects);
        effects.IdentityChanged(hello.NodeId);
        if (loser is not null)
        {
            effects.IdentityChanged(loser.Hello.NodeId);
        }

        if (before is null || before.Incarnation == hello.Incarnation)
        {
            return;
        }

        effects.AgentGone(before.NodeId, before.Incarnation);
        if (before.Address != hello.Address && from is { } old && _members.IsAgent(old) && _members.NodeOf(old) == hello.NodeId)
        {
            // The old process will not be heard of again; its member would block the cluster until it is removed.
            effects.Down(old);
        }
    }

    /// <summary>A peer was refused for what its certificate does not let it do.</summary>
    public MembershipEffects Refused(PeerRefused refused, ClockReading now)
    {
        var effects = Enter(now);
        Refuse((refused.Who, refused.Name, refused.Reason), refused.Who, now, effects);
        return effects;
    }

    private void Refuse(NodeHello hello, Address address, HelloRefused refusal, ClockReading now, MembershipEffects effects) =>
        Refuse((hello.NodeId, hello.Name, refusal.Text), $"{hello.NodeId} at {address}", now, effects);

    private void Refuse((string Id, string Name, string Text) key, string claimedBy, ClockReading now, MembershipEffects effects)
    {
        if (now.MonoMs - _refusedMono.GetValueOrDefault(key, NodeObservations.Never) < RefusalAgainMs)
        {
            return;
        }

        // Claims come from anybody with a certificate: what is remembered of them stays bounded.
        if (_refusedMono.Count >= MembershipState.MaxRefusals)
        {
            _refusedMono.Clear();
        }

        _refusedMono[key] = now.MonoMs;
        Write(
            new ClaimRefused { TimeMs = now.WallMs, Name = key.Name, ClaimedBy = claimedBy, Reason = key.Text },
            effects);
    }

    /// <param name="node">Who has the id or the name.</param>
    /// <param name="claims">Where the claim comes from: two processes can't have one port, so whoever spoke from there before speaks no
    /// more. Null: it comes from another seed.</param>
    /// <param name="now">The time by both clocks.</param>
    private NodeRegistration? Claimant(NodeRecord? node, Address? claims, ClockReading now)
    {
        if (node is null)
        {
            return null;
        }

        var speaks = IsAlive(node, now) && (claims?.Host is null || !claims.Equals(node.Address));
        var holds = speaks || node.Facts.SeenBy is not null
            || (node.Facts.Awaited && node.Facts.Judged is AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityUp);
        return new NodeRegistration(
            node.Hello.NodeId, node.Hello.Address, node.Facts.Incarnation, node.Hello.StartedMs, speaks, holds, node.Replaced);
    }

    private void Write(IMessage e, MembershipEffects effects)
    {
        book.Apply(e);
        effects.Persist(e);
    }
}
