using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Replicates and persists the events of the <see cref="AlertEngine"/>, and releases the notifications that they plan.</summary>
/// <param name="commit">Persists events, and invokes the callback if the write succeeds.</param>
/// <param name="owner">The actor that receives the evidence of new alerts.</param>
internal sealed class AlertCommitter(
    AlertEngine engine,
    AlertPeers peers,
    NotificationDispatcher notifications,
    UnwrittenAlertKeeper unwritten,
    AlertSettings settings,
    AlertDependencies dependencies,
    Action<IReadOnlyList<IMessage>, Action?> commit,
    IActorRef owner,
    ILoggingAdapter log)
{
    private readonly PostCommitQueue _postCommitQueue = new();

    private ClockReading Now => ClockReading.From(dependencies.Clock);

    /// <summary>
    /// Persists pending events. Notifications are sent after the commit, so that a crash cannot cause a duplicate with a different key.
    /// </summary>
    /// <param name="onCompleted">Receives whether the events are stored, either in the journal or in the data directory.</param>
    public void PersistEvents(Action<bool>? onCompleted = null)
    {
        var events = engine.DrainEvents();
        if (events.Count == 0)
        {
            onCompleted?.Invoke(true);
            return;
        }

        peers.Replicate(events);

        // On an overloaded seed, reading the history would delay the notification itself.
        if (!engine.Evaluator.SeedCondition.IsBehind)
        {
            // Changes on the node that probes a site do not explain an alert about the site.
            var alerts = events.OfType<AlertFired>().Select(fired => fired.Alert)
                .Where(alert => alert.CheckTitle.Length == 0 || alert.MachineId.Length > 0 || ChangesQueries.GetCheck(alert).Length > 0);
            dependencies.Changes?.Prefetch(alerts, evidence => owner.Tell(evidence, ActorRefs.NoSender));
        }

        var sequence = _postCommitQueue.Add(Dispatch, Now.MonotonicMs);
        commit(events, () => _postCommitQueue.Complete(sequence, isStored: true));

        void Dispatch(bool isStored)
        {
            notifications.Release(events);
            onCompleted?.Invoke(isStored);
        }
    }

    /// <summary>Unlike <see cref="PersistEvents"/>, invokes the callback only if the write succeeds.</summary>
    public void PersistAction(ActionRecord action, Action onCommitted)
    {
        log.Info("Action by {User}: {Action}", action.Attribution.User, ActionText.Format(action));
        PersistEvents();
        engine.Lifecycle.Emit(action, Now);
        engine.MarkChanged();
        var events = engine.DrainEvents();
        peers.Replicate(events);
        commit(events, onCommitted);
    }

    /// <summary>
    /// Saves the state in the data directory if the journal has failed or is slow. If that fails or is slow too, the notifications are sent
    /// anyway.
    /// </summary>
    public void RunOverdue(ClockReading now, bool canWrite)
    {
        var timeoutMs = (long)settings.CommitTimeout.TotalMilliseconds;
        if (_postCommitQueue.IsWaitingSince(canWrite ? now.MonotonicMs - timeoutMs : long.MaxValue))
        {
            var sequence = _postCommitQueue.LastSequence;
            unwritten.Save(isStored => _postCommitQueue.Complete(sequence, isStored));
        }

        _postCommitQueue.Expire(now.MonotonicMs - (2 * timeoutMs));
    }
}
