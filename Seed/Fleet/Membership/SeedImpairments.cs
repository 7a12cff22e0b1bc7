using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Decides when the seed could not observe its nodes, because it was cut off, paused or behind. No other component makes this decision.
/// </summary>
/// <param name="localNodeName">The name of the node on the seed's host, or empty if there is none.</param>
internal sealed class SeedImpairments(MembershipState state, string localNodeName)
{
    /// <summary>Events that are at most this far apart are assumed to have the same cause.</summary>
    public const long MarginMs = 10_000;

    /// <summary>The longest time that agents have to reconnect after an impairment.</summary>
    public const long ReconnectGraceMs = 60_000;

    public const string OverloadReason = "the seed was overloaded";

    private const string PauseReason = "the seed was suspended or starved of CPU";

    private const long MinReportedPauseMs = 30_000;
    private const long WarningLifetimeMs = 300_000;
    private const int MaxPeriods = 100;

    private readonly List<SeedImpairment> _periods = [];
    private long _lastPauseEndMs;
    private long _pausedMs;
    private (long EndMs, long DurationMs)? _lastLongPause;

    public IReadOnlyList<SeedImpairment> Periods => _periods;

    public SeedCondition Condition { get; private set; } = SeedCondition.Normal;

    /// <summary>Gets a value indicating whether no remote agent is reporting and the last two or more were lost together.</summary>
    public bool HasLostAllAgents { get; private set; }

    /// <summary>Gets the monotonic time since which the seed has been running and keeping up.</summary>
    public long ObservingSinceMonotonicMs { get; set; }

    /// <summary>Gets the monotonic time of the latest reconnect while agents were still reconnecting after an impairment.</summary>
    public long AdmittedMonotonicMs { get; private set; } = NodeObservations.UnsetTimestamp;

    /// <summary>Returns a warning after long pauses, or an empty string. Pauses cause no state change for rules to alert on.</summary>
    public string GetWarning(long nowMs) => _lastLongPause is var (endMs, durationMs) && nowMs - endMs is >= 0 and < WarningLifetimeMs
        ? $"the seed lost contact with its agents for {Durations.Format(durationMs)} until {TimestampFormat.Format(endMs)} UTC, "
            + "because it was suspended or starved of CPU, or its clock jumped"
        : "";

    /// <summary>Returns the ongoing impairment that may explain the outage of a node, or an empty string.</summary>
    public string Describe(NodeRecord node, long nowMs)
    {
        if (node is not { IsDevice: false, Observations.State: AvailabilityUnreachable or AvailabilityDown }
            || node.History.FindLastDeparture() is not { } departure || WasClosedByPeer(departure))
        {
            return "";
        }

        // A seed that is only behind still detects activity on every open link, so overload does not explain an outage.
        var period = _periods.FindLast(p => p.Reason != OverloadReason && Math.Abs(nowMs - p.ToMs) <= MarginMs
            && departure.TimeMs >= p.FromMs - (p.UnconfirmedNodeIds is null ? 0 : MarginMs) && departure.TimeMs <= p.ReconnectDeadlineMs);
        return period?.Reason ?? "";
    }

    public void RecordPause(long durationMs, long nowMs)
    {
        // Short pauses are part of a backlog, which has its own period and alert.
        if (Condition.IsBehind && durationMs < MarginMs)
        {
            return;
        }

        Add(new SeedImpairment(nowMs - durationMs, nowMs, PauseReason));
        _pausedMs = durationMs + (Math.Abs(nowMs - durationMs - _lastPauseEndMs) <= MarginMs ? _pausedMs : 0);
        _lastPauseEndMs = nowMs;
        if (_pausedMs >= MinReportedPauseMs)
        {
            _lastLongPause = (nowMs, _pausedMs);
        }
    }

    /// <summary>Extends the latest impairment while the agents that it disconnected are still reconnecting.</summary>
    public void RecordReturn(NodeRecord node, ClockReading now)
    {
        if (_periods is [.., var period] && node.History.FindLastDeparture()?.TimeMs >= period.FromMs
            && FailureDetectionTimeouts.AreAgentsReconnecting(now.WallMs - period.ToMs, now.WallMs - period.AdmittedMs, state.Nodes.Count))
        {
            _periods[^1] = period with { AdmittedMs = now.WallMs };
            AdmittedMonotonicMs = now.MonotonicMs;
        }
    }

    /// <summary>Updates <see cref="Condition"/>, and extends the periods that are ongoing.</summary>
    /// <param name="remoteContactMs">The time at which the seed last reached a host other than its agents, if it has.</param>
    public void Update(bool areAllNodesHealthy, SeedLoad load, long? remoteContactMs, ClockReading now)
    {
        var nodes = state.Nodes.Values;
        if (load.IsBehind)
        {
            ObservingSinceMonotonicMs = now.MonotonicMs;
        }

        if (load.DelaysConnections)
        {
            Add(new SeedImpairment(now.WallMs - load.DelayMs, now.WallMs, OverloadReason));
        }

        var lost = areAllNodesHealthy ? [] : FindLostAgents(nodes);
        HasLostAllAgents = lost.Count > 1;
        long? isolatedSinceMs = null;
        if (HasLostAllAgents)
        {
            // A node becomes suspect some time after its last heartbeat.
            var departure = lost.Select(agent => agent.Departure).MaxBy(change => change.TimeMs)!;
            var fromMs = departure.TimeMs - (departure.To == AvailabilitySuspect ? LinkFailureDetector.MaxIdleMs : 0);
            var reachedMs = FindFirstContactMs(departure.TimeMs, remoteContactMs, now);
            Add(new SeedImpairment(fromMs, now.WallMs, SeedCondition.IsolationReason)
            {
                UnconfirmedNodeIds = [.. lost.Select(agent => agent.Node.Hello.NodeId)],
                ReachedMs = reachedMs,
            });

            // After a restart, the agents are unknown until they have had time to connect.
            var silentCount = lost.Count(
                agent => agent.Node.Observations.State != AvailabilityUnknown && !WasClosedByPeer(agent.Departure));
            isolatedSinceMs = silentCount > 1 && reachedMs is null ? Condition.IsolatedSinceMs ?? fromMs : null;
        }

        Condition = new SeedCondition
        {
            IsolatedSinceMs = isolatedSinceMs,
            HasLostAgents = lost.Count(
                agent => agent.Node.Observations.State != AvailabilityUnknown || agent.Departure.To != AvailabilityUnknown) > 1,
            BacklogMs = load.DelayMs,
            UnobservedCount = load.IsBehind ? nodes.Count(node => node.IsStale || node.Observations.State == AvailabilityUnknown) : 0,
        };
    }

    /// <summary>Returns the time of the first contact. It is persisted, because a notification is not sent again after a restart.</summary>
    private long? FindFirstContactMs(long lostMs, long? lastContactMs, ClockReading now)
    {
        if (state.RemoteContactMs <= lostMs || state.RemoteContactMs > now.WallMs)
        {
            state.RemoteContactMs = lastContactMs > lostMs ? lastContactMs.Value : 0;
        }

        return state.RemoteContactMs > 0 ? state.RemoteContactMs : null;
    }

    /// <summary>A connection closed by the peer indicates that the seed was reachable.</summary>
    private static bool WasClosedByPeer(StateChanged departure) => departure.Evidence?.Link is null or LinkState.LinkBroken;

    /// <summary>
    /// Returns the remote agents that were lost last and together, or none if any is still reporting. This is derived from the history,
    /// because a seed is often restarted to repair its network.
    /// </summary>
    private List<(NodeRecord Node, StateChanged Departure)> FindLostAgents(IEnumerable<NodeRecord> nodes)
    {
        if (nodes.Any(node => node.Observations.State == AvailabilityUp && IsRemote(node)))
        {
            return [];
        }

        List<(NodeRecord Node, StateChanged Departure)> lost = [];
        foreach (var node in nodes.Where(IsRemote))
        {
            if (node.History.FindLastDeparture() is { } departure)
            {
                lost.Add((node, departure));
            }
        }

        // An agent that was stopped cleanly after the others were lost proves that the seed was still reachable.
        var latestMs = lost.Max(agent => (long?)agent.Departure.TimeMs) ?? 0;
        return lost.FindAll(agent => agent.Node.Observations.State != AvailabilityLeft && latestMs - agent.Departure.TimeMs <= MarginMs);
    }

    private bool IsRemote(NodeRecord node) => !node.IsDevice && !node.HasLoopbackAddress && node.Hello.Name != localNodeName;

    private void Add(SeedImpairment period)
    {
        // Periods in the future were recorded while the clock was ahead.
        _periods.RemoveAll(other => other.ToMs > period.ToMs + MarginMs);

        // Pauses are not merged, because the seed was observing between them.
        if (period.Reason != PauseReason
            && _periods.FindLast(other => other.Reason == period.Reason) is { } last && period.FromMs <= last.ToMs)
        {
            _periods.Remove(last);
            period = period with { FromMs = Math.Min(last.FromMs, period.FromMs), ReachedMs = last.ReachedMs ?? period.ReachedMs };
        }

        _periods.Add(period);
        if (_periods.Count > MaxPeriods)
        {
            _periods.RemoveAt(0);
        }
    }
}
