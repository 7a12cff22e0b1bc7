using ClusterMonitor.Seed.Alerting.Alerts.Merging;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>The role of a seed that copies the alert state of the leader.</summary>
/// <param name="replaceState">Replaces and persists the whole state.</param>
/// <param name="applyEvents">Applies and persists events.</param>
internal sealed class AlertFollower(
    AlertEngine engine,
    AlertPublisher publisher,
    AlertPeers peers,
    AlertDependencies dependencies,
    Action<AlertsState> replaceState,
    Action<IReadOnlyList<IMessage>> applyEvents,
    ILoggingAdapter log)
{
    private ClockReading Now => ClockReading.From(dependencies.Clock);

    public void Apply(AlertsUpdate replicated, string leaderName)
    {
        if (replicated.Full is { } snapshot)
        {
            ApplySnapshot(snapshot, leaderName);
        }

        applyEvents(AlertReplicationMapper.GetEvents(replicated));
    }

    /// <summary>Returns false if the refresh is throttled.</summary>
    public bool TryRefreshView(out TimeSpan retryAfter)
    {
        var startMs = Now.MonotonicMs;
        retryAfter = TimeSpan.FromMilliseconds(publisher.Throttle.GetDelayMs(startMs));
        if (retryAfter > TimeSpan.Zero)
        {
            return false;
        }

        publisher.Refresh();
        publisher.Throttle.Record(startMs, Now.MonotonicMs);
        return true;
    }

    /// <summary>
    /// Keeps what only this seed knows, in case the leader fails before it has merged it. The leader's next snapshot then includes it.
    /// </summary>
    private void ApplySnapshot(AlertsSnapshot snapshot, string leaderName)
    {
        var own = (AlertsSnapshot)engine.State.ToSnapshot(Now);
        var merged = AlertsMerger.Merge(snapshot, own, engine.TracksAlertState);
        if (!merged.Equals(snapshot))
        {
            log.Info("Sending the alerts, mutes and deliveries that seed {Seed} does not have", leaderName);
            peers.RequestMerge(own);
        }

        var state = new AlertsState();
        state.Load(merged, Now);
        replaceState(state);
        engine.Resume(state, Now);
    }
}
