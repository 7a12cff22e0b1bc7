namespace ClusterMonitor.Seed.Alerts;

// Handles node actions started by operators and by remediation rules.
internal sealed partial class AlertsActor
{
    /// <summary>
    /// Records an action in the audit log. The reply is sent after the entry is persisted, because an action must not start without an
    /// audit entry.
    /// </summary>
    private void HandleAction(MachineAction action)
    {
        if (action.EndedMs == 0 && JournalError is not null)
        {
            Sender.Tell(
                new QueryRefused { Text = "cannot start the action because the audit log is not writable; see the seed log for details" });
            return;
        }

        var requester = Sender;
        PersistAction(action, () => requester.Tell(new OperatorDone()));
    }

    /// <summary>
    /// Starts the remediations that are due. Must be called before notifications are planned, so that a successful remediation can suppress
    /// them.
    /// </summary>
    private void StartRemediations(ClockReading now)
    {
        foreach (var action in JournalError is null ? _engine.PlanRemediations(now) : [])
        {
            PersistAction(action, () => _dependencies.Actions.Tell(new RemediationStarted(action), Self));
        }
    }

    /// <summary>Requests the outcome of unfinished actions, which may have been started by a previous leader.</summary>
    private void PollRunningActions()
    {
        foreach (var running in State.AuditLog.Select(d => d.Action).Where(a => a is { EndedMs: 0 }))
        {
            _dependencies.Actions.Tell(running, Self);
        }
    }

    private void PersistAction(MachineAction action, Action onCommitted)
    {
        _log.Info("Action by {Who}: {Action}", action.Word.Who, ActionWords.Say(action));
        PersistEvents();
        _engine.Lifecycle.Emit(action, Now);
        _engine.MarkChanged();
        var events = _engine.DrainEvents();
        _dependencies.Peers?.Tell(new SendToPeers(AlertReplicationMapper.ToMessage(events)), Self);
        Commit(events, onCommitted);
    }
}
