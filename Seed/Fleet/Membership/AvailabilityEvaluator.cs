using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Derives the availability state of a node from its observations. The strongest evidence takes precedence.</summary>
internal static class AvailabilityEvaluator
{
    public const string ShutdownReason = "agent shut down";
    public const string NotSeenReason = "not seen since monitoring resumed";

    public static string GetPeerReason(string seed) => $"reporting to seed {seed}";

    /// <summary>Returns the state and its reason, ignoring maintenance.</summary>
    public static (AvailabilityState State, string Reason) Evaluate(
        NodeObservations node, ClockReading now, FailureDetectionTimeouts timing)
    {
        if (node.IsDevice)
        {
            return node.CheckState is { } check ? (check.State, check.Reason) : (node.EvaluatedState, node.EvaluatedReason);
        }

        if (node.HasLeft)
        {
            return (AvailabilityLeft, ShutdownReason);
        }

        var isAlive = node.IsAlive(now.MonotonicMs, timing);
        if (isAlive && node.HasReceivedSample)
        {
            return IsAwaitingRecovery(node, now, timing)
                ? (AvailabilityUnreachable, node.EvaluatedReason)
                : (AvailabilityUp, GetUpReason(node, now));
        }

        if (node.ObservingSeed is { } seed)
        {
            return (AvailabilityUp, GetPeerReason(seed));
        }

        if (node.IsReportedLeft)
        {
            return (AvailabilityLeft, ShutdownReason);
        }

        if (isAlive)
        {
            return node.IsReconnecting(now.MonotonicMs, timing) ? (node.EvaluatedState, node.EvaluatedReason)
                : (AvailabilityJoining, node.HasRestarted ? "agent restarted" : "agent connected");
        }

        if (node.IsAwaitingContact)
        {
            return EvaluateAwaitingContact(node, now, timing);
        }

        // The link can close again after the handshake, because an agent restarts its actor system when its seed restarts.
        return node.EvaluatedState == AvailabilityUnknown && node.IsReconnecting(now.MonotonicMs, timing)
            ? (AvailabilityUnknown, node.EvaluatedReason)
            : EvaluateUnavailable(node, now, timing);
    }

    /// <summary>Returns the state to display. An unavailable node is shown as <c>ExpectedOff</c> during maintenance.</summary>
    public static (AvailabilityState State, string Reason) GetDisplayState(NodeObservations node, ClockReading now)
    {
        var isUnavailable = node.EvaluatedState is AvailabilitySuspect or AvailabilityUnreachable or AvailabilityDown or AvailabilityLeft
            || (node.EvaluatedState == AvailabilityUnknown && node.State == AvailabilityExpectedOff);
        if (node is { IsDevice: true, EvaluatedState: AvailabilityLeft })
        {
            return (AvailabilityLeft, node.EvaluatedReason);
        }

        if (isUnavailable && node.IsInMaintenance(now.WallMs))
        {
            var reasonSuffix = node.MaintenanceReason.Length > 0 ? ": " + node.MaintenanceReason : "";
            return (AvailabilityExpectedOff, $"maintenance until {TimestampFormat.Format(node.MaintenanceToMs)} UTC{reasonSuffix}");
        }

        return isUnavailable && node.State == AvailabilityExpectedOff
            ? (node.EvaluatedState, "maintenance ended: " + GetCurrentReason(node, now))
            : (node.EvaluatedState, node.EvaluatedReason);
    }

    /// <summary>
    /// Returns an up-to-date reason. <see cref="NodeObservations.EvaluatedReason"/> is set at the transition and may be days old when
    /// maintenance ends.
    /// </summary>
    private static string GetCurrentReason(NodeObservations node, ClockReading now) =>
        node.EvaluatedState is AvailabilityUnreachable or AvailabilityDown && node.LastContactMonotonicMs != NodeObservations.UnsetTimestamp
            ? $"no heartbeat for {Durations.Format(now.MonotonicMs - node.LastContactMonotonicMs)}"
            : node.EvaluatedReason;

    /// <summary>
    /// Returns true if heartbeats have resumed, but neither a sample nor the cluster has confirmed the recovery. If the member event is
    /// lost, the link decides when the node would otherwise be marked down.
    /// </summary>
    private static bool IsAwaitingRecovery(NodeObservations node, ClockReading now, FailureDetectionTimeouts timing) =>
        node is { EvaluatedState: AvailabilityUnreachable, Member: MemberState.Unreachable, ObservingSeed: null }
        && node.LastSampleMonotonicMs < node.EvaluatedSinceMonotonicMs
        && now.MonotonicMs - node.EvaluatedSinceMonotonicMs < timing.DownAfterMs;

    private static (AvailabilityState State, string Reason) EvaluateAwaitingContact(
        NodeObservations node, ClockReading now, FailureDetectionTimeouts timing)
    {
        var elapsedMs = now.MonotonicMs - node.MonitoredSinceMonotonicMs;
        if (node.EvaluatedState == AvailabilityUnknown)
        {
            return elapsedMs < Math.Min(timing.ReturnGraceMs, node.MaxReconnectMs)
                ? (AvailabilityUnknown, node.EvaluatedReason)
                : (AvailabilityDown, NotSeenReason);
        }

        return elapsedMs < FailureDetectionTimeouts.FailoverGraceMs
            ? (node.EvaluatedState, node.EvaluatedReason)
            : EvaluateUnavailable(node, now, timing);
    }

    private static (AvailabilityState State, string Reason) EvaluateUnavailable(
        NodeObservations node, ClockReading now, FailureDetectionTimeouts timing)
    {
        var inactiveMs = now.MonotonicMs - node.InactiveSinceMonotonicMs;
        if (node.EvaluatedState == AvailabilityDown)
        {
            return (AvailabilityDown, node.EvaluatedReason);
        }

        if (node.EvaluatedState == AvailabilityUnreachable)
        {
            var deadlineMs = timing.DownAfterMs + (node.Member == MemberState.None ? 0 : FailureDetectionTimeouts.MemberEventTimeoutMs);
            return node.Member == MemberState.Removed || now.MonotonicMs - node.EvaluatedSinceMonotonicMs >= deadlineMs
                ? (AvailabilityDown, GetUnreachableReason(node, now, inactiveMs))
                : (AvailabilityUnreachable, node.EvaluatedReason);
        }

        // A member becomes unreachable when the cluster reports it, or at the deadline if the cluster has stalled. The link timeouts are a
        // lower bound, so that a stale event cannot turn a short pause or a reconnect into an outage.
        var waitMs = node.Member == MemberState.Reachable ? FailureDetectionTimeouts.MemberEventTimeoutMs : 0;
        var isUnreachable = inactiveMs >= timing.UnreachableAfterMs + waitMs
            || (node.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp
                && now.MonotonicMs - node.DisconnectedMonotonicMs >= timing.ReconnectTimeoutMs + waitMs);

        // Some proxies close all tunnels when they reload.
        var isExpectedBack = (node.WillReconnect || node.LinkCloseReason == LinkCloseInfo.TunnelLostReason)
            && now.MonotonicMs - node.DisconnectedMonotonicMs < FailureDetectionTimeouts.FailoverGraceMs;

        // A node always passes through the suspect state before it becomes unreachable.
        return isUnreachable && !isExpectedBack && node.EvaluatedState == AvailabilitySuspect
            ? (AvailabilityUnreachable, GetUnreachableReason(node, now, inactiveMs))
            : (AvailabilitySuspect, GetSuspectReason(node, inactiveMs));
    }

    private static string GetUnreachableReason(NodeObservations node, ClockReading now, long inactiveMs) =>
        node.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp
            ? $"agent disconnected for {Durations.Format(now.MonotonicMs - node.DisconnectedMonotonicMs)}: {node.LinkCloseReason}"
            : GetSuspectReason(node, inactiveMs);

    private static string GetSuspectReason(NodeObservations node, long inactiveMs) =>
        node.DisconnectedMonotonicMs != NodeObservations.UnsetTimestamp
            ? node.LinkCloseReason
            : $"no heartbeat for {Durations.Format(inactiveMs)}";

    private static string GetUpReason(NodeObservations node, ClockReading now) => node.EvaluatedState switch
    {
        _ when node.RebootReason is { } reason => reason,
        _ when node.HasRestarted => "agent restarted",
        AvailabilitySuspect or AvailabilityUnreachable =>
            $"recovered after {Durations.Format(now.MonotonicMs - node.SuspectSinceMonotonicMs)}",
        AvailabilityDown or AvailabilityUnknown => "reporting resumed",
        _ => "reporting",
    };
}
