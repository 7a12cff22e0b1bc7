using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>The role of a seed that copies the alert state of the leader.</summary>
/// <param name="replaceState">Replaces and persists the whole state.</param>
/// <param name="applyEvents">Applies and persists events.</param>
internal sealed class AlertFollower(
    AlertEngine engine,
    AlertPublisher publisher,
    AlertDependencies dependencies,
    Action<AlertsState> replaceState,
    Action<IReadOnlyList<IMessage>> applyEvents,
    ILoggingAdapter log)
{
    private bool _hasOnlyRecoveredState = true;

    private ClockReading Now => ClockReading.From(dependencies.Clock);

    public void OnPromoted() => _hasOnlyRecoveredState = false;

    public void Apply(AlertsSaid replicated, string leaderName)
    {
        if (replicated.All is { } snapshot)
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

    private void ApplySnapshot(AlertsSnapshot snapshot, string leaderName)
    {
        var state = new AlertsState();
        state.Load(snapshot, Now);

        // Warn only for the first snapshot. Later differences come from a network partition, in which each side has its own alerts.
        if (_hasOnlyRecoveredState && LostAlerts.Describe(engine.State, state, leaderName) is { Length: > 0 } warning)
        {
            log.Warning("Replacing the alert state: {Warning}", warning);
            dependencies.Problems.Set(SeedProblemKind.General, "alert history", warning, LostAlerts.WarningLifetime);
        }

        _hasOnlyRecoveredState = false;
        replaceState(state);
        engine.Resume(state, Now);
    }
}
