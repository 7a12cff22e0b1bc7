namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Actions that wait for an event to be written: sending a notification, answering an operator. People wait for these, so they are
/// done all the same when nothing can be written, or when writing takes too long. In their original order. Pure.
/// </summary>
internal sealed class PostCommitQueue(long patienceMs)
{
    private readonly Queue<(Action Do, long DueMs)> _waiting = [];
    private long _done;

    /// <returns>Its number, for <see cref="Written"/>.</returns>
    public long Add(Action action, long nowMs)
    {
        _waiting.Enqueue((action, nowMs + patienceMs));
        return _done + _waiting.Count;
    }

    public void Written(long number) => DoWhile(_ => _done < number);

    /// <summary>Looks at the time, and at whether anything can be written at all.</summary>
    public void Look(long nowMs, bool canWrite) => DoWhile(dueMs => !canWrite || dueMs <= nowMs);

    private void DoWhile(Func<long, bool> isDue)
    {
        while (_waiting.TryPeek(out var next) && isDue(next.DueMs))
        {
            _waiting.Dequeue();
            _done++;
            next.Do();
        }
    }
}
