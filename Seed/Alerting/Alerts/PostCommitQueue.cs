namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Defers callbacks, such as notifications and command responses, until their events are stored. Callbacks run in order, and receive
/// whether their events were stored.
/// </summary>
internal sealed class PostCommitQueue
{
    private readonly Queue<(Action<bool> Callback, long AddedMs)> _pending = [];
    private long _completedCount;

    /// <summary>The sequence number of the newest callback.</summary>
    public long LastSequence => _completedCount + _pending.Count;

    /// <returns>The sequence number to pass to <see cref="Complete"/>.</returns>
    public long Add(Action<bool> callback, long nowMs)
    {
        _pending.Enqueue((callback, nowMs));
        return LastSequence;
    }

    /// <summary>Returns true if a callback that was added by a time is still waiting.</summary>
    public bool IsWaitingSince(long timeMs) => _pending.TryPeek(out var oldest) && oldest.AddedMs <= timeMs;

    /// <summary>Runs the callbacks up to a sequence number.</summary>
    public void Complete(long sequence, bool isStored)
    {
        while (_completedCount < sequence)
        {
            RunNext(isStored);
        }
    }

    /// <summary>Runs the callbacks that were added by a time, although their events are not stored.</summary>
    public void Expire(long timeMs)
    {
        while (IsWaitingSince(timeMs))
        {
            RunNext(isStored: false);
        }
    }

    private void RunNext(bool isStored)
    {
        var next = _pending.Dequeue();
        _completedCount++;
        next.Callback(isStored);
    }
}
