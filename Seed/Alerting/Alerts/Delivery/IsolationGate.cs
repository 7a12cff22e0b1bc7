using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>
/// Decides when a seed that has lost its peers or its agents may send to a receiver. If the receiver stays reachable, the other hosts have
/// failed, and nothing is delayed. If it was unreachable too, the seed itself may have been cut off. Its network returns before its peers
/// and agents do, so they first get time to reconnect. Times are in monotonic milliseconds.
/// </summary>
internal sealed class IsolationGate
{
    /// <summary>A slower connection has probably been waiting for the network to return.</summary>
    private const long MaxConnectMs = 3_000;

    /// <summary>Exceeds the delay after which the scheduler repeats a request that was not attempted.</summary>
    private const long ProbeLifetimeMs = 3_000;

    private readonly Dictionary<string, Reachability> _receivers = new(StringComparer.Ordinal);
    private long? _agentsLostMs;

    public bool IsIsolated { get; private set; }

    /// <returns>True if peers or agents have just been lost, so that all receivers must be probed.</returns>
    public bool Apply(IsolationChanged change, long nowMs)
    {
        var isNewLoss = !IsIsolated || (change.HasLostAgents && _agentsLostMs is null);
        IsIsolated = change.HasLostPeers || change.HasLostAgents;
        _agentsLostMs = change.HasLostAgents ? _agentsLostMs ?? nowMs : null;
        if (!IsIsolated)
        {
            _receivers.Clear();
        }

        return IsIsolated && isNewLoss;
    }

    /// <param name="failure">The reason why no connection could be opened, or null if the probe succeeded.</param>
    public void RecordProbe(string receiver, DeliveryResult? failure, long startedMs, long nowMs)
    {
        if (!IsIsolated)
        {
            return;
        }

        var previous = _receivers.GetValueOrDefault(receiver);
        var opensAtMs = previous?.OpensAtMs;
        var isSlow = nowMs - startedMs > MaxConnectMs;
        if (failure is not null)
        {
            opensAtMs = long.MaxValue;
        }
        else if (previous?.Failure is not null || (isSlow && previous is not { IsSlow: true }))
        {
            opensAtMs = nowMs + (_agentsLostMs is { } lostMs ? SeedCondition.GetReconnectMs(nowMs - lostMs) : SeedCondition.MinReconnectMs);
        }

        _receivers[receiver] = new Reachability(failure, nowMs, opensAtMs, isSlow);
    }

    /// <summary>Returns whether the receiver is reachable again, but peers and agents still have time to reconnect.</summary>
    public bool IsWaiting(string receiver, long nowMs) =>
        _receivers.GetValueOrDefault(receiver) is { Failure: null } state && nowMs < state.OpensAtMs;

    public bool NeedsProbe(string receiver, long nowMs) => IsIsolated && FindRecent(receiver, nowMs) is null && !IsWaiting(receiver, nowMs);

    /// <param name="failure">The result of a recent probe that failed. Null if the gate is open or the attempt must wait.</param>
    public bool IsOpen(string receiver, long nowMs, out DeliveryResult? failure)
    {
        var state = FindRecent(receiver, nowMs);
        failure = state?.Failure;
        return !IsIsolated || (state is not null && nowMs >= (state.OpensAtMs ?? long.MinValue));
    }

    private Reachability? FindRecent(string receiver, long nowMs) =>
        _receivers.GetValueOrDefault(receiver) is { } state && nowMs - state.ProbedMs <= ProbeLifetimeMs ? state : null;

    /// <param name="OpensAtMs">The earliest time for an attempt, or null if the receiver has always been reachable.</param>
    /// <param name="IsSlow">Whether the probe was slow. Only the first in a row delays attempts, because a link can be slow.</param>
    private sealed record Reachability(DeliveryResult? Failure, long ProbedMs, long? OpensAtMs, bool IsSlow);
}
