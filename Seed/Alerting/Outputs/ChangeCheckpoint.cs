namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>The last state change of a node or check that the destination has confirmed.</summary>
/// <param name="TimeMs">The Unix time of the change in milliseconds.</param>
/// <param name="Count">
/// The number of confirmed changes with this timestamp, since multiple changes can occur in the same millisecond.
/// </param>
internal sealed record ChangeCheckpoint(long TimeMs, int Count)
{
    /// <summary>Returns the changes after this checkpoint, each with the checkpoint to store once it is confirmed.</summary>
    /// <param name="history">The changes of one node, oldest first, including all changes since <see cref="TimeMs"/>.</param>
    public IEnumerable<(StateChanged Change, ChangeCheckpoint Checkpoint)> GetUnconfirmed(IEnumerable<StateChanged> history)
    {
        var checkpoint = this;
        var remainingToSkip = Count;
        foreach (var change in history)
        {
            if (change.TimeMs < TimeMs || (change.TimeMs == TimeMs && remainingToSkip-- > 0))
            {
                continue;
            }

            checkpoint = change.TimeMs == checkpoint.TimeMs
                ? checkpoint with { Count = checkpoint.Count + 1 }
                : new ChangeCheckpoint(change.TimeMs, 1);
            yield return (change, checkpoint);
        }
    }
}

/// <summary>The last state of an alert that the destination has confirmed.</summary>
/// <param name="FiredMs">
/// The time at which the alert fired. Distinguishes alerts whose IDs are reused after the database is replaced.
/// </param>
/// <param name="Count">The number of confirmed states.</param>
internal sealed record AlertCheckpoint(long FiredMs, string State, int Count)
{
    /// <summary>
    /// Returns the unconfirmed states of an alert with their checkpoints. An alert that fired and resolved since the last checkpoint yields
    /// two states.
    /// </summary>
    /// <param name="checkpoint">The last checkpoint, or null if no state has been confirmed.</param>
    public static IEnumerable<(AlertInfo Alert, AlertCheckpoint Checkpoint)> GetUnconfirmed(AlertCheckpoint? checkpoint, AlertInfo alert)
    {
        if (checkpoint?.FiredMs != alert.FiredMs)
        {
            checkpoint = new AlertCheckpoint(alert.FiredMs, "", 0);
            if (alert.State != AlertState.Firing)
            {
                var firing = alert.Clone();
                firing.State = AlertState.Firing;
                firing.ResolvedMs = 0;
                firing.Ended = "";
                yield return (firing, checkpoint = Advance(firing));
            }
        }

        if (checkpoint.State != alert.State.ToName())
        {
            yield return (alert, Advance(alert));
        }

        AlertCheckpoint Advance(AlertInfo current) => checkpoint with { State = current.State.ToName(), Count = checkpoint.Count + 1 };
    }
}
