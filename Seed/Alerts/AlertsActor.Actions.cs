namespace ClusterMonitor.Seed.Alerts;

// Actions on machines, by operators and by rules.
internal sealed partial class AlertsActor
{
    /// <summary>Answers when it is written: before that, no action begins.</summary>
    private void Note(MachineAction action)
    {
        if (action.EndedMs == 0 && Trouble is not null)
        {
            Sender.Tell(new QueryRefused { Text = "the journal can't be written now, and no action begins before it is written down" });
            return;
        }

        var asker = Sender;
        Write(action, () => asker.Tell(new OperatorDone()));
    }

    /// <summary>Rules act before people are notified.</summary>
    private void Repair(ClockReading now)
    {
        foreach (var action in Trouble is null ? _engine.Repair(now) : [])
        {
            Write(action, () => _needs.Actions.Tell(new RemediationStarted(action), Self));
        }
    }

    /// <summary>Some may have been begun by a seed that is gone: their outcome is asked for.</summary>
    private void FollowActions()
    {
        foreach (var open in Book.Deeds.Select(d => d.Action).Where(a => a is { EndedMs: 0 }))
        {
            _needs.Actions.Tell(open, Self);
        }
    }

    private void Write(MachineAction action, Action then)
    {
        _log.Info("{Who} {Action}", action.Word.Who, ActionWords.Say(action));
        WriteEvents();
        _engine.Life.Do(action, Now);
        _engine.Touch();
        var events = _engine.TakeEvents();
        _needs.Peers.Tell(new ToPeers(AlertReplication.Of(events)), Self);
        Commit(events, then);
    }
}
