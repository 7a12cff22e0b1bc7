using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>A period in which the seed may have been unable to observe a running node. Times are in Unix milliseconds.</summary>
internal sealed record SeedImpairment(long FromMs, long ToMs, string Reason)
{
    /// <summary>Gets the lost agents that have not yet shown that they kept running, or null if this is not an isolation.</summary>
    public HashSet<string>? UnconfirmedNodeIds { get; init; }
}

/// <summary>
/// Decides when the seed could not observe its nodes, because it was cut off, paused or behind. No other component makes this decision.
/// </summary>
/// <param name="localNodeName">The name of the node on the seed's host, or empty if there is none.</param>
internal sealed class SeedImpairments(string localNodeName)
{
    /// <summary>Events that are at most this far apart are assumed to have the same cause.</summary>
    public const long MarginMs = 10_000;

    /// <summary>The time that agents have to reconnect after an impairment.</summary>
    public const long ReconnectGraceMs = 60_000;

    public const string OverloadReason = "the seed was overloaded";

    private const string PauseReason = "the seed was suspended or starved of CPU";

    /// <summary>The minimum total duration of consecutive pauses that can cause false outages.</summary>
    private const long MinPausedMs = 5_000;

    private const long MinReportedPauseMs = 30_000;
    private const long WarningLifetimeMs = 300_000;
    private const int MaxPeriods = 100;

    private readonly List<SeedImpairment> _periods = [];
    private SeedImpairment? _pauses;
    private long _pausedMs;
    private (long EndMs, long DurationMs)? _lastLongPause;

    public IReadOnlyList<SeedImpairment> Periods => _periods;

    public SeedCondition Condition { get; private set; } = SeedCondition.Normal;

    /// <summary>Gets a value indicating whether no remote agent is reporting and the last two or more were lost together.</summary>
    public bool HasLostAllAgents { get; private set; }

    /// <summary>Gets the monotonic time since which the seed has been running and keeping up.</summary>
    public long ObservingSinceMonotonicMs { get; set; }

    /// <summary>Returns a warning after long pauses, or an empty string. Pauses cause no state change for rules to alert on.</summary>
    public string GetWarning(long nowMs) => _lastLongPause is var (endMs, durationMs) && nowMs - endMs is >= 0 and < WarningLifetimeMs
        ? $"the seed lost contact with its agents for {Durations.Say(durationMs)} until {TimestampFormat.Format(endMs)} UTC, "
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
        var period = _periods.FindLast(p => p.Reason != OverloadReason);
        return period is not null && Math.Abs(nowMs - period.ToMs) <= MarginMs && departure.TimeMs >= period.FromMs - MarginMs
            ? period.Reason
            : "";
    }

    public void RecordPause(long durationMs, long nowMs)
    {
        // Short pauses are part of a backlog, which has its own period and alert.
        if (Condition.IsBehind && durationMs < MarginMs)
        {
            return;
        }

        if (_pauses is null || Math.Abs(nowMs - durationMs - _pauses.ToMs) > MarginMs)
        {
            _pauses = new SeedImpairment(nowMs - durationMs, nowMs, PauseReason);
            _pausedMs = 0;
        }

        _pauses = _pauses with { ToMs = nowMs };
        _pausedMs += durationMs;
        if (_pausedMs >= MinPausedMs)
        {
            Add(_pauses);
        }

        if (_pausedMs >= MinReportedPauseMs)
        {
            _lastLongPause = (nowMs, _pausedMs);
        }
    }

    /// <summary>Updates <see cref="Condition"/>, and extends the periods that are ongoing.</summary>
    public void Update(IEnumerable<NodeRecord> nodes, bool areAllNodesHealthy, SeedLoad load, ClockReading now)
    {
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
            var fromMs = lost.Min(agent => agent.Departure.TimeMs);
            Add(new SeedImpairment(fromMs, now.WallMs, SeedCondition.IsolationReason)
            {
                UnconfirmedNodeIds = [.. lost.Select(agent => agent.Node.Hello.NodeId)],
            });

            // After a restart, the agents are unknown until they have had time to connect.
            var silentCount = lost.Count(
                agent => agent.Node.Observations.State != AvailabilityUnknown && !WasClosedByPeer(agent.Departure));
            isolatedSinceMs = silentCount > 1 ? Condition.IsolatedSinceMs ?? fromMs : null;
        }

        Condition = new SeedCondition
        {
            IsolatedSinceMs = isolatedSinceMs,
            BacklogMs = load.DelayMs,
            UnobservedCount = load.IsBehind ? nodes.Count(node => node.IsStale || node.Observations.State == AvailabilityUnknown) : 0,
        };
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
        if (_periods.FindLast(other => other.Reason == period.Reason) is { } last && period.FromMs <= last.ToMs)
        {
            _periods.Remove(last);
            period = period with { FromMs = Math.Min(last.FromMs, period.FromMs) };
        }

        _periods.Add(period);
        if (_periods.Count > MaxPeriods)
        {
            _periods.RemoveAt(0);
        }
    }
}
