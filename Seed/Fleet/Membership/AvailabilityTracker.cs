using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Routes member, link and agent events to the state machine of each node and collects the resulting effects. The owning actor provides the
/// clock, the journal and cluster access.
/// </summary>
/// <param name="state">The nodes and their availability history.</param>
/// <param name="stateMachine">Computes a node's state from its observations.</param>
internal sealed partial class AvailabilityTracker(MembershipState state, NodeStateMachine stateMachine)
{
    /// <summary>A gap between updates longer than this indicates that the seed process stalled.</summary>
    public const long StallThresholdMs = 1_500;

    /// <summary>A stall longer than this is recorded as a seed outage.</summary>
    private const long SeedOutageThresholdMs = 10_000;

    /// <summary>
    /// The maximum gap that is treated as a failover. A longer gap is recorded as a seed outage, because node outages could have gone
    /// undetected.
    /// </summary>
    private const long MaxFailoverMs = 120_000;

    private const string SuspendedReason = "no data: seed suspended or clock set forward";

    private readonly MemberTable _members = new();
    private readonly RecentDepartures _departures = new();
    private readonly RecentRejections _rejections = new();
    private ClockReading _lastActivity;
    private readonly ReconnectGrace _grace = new();

    public MembershipState State => state;

    /// <summary>Gets a function that returns the pool recorded for a node's valid certificate, or null if there is none.</summary>
    public Func<string, string?> GetPool { get; init; } = _ => null;

    /// <summary>Gets the name of the node on the seed's host, or an empty string if there is none.</summary>
    public string LocalNodeName { get; init; } = "";

    public AvailabilityCorrector Corrector => field ??= new(state, LocalNodeName);

    public NamesakeGuard Namesakes { get; } = new();

    public DeviceTracker Devices => field ??= new(this);

    public void SetTiming(FailureDetectionTimeouts timing) => stateMachine.Timing = timing;

    /// <summary>
    /// Called after recovery. Records the state as unknown for the period since a seed was last active, unless this seed is taking over
    /// from a peer.
    /// </summary>
    /// <param name="activeSinceMs">
    /// The wall-clock time since which this seed has been active alongside other seeds, or null for a standalone seed.
    /// </param>
    public MembershipEffects Start(ClockReading now, long? activeSinceMs = null)
    {
        var isTakeover = activeSinceMs <= state.LastSeedActivityMs && now.WallMs - state.LastSeedActivityMs < MaxFailoverMs;
        NodeInput outage = new NodeInput.SeedOffline(state.LastSeedActivityMs, Math.Max(now.WallMs, state.LastSeedActivityMs));
        _lastActivity = now;
        _lastTickMonotonicMs = now.MonotonicMs;
        Corrector.Impairments.ObservingSinceMonotonicMs = now.MonotonicMs;
        _grace.Start(state.Nodes.Count);
        _offlinePeriod = (state.LastSeedActivityMs, now.WallMs);
        var effects = new MembershipEffects();
        foreach (var node in state.Nodes.Values)
        {
            node.RestoreObservations();
            if (node.Address is { } address)
            {
                _members.Bind(address, node.Hello.NodeId);
            }

            // Check results are not transferred during a takeover.
            ApplyInput(node, isTakeover && !node.IsDevice ? new NodeInput.OwnershipTransferred() : outage, now, effects);
            effects.MarkIdentityChanged(node.Hello.NodeId);
        }

        return effects;
    }

    /// <summary>
    /// Handles an agent's hello message from <paramref name="address"/>. <paramref name="rejection"/> is null if the agent is admitted.
    /// </summary>
    public MembershipEffects HandleHello(NodeHello hello, Address address, ClockReading now, out HelloRefused? rejection)
    {
        var effects = BeginUpdate(now);
        hello = WithAssignedName(hello);
        var existing = state.Find(hello.NodeId);
        var nameOwner = CreateRegistration(state.FindByName(hello.Name), address, now);
        rejection = AdmissionPolicy.Evaluate(hello, CreateRegistration(existing, address, now), nameOwner)
            ?? (existing is not null && (IsAlive(existing, now) || existing.Observations.ObservingSeed is not null)
                ? AdmissionPolicy.DetectCopiedKey(hello, existing.Observations.Incarnation, existing.Address, address)
                : null);
        rejection = Namesakes.Review(hello, nameOwner, rejection, now);
        if (rejection is not null)
        {
            RecordRejection(hello, address, rejection, now, effects);
            return effects;
        }

        if (existing is { Observations.IsAwaitingContact: true })
        {
            _grace.OnReconnect(now);
        }

        var previousHello = existing?.Hello;
        var previousAddress = existing?.Address;
        var normalized = HelloNormalizer.Normalize(hello, address);
        if (previousHello is null || !previousHello.Equals(normalized))
        {
            RegisterNode(normalized, previousHello, previousAddress, now, effects);
        }

        var node = state.Find(hello.NodeId)!;
        if (previousHello is not null && previousHello.StartedMs != hello.StartedMs)
        {
            Corrector.Restarts.Review(node, hello, previousHello.StartedMs, new CorrectionRecorder(state, now, effects));
        }

        // A restarted agent can reuse the address of its previous process.
        var isAddressReused = address.Equals(previousAddress)
            && (previousHello!.Incarnation, previousHello.StartedMs) != (hello.Incarnation, hello.StartedMs);
        if (isAddressReused)
        {
            _departures.Remove(address);
        }

        var hasLeft = _departures.Contains(address, now.MonotonicMs);
        _members.Bind(address, hello.NodeId);
        var handshake = new NodeInput.HandshakeAccepted(hello.Incarnation, hasLeft, _members.GetState(address))
        {
            RebootReason = previousHello is not null && previousHello.StartedMs != hello.StartedMs ? RebootReasons.Find(hello) : null,
        };
        ApplyInput(node, handshake, now, effects);
        return effects;
    }

    public MembershipEffects HandleSample(NodeSampleReceived sample, IPeerActivityProvider evidence, ClockReading now)
    {
        var effects = BeginUpdate(now);
        if (state.Find(sample.NodeId) is { } node)
        {
            node.ClockSkewMs = sample.ClockSkewMs;
            node.LastArrival = new SampleArrival(sample.Sample.TimeMs, now.WallMs - sample.Sample.TimeMs);

            // The event for a new link can be lost or overtaken.
            if (node is { Observations.Link: LinkState.LinkBroken, Address: { } address } && evidence.GetIdleMs(address) is not null)
            {
                ApplyInput(node, new NodeInput.LinkOpened(), now, effects);
            }

            ApplyInput(node, new NodeInput.SampleReceived(sample.Incarnation), now, effects);
            UpdateStaleness(node, now, effects);
            var hasCollectorErrors = sample.CollectorErrors.Count > 0;
            if (hasCollectorErrors != node.HasCollectorErrors)
            {
                node.HasCollectorErrors = hasCollectorErrors;
                effects.MarkStatusChanged(sample.NodeId);
            }
        }

        return effects;
    }

    public MembershipEffects HandleBackfill(BackfillStored backfill, ClockReading now)
    {
        var effects = BeginUpdate(now);
        if (state.Find(backfill.NodeId) is { } node)
        {
            Corrector.ReviewSamples(node, backfill.Periods, now, effects);
        }

        return effects;
    }

    public MembershipEffects HandleMemberStatus(MemberStatusChanged change, ClockReading now)
    {
        var previous = _members.GetState(change.Address);
        _members.SetStatus(change.Address, change.Status, change.IsSeed);
        var isRemoved = change.Status == MemberStatus.Removed && previous != MemberState.None;
        return ApplyMemberChange(change.Address, previous, isRemoved ? MemberState.Removed : _members.GetState(change.Address), now);
    }

    public MembershipEffects HandleReachability(ReachabilityChanged change, ClockReading now)
    {
        var previous = _members.GetState(change.Address);
        _members.SetReachability(change.Address, change.IsReachable ? null : now.MonotonicMs);
        return ApplyMemberChange(change.Address, previous, _members.GetState(change.Address), now);
    }

    private MembershipEffects ApplyMemberChange(Address address, MemberState previous, MemberState current, ClockReading now) =>
        current == previous ? new MembershipEffects() : ApplyInputByAddress(address, new NodeInput.MemberChanged(current), now);

    /// <param name="isAgent">Whether the peer is an agent. In a large fleet, its handshake can follow its link by many seconds.</param>
    public MembershipEffects HandleLinkOpened(Address address, ClockReading now, bool isAgent = false)
    {
        if (isAgent)
        {
            _grace.OnAgentLink(now);
        }

        _departures.Remove(address);
        return ApplyInputByAddress(address, new NodeInput.LinkOpened(), now);
    }

    public MembershipEffects HandleLinkClosed(Address address, string detail, ClockReading now, bool willReconnect = false)
    {
        var effects = ApplyInputByAddress(address, new NodeInput.LinkClosed(detail, willReconnect), now);

        // The next tick of a seed that is behind may come only after the time to reconnect has passed.
        if (willReconnect && Corrector.Impairments.Condition.IsBehind && FindNode(address) is { } node && IsExpectedBack(node.Observations))
        {
            SuspendTimeouts(node, now, effects);
        }

        return effects;
    }

    /// <summary>Handles the graceful shutdown of the agent at the given address.</summary>
    public MembershipEffects HandleGracefulShutdown(Address address, ClockReading now)
    {
        _departures.Add(address, now.MonotonicMs);
        return ApplyInputByAddress(address, new NodeInput.ShutdownAnnounced(), now);
    }

    public MembershipEffects ReviewShutdowns(ClockReading now)
    {
        var effects = BeginUpdate(now);
        Corrector.Shutdowns.ReviewAll(new CorrectionRecorder(state, now, effects));
        return effects;
    }

    /// <summary>Starts maintenance in response to an operator request. A duration of 0 ends the current maintenance.</summary>
    public MembershipEffects HandleMaintenance(NodeRecord node, SetMaintenance request, ClockReading now)
    {
        var effects = BeginUpdate(now);
        var maintenance = new MaintenanceSet
        {
            NodeId = node.Hello.NodeId,
            FromMs = now.WallMs,
            ToMs = request.ForMs == 0 ? 0 : now.WallMs + request.ForMs,
            Reason = request.Reason,
            User = request.User,
        };
        ApplyMaintenance(node, maintenance, now, effects);
        return effects;
    }

    /// <summary>Applies a scheduled maintenance window to the matching nodes.</summary>
    public MembershipEffects HandleMaintenance(MaintenanceDue due, ClockReading now)
    {
        var effects = BeginUpdate(now);
        foreach (var node in state.Nodes.Values)
        {
            if (due.Matches(node.Hello.Name, node.Labels)
                && due.ShouldApply(node.History.MaintenanceWindows.LastOrDefault()))
            {
                ApplyMaintenance(node, due.CreateEvent(node.Hello.NodeId, now.WallMs), now, effects);
            }
        }

        return effects;
    }

    /// <summary>Removes a node and all of its data in response to an operator request.</summary>
    public MembershipEffects RemoveNode(NodeRecord node, string user, ClockReading now)
    {
        var effects = BeginUpdate(now);
        RemoveNode(new NodeForgotten { NodeId = node.Hello.NodeId, Name = node.Hello.Name, TimeMs = now.WallMs, User = user }, effects);
        return effects;
    }

    /// <summary>Returns true if this seed has had recent direct contact with the node's agent.</summary>
    public bool IsAlive(NodeRecord node, ClockReading now) => node.Observations.IsAlive(now.MonotonicMs, stateMachine.Timing);

    /// <summary>Returns the current liveness evidence for a node, including its cluster member status.</summary>
    public Evidence GetLivenessEvidence(NodeRecord node, ClockReading now)
    {
        var evidence = stateMachine.GetEvidence(node.Observations, now.MonotonicMs);
        evidence.MemberStatus = _members.GetStatus(node.Address);
        return evidence;
    }

    public MembershipEffects BeginUpdate(ClockReading now)
    {
        var effects = new MembershipEffects();
        var elapsedMs = now.MonotonicMs - _lastActivity.MonotonicMs;

        // The monotonic clock stops during a suspend. A clock that jumps forward looks the same, and its gap was not observed either.
        var suspendedMs = now.WallMs - _lastActivity.WallMs - elapsedMs;
        if (Math.Max(suspendedMs, elapsedMs) > SeedOutageThresholdMs)
        {
            Corrector.Impairments.ObservingSinceMonotonicMs = now.MonotonicMs;
            effects.AddSeedEvent(new SeedPaused(Math.Min(_lastActivity.WallMs, now.WallMs - elapsedMs), now.WallMs));
        }

        if (suspendedMs > SeedOutageThresholdMs)
        {
            Corrector.Impairments.RecordPause(suspendedMs, now.WallMs - elapsedMs);
            foreach (var node in state.Nodes.Values)
            {
                Corrector.ExcludeUnobserved(node, _lastActivity.WallMs, now.WallMs, SuspendedReason, now, effects);
            }
        }

        if (elapsedMs > StallThresholdMs)
        {
            Corrector.Impairments.RecordPause(elapsedMs, now.WallMs);
            _lastTickMonotonicMs += elapsedMs;
            foreach (var node in state.Nodes.Values)
            {
                ApplyPause(node, elapsedMs, now, effects);
            }
        }

        _lastActivity = now;
        return effects;
    }

    private void ApplyPause(NodeRecord node, long durationMs, ClockReading now, MembershipEffects effects)
    {
        var observed = node.Observations;
        if (durationMs <= SeedOutageThresholdMs
            || observed is { EvaluatedState: AvailabilityState.AvailabilityUnknown, IsAwaitingContact: true, IsDevice: false })
        {
            // The time of the last contact may be outdated. The next tick evaluates the timeouts after it has read the link's idle time.
            node.Observations = stateMachine.UpdateObservations(observed, new NodeInput.MonitoringResumed(durationMs), now);
            return;
        }

        var wasLost = observed.EvaluatedState is AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown;
        var outage = new NodeInput.SeedOffline(Math.Min(_lastActivity.WallMs, now.WallMs - durationMs), now.WallMs)
        {
            MaxReconnectMs = wasLost ? stateMachine.Timing.UnreachableAfterMs : durationMs,
        };
        ApplyInput(node, outage, now, effects);
    }

    private MembershipEffects ApplyInputByAddress(Address address, NodeInput input, ClockReading now)
    {
        var effects = BeginUpdate(now);
        if (FindNode(address) is { } node)
        {
            ApplyInput(node, input, now, effects);
        }

        return effects;
    }

    private NodeRecord? FindNode(Address address) => _members.GetNodeId(address) is { } id ? state.Find(id) : null;

    public void ApplyInput(NodeRecord node, NodeInput input, ClockReading now, MembershipEffects effects)
    {
        if (_grace.Ignores(node.Observations, input, now))
        {
            return;
        }

        // While live samples are dropped, the time of the last contact is outdated, so do not evaluate the timeouts here. The next tick
        // does that after it has read the idle time of the link.
        if (Corrector.Impairments.Condition.IsBehind && input is (NodeInput.MemberChanged or NodeInput.LinkOpened))
        {
            node.Observations = stateMachine.UpdateObservations(node.Observations, input, now);
            return;
        }

        var step = stateMachine.Apply(node.Observations, input, now);
        node.Observations = step.Observations;
        if (input is NodeInput.SeedOffline offline && step.Observations.State == AvailabilityState.AvailabilityLeft)
        {
            // The agent may have started in the meantime, and needs time to connect.
            var toMs = offline.ToMs + stateMachine.Timing.ReturnGraceMs;
            Corrector.ExcludeUnobserved(node, offline.FromMs, toMs, "no data: seed offline or waiting for the agent", now, effects);
        }

        if (step.Change is { } change)
        {
            if (change.To == AvailabilityState.AvailabilityDown && !node.IsDevice && node.History.FindOutageBeforeGap() is { } outage)
            {
                change.Reason = Client.Formatting.ReasonFormatter.FormatCurrent(outage.Reason);
                node.Observations = node.Observations with { Reason = change.Reason, EvaluatedReason = change.Reason };
            }

            node.IsStale = false;
            change.Evidence.MemberStatus = _members.GetStatus(node.Address);
            RaiseEvent(change, effects);
            Corrector.OnStateChanged(node, change, now, effects);
            if (change.To is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft)
            {
                effects.AddTerminatedAgent(change.NodeId, node.Observations.Incarnation);
            }
            else if (change.To is AvailabilityState.AvailabilitySuspect)
            {
                effects.AddDisconnectedAgent(change.NodeId, node.Observations.Incarnation);

                // Evaluate again because the next timeout may already have expired.
                ApplyInput(node, NodeInput.Tick.Instance, now, effects);
            }
        }
    }

    public string? FindPool(NodeHello hello) => NodeLifecycle.IsPermanent(hello.Labels) ? null : GetPool(hello.NodeId);

    public void RegisterNode(
        NodeHello hello, NodeHello? previousHello, Address? previousAddress, ClockReading now, MembershipEffects effects)
    {
        var previousNameOwner = state.FindByName(hello.Name) is { } owner && owner.Hello.NodeId != hello.NodeId ? owner : null;
        RaiseEvent(CreateRegisteredEvent(hello, FindPool(hello) ?? "", now), effects);
        effects.MarkIdentityChanged(hello.NodeId);
        if (previousNameOwner is not null)
        {
            effects.MarkIdentityChanged(previousNameOwner.Hello.NodeId);
        }

        if (previousHello is null || previousHello.Incarnation == hello.Incarnation)
        {
            return;
        }

        effects.AddTerminatedAgent(previousHello.NodeId, previousHello.Incarnation);
        if (previousHello.Address != hello.Address && previousAddress is { } oldAddress && _members.IsAgent(oldAddress)
            && _members.GetNodeId(oldAddress) == hello.NodeId)
        {
            // The old process will not reconnect, and its stale member entry would block the cluster until the entry is removed.
            effects.AddMemberToDown(oldAddress);
        }
    }

    /// <summary>Records that a peer was rejected because its certificate does not permit the operation.</summary>
    public MembershipEffects HandlePeerRejected(PeerRejected refused, ClockReading now)
    {
        var effects = BeginUpdate(now);
        RecordRejection((refused.Peer, refused.Name, refused.Reason), refused.Peer, now, effects);
        return effects;
    }

    private void RecordRejection(NodeHello hello, Address address, HelloRefused rejection, ClockReading now, MembershipEffects effects) =>
        RecordRejection((hello.NodeId, hello.Name, rejection.Text), $"{hello.NodeId} at {address}", now, effects);

    private void RecordRejection((string Id, string Name, string Text) key, string requester, ClockReading now, MembershipEffects effects)
    {
        if (_rejections.TryAdd(key, now.MonotonicMs))
        {
            RaiseEvent(new AdmissionRejected { TimeMs = now.WallMs, Name = key.Name, ClaimedBy = requester, Reason = key.Text }, effects);
        }
    }

    // Agents take precedence over devices in name conflicts.
    private NodeRegistration? CreateRegistration(NodeRecord? node, Address? requestAddress, ClockReading now) =>
        node is null or { IsDevice: true } ? null : AdmissionPolicy.CreateRegistration(node, requestAddress, IsAlive(node, now));

    public NodeRegistered CreateRegisteredEvent(NodeHello hello, string pool, ClockReading now) => new()
    {
        Hello = hello,
        TimeMs = now.WallMs,
        AssignedLabels = { Assigned.Get(hello.Name) },
        Pool = pool,
    };

    public void RaiseEvent(IMessage e, MembershipEffects effects)
    {
        state.Apply(e);
        effects.AddEvent(e);
    }
}
