namespace ClusterMonitor.Seed.Membership;

/// <summary>The result of one input.</summary>
/// <param name="Change">The transition, if the state changed.</param>
internal readonly record struct NodeTransition(NodeObservations Facts, StateChanged? Change);

/// <summary>
/// Membership as availability, for one node. An input changes the facts; the state follows from the facts by
/// <see cref="StateRules"/>; a state that differs from the last one is a transition, with its reason and evidence.
/// Pure: time is in the arguments.
/// </summary>
/// <param name="seedName">Who observes, for the evidence.</param>
/// <param name="timing">How long is too long.</param>
internal sealed class NodeStateMachine(string seedName, AvailabilityTiming timing)
{
    /// <summary>
    /// A sample may have waited in a mailbox while its link broke. So for this long after the break it proves nothing
    /// about the link; a new link announces itself anyway.
    /// </summary>
    private const long StragglerMs = 500;

    /// <summary>How long is too long.</summary>
    public AvailabilityTiming Timing => timing;

    /// <summary>Takes one input in.</summary>
    public NodeTransition NodeTransition(NodeObservations facts, NodeInput input, ClockReading now)
    {
        if (input is NodeInput.SeedAbsent absent)
        {
            return Miss(facts, absent, now);
        }

        if (input is NodeInput.TakenOver)
        {
            return new NodeTransition(TakeOver(facts, now), null);
        }

        var known = Learn(facts, input, now);
        if (known.Incarnation == 0 && known.State == AvailabilityState.AvailabilityUnspecified)
        {
            return new NodeTransition(known, null);
        }

        var (judged, reason) = StateRules.Of(known, now, timing);
        if (judged != known.Judged)
        {
            known = known with
            {
                JudgedMono = now.MonoMs,
                SuspectMono = judged == AvailabilityState.AvailabilitySuspect ? now.MonoMs : known.SuspectMono,
                Judged = judged,
                JudgedReason = reason,
            };
            if (judged == AvailabilityState.AvailabilityDown && known.SameProcess)
            {
                // Whatever comes from there after such a silence may be another process.
                known = known with { BrokenMono = now.MonoMs, Link = LinkState.LinkSilent };
            }
        }

        known = Settle(known);
        var (shown, shownReason) = StateRules.Show(known, now);
        if (input is NodeInput.Maintenance && shown == known.State && shown == AvailabilityState.AvailabilityExpectedOff)
        {
            // The reason names the end of the maintenance, which has moved.
            known = known with { Reason = shownReason };
        }

        return shown == known.State
            ? new NodeTransition(known, null)
            : Change(known, shown, shownReason, now, now.WallMs);
    }

    /// <summary>The current evidence.</summary>
    public Evidence EvidenceOf(NodeObservations facts, long monoMs) => new()
    {
        Observer = facts.SeenBy is { } other && !facts.IsAlive(monoMs, timing) ? other : seedName,
        LastHeartbeatMs = facts.HeardMs,
        LastSampleMs = facts.SampleMs,
        Link = LinkOf(facts, monoMs),
        Detail = facts.BrokenMono != NodeObservations.Never ? facts.LinkDetail : "",
    };

    private LinkState LinkOf(NodeObservations facts, long monoMs)
    {
        if (facts.BrokenMono != NodeObservations.Never)
        {
            return facts.Link;
        }

        if (facts.HeardMono == NodeObservations.Never || facts.Awaited)
        {
            return LinkState.LinkUnknown;
        }

        return monoMs - facts.SilentSinceMono > timing.OverdueMs ? LinkState.LinkSilent : LinkState.LinkAlive;
    }

    /// <summary>Clears the facts that the new state makes obsolete.</summary>
    private static NodeObservations Settle(NodeObservations f) => f.Judged switch
    {
        AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining when f.Restarted => f with { Restarted = false },
        AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft when f.Confirmed => f with { Confirmed = false },
        _ => f,
    };

    private NodeTransition Change(NodeObservations facts, AvailabilityState to, string reason, ClockReading now, long atMs)
    {
        // A clock that was stepped back must not put a transition before the last one.
        var at = Math.Max(atMs, facts.SinceMs);
        var change = new StateChanged
        {
            NodeId = facts.NodeId,
            Name = facts.Name,
            TimeMs = at,
            From = facts.State,
            To = to,
            Reason = reason,
            Evidence = EvidenceOf(facts, now.MonoMs),
        };
        return new NodeTransition(facts with { State = to, SinceMs = at, Reason = reason }, change);
    }

    /// <summary>
    /// No seed was watching: the facts from before are neither true nor false. Only a goodbye keeps its meaning.
    /// </summary>
    private NodeTransition Miss(NodeObservations facts, NodeInput.SeedAbsent absent, ClockReading now)
    {
        var left = facts.Judged == AvailabilityState.AvailabilityLeft;
        var reason = $"no seed was watching from {TimestampFormat.Time(absent.FromMs)} to {TimestampFormat.Time(absent.ToMs)} UTC";
        var known = Await(facts, now);
        if (left)
        {
            return new NodeTransition(known, null);
        }

        known = known with { Judged = AvailabilityState.AvailabilityUnknown, JudgedReason = reason, JudgedMono = now.MonoMs };
        var expected = facts.State == AvailabilityState.AvailabilityExpectedOff && facts.InMaintenance(now.WallMs);
        return expected || facts.State is AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityUnspecified
            ? new NodeTransition(known, null)
            : Change(known, AvailabilityState.AvailabilityUnknown, reason, now, absent.FromMs);
    }

    /// <summary>Seeds watched, so the state stays as it is until the node is heard, or has had time for that.</summary>
    private static NodeObservations TakeOver(NodeObservations facts, ClockReading now)
    {
        var since = now.MonoMs - Math.Max(0, now.WallMs - facts.SinceMs);
        return Await(facts, now) with
        {
            Judged = facts.Judged == AvailabilityState.AvailabilityExpectedOff ? AvailabilityState.AvailabilityUnknown : facts.Judged,
            JudgedMono = since,
            SuspectMono = since,
            Confirmed = facts.Judged == AvailabilityState.AvailabilityUp,
        };
    }

    /// <summary>Nothing that was seen before holds any longer, except a goodbye.</summary>
    private static NodeObservations Await(NodeObservations f, ClockReading now) => f with
    {
        Awaited = f.Judged != AvailabilityState.AvailabilityLeft,
        WatchedSinceMono = now.MonoMs,
        HeardMono = NodeObservations.Never,
        SampleMono = NodeObservations.Never,
        Link = LinkState.LinkUnknown,
        BrokenMono = NodeObservations.Never,
        Confirmed = false,
        ReturnedMono = NodeObservations.Never,
        Restarted = false,
    };

    private NodeObservations Learn(NodeObservations f, NodeInput input, ClockReading now) => input switch
    {
        NodeInput.Sample s when s.Incarnation == f.Incarnation && !f.Goodbye => LearnSample(f, now),
        NodeInput.Heard s when s.AtMonoMs > f.HeardMono && f.SameProcess => Heard(f, s.AtMonoMs, now),
        NodeInput.Hello h => LearnHello(f, h.Incarnation, now, timing),
        NodeInput.LinkOpened => f with { Link = LinkState.LinkAlive },
        NodeInput.LinkClosed c => f with { BrokenMono = now.MonoMs, LinkDetail = c.Detail, Link = LinkState.LinkBroken },
        NodeInput.Goodbye => f with { Goodbye = true, ReturnedMono = NodeObservations.Never },
        NodeInput.Maintenance m => f with { MaintenanceFromMs = m.FromMs, MaintenanceToMs = m.ToMs, MaintenanceWhy = m.Why },
        NodeInput.WatchResumed r => LearnPause(f, r.HeldUpMs, now),
        NodeInput.Elsewhere e => LearnElsewhere(f, e, now),
        _ => f,
    };

    /// <summary>Nodes that were present get a fresh start; for absent nodes the time goes on from where it stopped.</summary>
    private static NodeObservations LearnPause(NodeObservations f, long heldUpMs, ClockReading now) =>
        f.Judged is AvailabilityState.AvailabilitySuspect or AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown
            ? f with { WatchedSinceMono = f.SilentSinceMono + heldUpMs, JudgedMono = f.JudgedMono + heldUpMs }
            : f with { WatchedSinceMono = now.MonoMs };

    /// <summary>The evidence of another seed was a sign of life as well: silence counts from its end.</summary>
    private NodeObservations LearnElsewhere(NodeObservations f, NodeInput.Elsewhere e, ClockReading now) => f with
    {
        SeenBy = e.By,
        WatchedSinceMono = e.By is null && f.SeenBy is not null ? now.MonoMs : f.WatchedSinceMono,
        Incarnation = f.Incarnation == 0 ? e.Incarnation : f.Incarnation,
        Awaited = f.Awaited && e.By is null && !e.Left,
        Goodbye = e.By is null && f.Goodbye,
        LeftElsewhere = e.By is null && (f.LeftElsewhere || (e.Left && !f.IsAlive(now.MonoMs, timing))),
    };

    private static NodeObservations Heard(NodeObservations f, long monoMs, ClockReading now) => f with
    {
        LeftElsewhere = false,
        HeardMono = monoMs,
        HeardMs = now.WallOf(monoMs),
        Awaited = false,
        Link = LinkState.LinkAlive,
        BrokenMono = NodeObservations.Never,
        LinkDetail = "",
    };

    private static NodeObservations LearnSample(NodeObservations f, ClockReading now)
    {
        if (f.BrokenMono != NodeObservations.Never && now.MonoMs - f.BrokenMono < StragglerMs)
        {
            return f with { SampleMs = now.WallMs };
        }

        return Heard(f, now.MonoMs, now) with
        {
            SampleMono = now.MonoMs,
            SampleMs = now.WallMs,
            Confirmed = true,
            ReturnedMono = NodeObservations.Never,
        };
    }

    private static NodeObservations LearnHello(NodeObservations f, ulong incarnation, ClockReading now, AvailabilityTiming timing)
    {
        var same = incarnation == f.Incarnation;
        var returns = f.Judged is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft
            or AvailabilityState.AvailabilityUnknown;
        var away = returns || f.Judged is AvailabilityState.AvailabilitySuspect or AvailabilityState.AvailabilityUnreachable;
        return Heard(f, now.MonoMs, now) with
        {
            Incarnation = incarnation,
            Confirmed = f.Confirmed && same && !returns,
            ReturnedMono = !away ? NodeObservations.Never : f.IsReturning(now.MonoMs, timing) ? f.ReturnedMono : now.MonoMs,
            Restarted = f.Restarted || (!same && f.Incarnation != 0),
            Goodbye = false,
        };
    }
}
