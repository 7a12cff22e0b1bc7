using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Records the node actions of operators and remediation rules. No action may start before its audit entry is persisted.</summary>
/// <param name="actions">The actor that runs actions on nodes.</param>
/// <param name="persist">Persists an action, and invokes the callback only if the write succeeds.</param>
internal sealed class ActionRecorder(AlertEngine engine, ICanTell actions, IActorRef owner, Action<ActionRecord, Action> persist)
{
    public void Record(ActionRecord action, IActorRef requester, bool canWrite)
    {
        if (action.EndedMs == 0 && !canWrite)
        {
            requester.Tell(
                new QueryRefused { Text = "cannot start the action because the audit log is not writable; see the seed log for details" });
            return;
        }

        persist(action, () => requester.Tell(new CommandSucceeded()));
    }

    /// <summary>Must be called before notifications are planned, so that a successful remediation can suppress them.</summary>
    public void StartRemediations(ClockReading now)
    {
        foreach (var action in engine.PlanRemediations(now))
        {
            persist(action, () => actions.Tell(new RemediationStarted(action), owner));
        }
    }

    /// <summary>Requests the outcome of unfinished actions, which may have been started by a previous leader.</summary>
    public void PollRunningActions()
    {
        foreach (var running in engine.State.AuditLog.Select(entry => entry.Action).Where(action => action is { EndedMs: 0 }))
        {
            actions.Tell(running, owner);
        }
    }
}
