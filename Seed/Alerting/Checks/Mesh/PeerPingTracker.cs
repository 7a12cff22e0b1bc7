using ClusterMonitor.Seed.Alerting.Checks.Placement;

namespace ClusterMonitor.Seed.Alerting.Checks.Mesh;

/// <summary>Tracks the pings from one agent to another.</summary>
internal sealed class PeerPingTracker(ClockReading createdAt)
{
    private const int IntervalMs = 10_000;
    private const int TimeoutMs = 3_000;

    /// <summary>The number of consecutive failures after which a peer that has never responded is considered unreachable.</summary>
    private const int UnreachableThreshold = 3;

    /// <summary>An agent that reports no result within this time is assumed not to support pings.</summary>
    private const long ReportTimeoutMs = 40_000;

    /// <summary>
    /// The prefix of ping task names. The character is not allowed in check names, so ping tasks cannot collide with checks.
    /// </summary>
    private const char TaskNamePrefix = '@';

    private CheckResult? _lastResult;

    public ProbeLocation From { get; private set; } = null!;

    public ProbeLocation To { get; private set; } = null!;

    public CheckTask Task { get; private set; } = new();

    public RoundTripStats Latency { get; } = new();

    public long LastReportMonotonicMs { get; private set; } = createdAt.MonotonicMs;

    /// <summary>Gets a value indicating whether the peer has never responded and should be replaced.</summary>
    public bool IsUnreachable =>
        _lastResult is { Outcome: CheckOutcome.Failed, ConsecutiveCount: >= UnreachableThreshold } && !Latency.HasResponded;

    /// <summary>Returns the peer's node ID, or null if the result belongs to a regular check.</summary>
    public static string? GetPeerId(CheckResult result) => result.Check.StartsWith(TaskNamePrefix) ? result.Check[1..] : null;

    /// <summary>Updates both endpoints, because node names and addresses can change.</summary>
    public void UpdateEndpoints(ProbeLocation from, ProbeLocation to)
    {
        From = from;
        To = to;
        Task = new CheckTask
        {
            Check = TaskNamePrefix + to.NodeId,
            Revision = StableHash.Compute(to.Host),
            Kind = CheckKind.Ping,
            Target = to.Host,
            Peer = to.Name,
            IntervalMs = IntervalMs,
            TimeoutMs = TimeoutMs,
            // Use the same offset for all pings from an agent to avoid extra wakeups.
            OffsetMs = (int)(StableHash.Compute(from.NodeId) % IntervalMs),
        };
    }

    /// <summary>Records a ping result. Duplicates are ignored because the agent resends its results after each reconnect.</summary>
    public void RecordResult(CheckResult result, ClockReading now)
    {
        LastReportMonotonicMs = now.MonotonicMs;
        if (_lastResult?.TimeMs == result.TimeMs)
        {
            return;
        }

        _lastResult = result;
        if (result.Outcome is CheckOutcome.Passed or CheckOutcome.Failed)
        {
            Latency.Record(result.Outcome == CheckOutcome.Passed ? result.Phases?.TotalUs ?? 0 : 0, now.WallMs);
        }
    }

    /// <summary>Returns the reason why no round-trip time is available, or an empty string if one is available.</summary>
    public string GetReason(ClockReading now) =>
        Latency.RoundTripUs > 0 ? ""
        : _lastResult is not null ? _lastResult.Reason
        : now.MonotonicMs - LastReportMonotonicMs < ReportTimeoutMs ? "not measured yet"
        : "no response from the agent";
}
