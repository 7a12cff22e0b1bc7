namespace ClusterMonitor.Seed.Outputs;

/// <summary>The last change of a node or service that the other side has confirmed. Pure.</summary>
/// <param name="TimeMs">Its time, Unix milliseconds.</param>
/// <param name="Count">How many changes of that time are confirmed: several may share a millisecond.</param>
internal sealed record ChangeCheckpoint(long TimeMs, int Count)
{
    /// <summary>The changes after this one, each with its mark.</summary>
    /// <param name="ledger">Changes of one node, oldest first, with all from <see cref="TimeMs"/> on.</param>
    public IEnumerable<(StateChanged Change, ChangeCheckpoint Mark)> After(IEnumerable<StateChanged> ledger)
    {
        var mark = this;
        var known = Count;
        foreach (var change in ledger)
        {
            if (change.TimeMs < TimeMs || (change.TimeMs == TimeMs && known-- > 0))
            {
                continue;
            }

            mark = change.TimeMs == mark.TimeMs ? mark with { Count = mark.Count + 1 } : new ChangeCheckpoint(change.TimeMs, 1);
            yield return (change, mark);
        }
    }
}

/// <summary>The last state of an alert that the other side has confirmed. Pure.</summary>
/// <param name="FiredMs">Another database gives the same ids again; this time distinguishes them.</param>
/// <param name="Count">How many states of it are confirmed.</param>
internal sealed record AlertCheckpoint(long FiredMs, string State, int Count)
{
    /// <summary>The unconfirmed states, each with its mark. An alert that began and ended in between has two.</summary>
    /// <param name="mark">Null: nothing of this alert is confirmed.</param>
    public static IEnumerable<(AlertInfo Alert, AlertCheckpoint Mark)> After(AlertCheckpoint? mark, AlertInfo alert)
    {
        if (mark?.FiredMs != alert.FiredMs)
        {
            mark = new AlertCheckpoint(alert.FiredMs, "", 0);
            if (alert.State != AlertState.Firing)
            {
                var firing = alert.Clone();
                firing.State = AlertState.Firing;
                firing.ResolvedMs = 0;
                firing.Ended = "";
                yield return (firing, mark = Next(firing));
            }
        }

        if (mark.State != alert.State.Word())
        {
            yield return (alert, Next(alert));
        }

        AlertCheckpoint Next(AlertInfo to) => mark with { State = to.State.Word(), Count = mark.Count + 1 };
    }
}
