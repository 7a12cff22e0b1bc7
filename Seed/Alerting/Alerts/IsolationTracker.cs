using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Holds back the alerts that a seed raised while it had lost its peers or its agents. After contact is restored, such an alert is
/// announced only if its condition is still true when the remaining agents have had time to reconnect.
/// </summary>
internal sealed class IsolationTracker
{
    private readonly Loss _peers = new(_ => SeedCondition.MinReconnectMs);
    private readonly Loss _agents = new(SeedCondition.GetReconnectMs);
    private HashSet<string> _heldIds = new(StringComparer.Ordinal);

    public bool HasLostPeers => _peers.IsOngoing;

    public bool HasLostAgents => _agents.IsOngoing;

    private bool IsIsolated => HasLostPeers || HasLostAgents;

    /// <summary>Returns whether an alert can result from missing data. A sample or push that has arrived is always valid.</summary>
    public static bool CanBeCausedByIsolation(AlertInfo alert) => (alert.IsQuery || alert.Metric.Length == 0) && !alert.IsReportedFailure;

    /// <returns>True if either value has changed.</returns>
    public bool Update(bool hasLostPeers, bool hasLostAgents, ClockReading now)
    {
        var hasPeersChanged = _peers.Update(hasLostPeers, now);
        return _agents.Update(hasLostAgents, now) || hasPeersChanged;
    }

    /// <summary>Returns the value of <see cref="AlertInfo.NeedsConfirmation"/> for an alert that fires now.</summary>
    public bool NeedsConfirmation(AlertInfo alert, ClockReading now) =>
        CanBeCausedByIsolation(alert) && (IsIsolated || _peers.MayExplain(alert, now) || _agents.MayExplain(alert, now));

    public bool IsHeld(string alertId) => _heldIds.Contains(alertId);

    /// <summary>
    /// Selects the alerts to hold. After the reconnect time, these are the alerts that have started to clear during it, and those whose
    /// condition has not been seen to be true since a takeover or a gap in the data. If such a condition becomes true again, its alert is
    /// held for the rule's <c>for</c> duration, like a new one.
    /// </summary>
    /// <returns>True if the selection has changed.</returns>
    public bool Review(IEnumerable<AlertInfo> openAlerts, Func<AlertInfo, AlertTextRenderer?> findCondition, ClockReading now)
    {
        var isReconnecting = _peers.IsReconnecting(now) || _agents.IsReconnecting(now);
        var previous = _heldIds;
        _heldIds = openAlerts.Where(alert => alert.NeedsConfirmation && (isReconnecting || IsUnconfirmed(alert)))
            .Select(alert => alert.Id)
            .ToHashSet(StringComparer.Ordinal);
        return !_heldIds.SetEquals(previous);

        bool IsUnconfirmed(AlertInfo alert) => alert.Rule != Rule.ReceiverFailureRuleName
            && (findCondition(alert) is not { IsEndUnobserved: false } condition
                || (previous.Contains(alert.Id) && (condition.IsClearing || now.MonotonicMs < condition.RefireMs)));
    }

    /// <param name="getReconnectMs">Returns the time to reconnect after a loss of the given duration.</param>
    private sealed class Loss(Func<long, long> getReconnectMs)
    {
        private long _startedMonotonicMs;
        private long _endedAtMs;
        private long _reconnectedMonotonicMs = long.MinValue;

        public bool IsOngoing { get; private set; }

        public bool IsReconnecting(ClockReading now) => now.MonotonicMs < _reconnectedMonotonicMs;

        public bool MayExplain(AlertInfo alert, ClockReading now) => IsReconnecting(now) && alert.SinceMs <= _endedAtMs;

        public bool Update(bool isOngoing, ClockReading now)
        {
            if (isOngoing == IsOngoing)
            {
                return false;
            }

            IsOngoing = isOngoing;
            if (isOngoing)
            {
                _startedMonotonicMs = now.MonotonicMs;
            }
            else if (!IsReconnecting(now))
            {
                // A running period is not extended, so that an unstable connection cannot hold alerts indefinitely.
                _endedAtMs = now.WallMs;
                _reconnectedMonotonicMs = now.MonotonicMs + getReconnectMs(now.MonotonicMs - _startedMonotonicMs);
            }

            return true;
        }
    }
}
