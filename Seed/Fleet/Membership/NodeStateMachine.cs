namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>The result of applying an input to a node.</summary>
/// <param name="Change">The state transition, or null if the state did not change.</param>
internal readonly record struct NodeTransition(NodeObservations Observations, StateChanged? Change);

/// <summary>
/// Computes the availability of a single node. Each input updates the observations, <see cref="AvailabilityEvaluator"/> derives the state
/// from them, and a state change produces a transition with a reason and evidence. The class has no side effects and does not read the
/// clock.
/// </summary>
/// <param name="seedName">The observer name recorded in evidence.</param>
internal sealed class NodeStateMachine(string seedName, FailureDetectionTimeouts timing)
{
    public FailureDetectionTimeouts Timing { get; set; } = timing;

    public NodeTransition Apply(NodeObservations observations, NodeInput input, ClockReading now)
    {
        if (input is NodeInput.SeedOffline outage)
        {
            return ApplySeedOutage(observations, outage, now);
        }

        if (input is NodeInput.OwnershipTransferred)
        {
            return new NodeTransition(ApplyFailover(observations, now), null);
        }

        var updated = UpdateObservations(observations, input, now);
        if (updated.Incarnation == 0 && updated.State == AvailabilityState.AvailabilityUnspecified)
        {
            return new NodeTransition(updated, null);
        }

        // After a seed outage or failover, the member may belong to another process, so its events must not end the grace period.
        if (input is NodeInput.MemberChanged && updated.IsAwaitingContact)
        {
            return new NodeTransition(updated, null);
        }

        if (HasLeftCluster(updated))
        {
            updated = updated with { IsReportedLeft = true };
        }

        var (evaluatedState, reason) = AvailabilityEvaluator.Evaluate(updated, now, Timing);
        if (evaluatedState != updated.EvaluatedState)
        {
            updated = updated with
            {
                EvaluatedSinceMonotonicMs = now.MonotonicMs,
                SuspectSinceMonotonicMs = evaluatedState == AvailabilityState.AvailabilitySuspect
                    ? now.MonotonicMs
                    : updated.SuspectSinceMonotonicMs,
                EvaluatedState = evaluatedState,
                EvaluatedReason = reason,
            };
            if (evaluatedState == AvailabilityState.AvailabilityDown && updated.IsSameAgentProcess)
            {
                // After a timeout, traffic from the same address may come from a different process.
                updated = updated with { DisconnectedMonotonicMs = now.MonotonicMs, Link = LinkState.LinkSilent };
            }
        }

        updated = ClearObsoleteFlags(input is NodeInput.CheckState ? updated with { EvaluatedReason = reason } : updated);
        var (displayState, displayReason) = AvailabilityEvaluator.GetDisplayState(updated, now);
        if (input is NodeInput.CheckState
            || (input is NodeInput.MaintenanceScheduled && displayState == AvailabilityState.AvailabilityExpectedOff))
        {
            // The reason includes the result of the check or the maintenance end time, which may have changed.
            updated = updated with { Reason = displayReason };
        }

        if (input is NodeInput.SampleReceived && updated.ObservingSeed is { } peer && !observations.HasReceivedSample
            && updated.Reason == AvailabilityEvaluator.GetPeerReason(peer))
        {
            updated = updated with { Reason = reason };
        }

        return displayState == updated.State
            ? new NodeTransition(updated, null)
            : TransitionTo(updated, displayState, displayReason, now, now.WallMs);
    }

    public Evidence GetEvidence(NodeObservations observations, long monotonicMs) => new()
    {
        Observer = observations.ObservingSeed is { } peerSeed && !observations.IsAlive(monotonicMs, Timing) ? peerSeed : seedName,
        LastHeartbeatMs = observations.LastContactMs,
        LastSampleMs = observations.LastSampleMs,
        Link = GetLinkState(observations, monotonicMs),
        Detail = observations.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp ? observations.LinkCloseReason : "",
    };

    private LinkState GetLinkState(NodeObservations observations, long monotonicMs)
    {
        if (observations.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp)
        {
            return observations.Link;
        }

        if (observations.LastContactMonotonicMs == NodeObservations.UnsetTimestamp || observations.IsAwaitingContact)
        {
            return LinkState.LinkUnknown;
        }

        return monotonicMs - observations.InactiveSinceMonotonicMs > Timing.SuspectAfterMs ? LinkState.LinkSilent : LinkState.LinkAlive;
    }

    /// <summary>
    /// Detects a shutdown whose goodbye was lost. The link must have closed too, because gossip must neither hide nor end an outage.
    /// </summary>
    private static bool HasLeftCluster(NodeObservations node) => node is
    {
        Member: MemberState.Leaving,
        Link: LinkState.LinkBroken,
        WillReconnect: false,
        ObservingSeed: null,
        EvaluatedState: AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining or AvailabilityState.AvailabilitySuspect,
    };

    private static NodeObservations ClearObsoleteFlags(NodeObservations current) => current.EvaluatedState switch
    {
        AvailabilityState.AvailabilityUp when current.RebootReason is not null =>
            current with { RebootReason = null, HasRestarted = false },
        AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining when current.HasRestarted =>
            current with { HasRestarted = false },

        // The node has outlived its member, so the removal says nothing about a later outage.
        AvailabilityState.AvailabilityUp when current.Member == MemberState.Removed => current with { Member = MemberState.None },
        AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft when current.HasReceivedSample =>
            current with { HasReceivedSample = false },
        _ => current,
    };

    private NodeTransition TransitionTo(NodeObservations observations, AvailabilityState to, string reason, ClockReading now, long atMs)
    {
        // Keep transitions in order even if the wall clock was set back.
        var transitionMs = Math.Max(atMs, observations.StateSinceMs);
        var change = new StateChanged
        {
            NodeId = observations.NodeId,
            Name = observations.Name,
            TimeMs = transitionMs,
            From = observations.State,
            To = to,
            Reason = reason,
            Evidence = GetEvidence(observations, now.MonotonicMs),
        };
        return new NodeTransition(observations with { State = to, StateSinceMs = transitionMs, Reason = reason }, change);
    }

    /// <summary>
    /// Marks the node as unknown for a period in which no seed was running. A graceful shutdown is the only observation that remains valid.
    /// </summary>
    private NodeTransition ApplySeedOutage(NodeObservations observations, NodeInput.SeedOffline outage, ClockReading now)
    {
        var hasLeft = observations.EvaluatedState == AvailabilityState.AvailabilityLeft;
        var reason = outage.Reason
            ?? $"no data: seed offline from {TimestampFormat.Format(outage.FromMs)} to {TimestampFormat.Format(outage.ToMs)} UTC";
        var updated = ResetContact(observations, now) with { MaxReconnectMs = outage.MaxReconnectMs };
        if (hasLeft)
        {
            return new NodeTransition(updated, null);
        }

        updated = updated with
        {
            EvaluatedState = AvailabilityState.AvailabilityUnknown,
            EvaluatedReason = reason,
            EvaluatedSinceMonotonicMs = now.MonotonicMs,
        };
        var isInMaintenance = observations.State == AvailabilityState.AvailabilityExpectedOff && observations.IsInMaintenance(now.WallMs);
        return isInMaintenance || observations.State is AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityUnspecified
            ? new NodeTransition(updated, null)
            : TransitionTo(updated, AvailabilityState.AvailabilityUnknown, reason, now, outage.FromMs);
    }

    /// <summary>Retains the current state after a failover until the node makes contact or the grace period expires.</summary>
    private static NodeObservations ApplyFailover(NodeObservations observations, ClockReading now)
    {
        var sinceMonotonicMs = now.MonotonicMs - Math.Max(0, now.WallMs - observations.StateSinceMs);
        return ResetContact(observations, now) with
        {
            EvaluatedState = observations.EvaluatedState == AvailabilityState.AvailabilityExpectedOff
                ? AvailabilityState.AvailabilityUnknown
                : observations.EvaluatedState,
            EvaluatedSinceMonotonicMs = sinceMonotonicMs,
            SuspectSinceMonotonicMs = sinceMonotonicMs,
            HasReceivedSample = observations.EvaluatedState == AvailabilityState.AvailabilityUp,
        };
    }

    /// <summary>Discards all connection observations except a graceful shutdown.</summary>
    private static NodeObservations ResetContact(NodeObservations current, ClockReading now) => current with
    {
        IsAwaitingContact = current.EvaluatedState != AvailabilityState.AvailabilityLeft,
        MonitoredSinceMonotonicMs = now.MonotonicMs,
        LastContactMonotonicMs = NodeObservations.UnsetTimestamp,
        LastSampleMonotonicMs = NodeObservations.UnsetTimestamp,
        Link = LinkState.LinkUnknown,
        DisconnectedMonotonicMs = NodeObservations.UnsetTimestamp,
        HasReceivedSample = false,
        ReconnectedMonotonicMs = NodeObservations.UnsetTimestamp,
        HasRestarted = false,
    };

    /// <summary>Records an input without evaluating the state.</summary>
    public NodeObservations UpdateObservations(NodeObservations current, NodeInput input, ClockReading now) => input switch
    {
        NodeInput.CheckState check => current with { CheckState = check, Incarnation = DeviceNode.Incarnation },
        NodeInput.SampleReceived when current.IsDevice => current with { LastSampleMs = now.WallMs },
        NodeInput.SampleReceived s when s.Incarnation == current.Incarnation && !current.HasLeft => ApplySample(current, now),
        NodeInput.FrameReceived s when s.AtMonotonicMs > current.LastContactMonotonicMs && current.IsSameAgentProcess =>
            RecordContact(current, s.AtMonotonicMs, now),
        NodeInput.HandshakeAccepted { HasLeft: true } h => current with
        {
            Incarnation = h.Incarnation,
            HasLeft = true,
            IsAwaitingContact = false,
            DisconnectedMonotonicMs = now.MonotonicMs,
            Link = LinkState.LinkBroken,
        },
        NodeInput.HandshakeAccepted h => ApplyHandshake(current, h.Incarnation, now, Timing) with
        {
            Member = h.Member,
            RebootReason = h.RebootReason ?? current.RebootReason,
        },
        NodeInput.MemberChanged m => current with { Member = m.State },
        NodeInput.LinkOpened => current with { Link = LinkState.LinkAlive },
        NodeInput.LinkClosed c => current with
        {
            DisconnectedMonotonicMs = now.MonotonicMs,
            LinkCloseReason = c.Detail,
            Link = LinkState.LinkBroken,
            WillReconnect = c.WillReconnect,
        },
        NodeInput.ShutdownAnnounced => current with { HasLeft = true, ReconnectedMonotonicMs = NodeObservations.UnsetTimestamp },
        NodeInput.MaintenanceScheduled m =>
            current with { MaintenanceFromMs = m.FromMs, MaintenanceToMs = m.ToMs, MaintenanceReason = m.Reason },
        NodeInput.MonitoringResumed r => ApplyPause(current, r, now),
        NodeInput.PeerObservation e => ApplyPeerObservation(current, e, now),

        // These inputs are stale, or change only the state and not the observations.
        NodeInput.SampleReceived or NodeInput.FrameReceived or NodeInput.Tick or NodeInput.SeedOffline
            or NodeInput.OwnershipTransferred => current,
    };

    /// <summary>Excludes a pause from all timeouts. Restarting the timeouts instead would let repeated pauses hide an outage.</summary>
    private static NodeObservations ApplyPause(NodeObservations current, NodeInput.MonitoringResumed pause, ClockReading now)
    {
        var isUnavailable = current.EvaluatedState is AvailabilityState.AvailabilitySuspect or AvailabilityState.AvailabilityUnreachable
            or AvailabilityState.AvailabilityDown;
        return current with
        {
            MonitoredSinceMonotonicMs = Postpone(current.InactiveSinceMonotonicMs),
            EvaluatedSinceMonotonicMs = isUnavailable ? Postpone(current.EvaluatedSinceMonotonicMs) : current.EvaluatedSinceMonotonicMs,
            DisconnectedMonotonicMs = Postpone(current.DisconnectedMonotonicMs),
            ReconnectedMonotonicMs = Postpone(current.ReconnectedMonotonicMs),
        };

        long Postpone(long startMs) =>
            startMs == NodeObservations.UnsetTimestamp ? startMs : Math.Min(now.MonotonicMs, startMs + pause.PauseDurationMs);
    }

    /// <summary>
    /// Applies evidence from a peer seed. Peer evidence counts as contact, so timeouts start when the peer stops receiving samples.
    /// </summary>
    private NodeObservations ApplyPeerObservation(NodeObservations current, NodeInput.PeerObservation e, ClockReading now) => current with
    {
        ObservingSeed = e.SeedName,
        MonitoredSinceMonotonicMs = e.SeedName is null && current.ObservingSeed is not null
            ? now.MonotonicMs
            : current.MonitoredSinceMonotonicMs,
        Incarnation = current.Incarnation == 0 ? e.Incarnation : current.Incarnation,
        IsAwaitingContact = current.IsAwaitingContact && e.SeedName is null && !e.HasLeft,
        HasLeft = e.SeedName is null && current.HasLeft,
        IsReportedLeft = e.SeedName is null && (current.IsReportedLeft || (e.HasLeft && !current.IsAlive(now.MonotonicMs, Timing))),
    };

    private static NodeObservations RecordContact(NodeObservations current, long monotonicMs, ClockReading now) => current with
    {
        IsReportedLeft = false,
        LastContactMonotonicMs = monotonicMs,
        LastContactMs = now.ToWallMs(monotonicMs),
        IsAwaitingContact = false,
        Link = LinkState.LinkAlive,
        DisconnectedMonotonicMs = NodeObservations.UnsetTimestamp,
        LinkCloseReason = "",
    };

    private static NodeObservations ApplySample(NodeObservations current, ClockReading now)
    {
        // The sample was still queued when its link closed. A new link is reported by a separate event.
        if (current.Link == LinkState.LinkBroken)
        {
            return current with { LastSampleMs = now.WallMs };
        }

        return RecordContact(current, now.MonotonicMs, now) with
        {
            LastSampleMonotonicMs = now.MonotonicMs,
            LastSampleMs = now.WallMs,
            HasReceivedSample = true,
            ReconnectedMonotonicMs = NodeObservations.UnsetTimestamp,

            // The agent is still running, so a later crash must not be mistaken for a shutdown.
            Member = current.Member == MemberState.Leaving ? MemberState.None : current.Member,
        };
    }

    private static NodeObservations ApplyHandshake(
        NodeObservations current, ulong incarnation, ClockReading now, FailureDetectionTimeouts timing)
    {
        var isSameIncarnation = incarnation == current.Incarnation;
        var isRejoining = current.EvaluatedState is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft
            or AvailabilityState.AvailabilityUnknown;
        var wasUnavailable = isRejoining
            || current.EvaluatedState is AvailabilityState.AvailabilitySuspect or AvailabilityState.AvailabilityUnreachable;
        return RecordContact(current, now.MonotonicMs, now) with
        {
            Incarnation = incarnation,
            HasReceivedSample = current.HasReceivedSample && isSameIncarnation && !isRejoining,
            ReconnectedMonotonicMs = !wasUnavailable
                ? NodeObservations.UnsetTimestamp
                : current.IsReconnecting(now.MonotonicMs, timing) ? current.ReconnectedMonotonicMs : now.MonotonicMs,
            HasRestarted = current.HasRestarted || (!isSameIncarnation && current.Incarnation != 0),
            HasLeft = false,
        };
    }
}
