namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>
/// Buffers the events that have not been confirmed by the journal. A failed write may have stored some of them, so the journal's last
/// sequence number determines which events remain.
/// </summary>
/// <param name="capacity">The maximum number of buffered events. Beyond this limit, a full snapshot must be written instead.</param>
internal sealed class PendingEventBuffer(int capacity)
{
    private readonly List<IMessage> _events = [];
    private readonly List<(long SequenceNr, Action OnCommitted)> _callbacks = [];
    private long _committedSequenceNr;

    /// <summary>
    /// Gets a value indicating whether events were dropped. If true, the state can no longer be rebuilt from the journal and this buffer.
    /// </summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Gets or sets the state of the owning actor, which its successor uses if the journal is unavailable.</summary>
    public IEventSourcedState? LatestState { get; set; }

    /// <summary>Gets or sets the latest journal error, or null if the latest write succeeded.</summary>
    public string? LatestError { get; set; }

    public bool IsEmpty => _events.Count == 0;

    /// <summary>The sequence number of the first event in <see cref="All"/>.</summary>
    public long FirstSequenceNr => _committedSequenceNr + 1;

    /// <summary>The sequence number of the newest event, even if it is unconfirmed. After an overflow, the buffer counts as full.</summary>
    public long LastSequenceNr => _committedSequenceNr + (HasOverflowed ? capacity : _events.Count);

    public IReadOnlyList<IMessage> All => [.. _events];

    /// <param name="events">The events in chronological order.</param>
    /// <param name="onCommitted">An optional callback that is invoked when the events have been committed.</param>
    /// <returns>The sequence number of the first event.</returns>
    public long Add(IReadOnlyList<IMessage> events, Action? onCommitted)
    {
        var firstSequenceNr = _committedSequenceNr + _events.Count + 1;
        if (HasOverflowed || _events.Count + events.Count > capacity)
        {
            MarkOverflowed();
            return firstSequenceNr;
        }

        _events.AddRange(events);
        if (onCommitted is not null)
        {
            _callbacks.Add((firstSequenceNr + events.Count - 1, onCommitted));
        }

        return firstSequenceNr;
    }

    public void MarkCommitted(long sequenceNr)
    {
        var count = (int)Math.Clamp(sequenceNr - _committedSequenceNr, 0, _events.Count);
        _events.RemoveRange(0, count);
        _committedSequenceNr = Math.Max(_committedSequenceNr, sequenceNr);
        while (_callbacks.Count > 0 && _callbacks[0].SequenceNr <= _committedSequenceNr)
        {
            var onCommitted = _callbacks[0].OnCommitted;
            _callbacks.RemoveAt(0);
            onCommitted();
        }
    }

    /// <summary>Returns true if a recovered journal ends with an event that did not come from this buffer.</summary>
    /// <param name="lastEvent">The event with the sequence number, or null if a snapshot has replaced it.</param>
    public bool IsFromAnotherWriter(long sequenceNr, IMessage? lastEvent)
    {
        var index = sequenceNr - FirstSequenceNr;
        return !HasOverflowed && index >= 0 && (index >= _events.Count || !_events[(int)index].Equals(lastEvent));
    }

    /// <summary>Aligns the buffer with a recovered journal, whose last sequence number decreases in a rollback.</summary>
    public void ContinueAfter(long sequenceNr)
    {
        var lostCount = Math.Max(0, _committedSequenceNr - sequenceNr);
        _committedSequenceNr -= lostCount;
        for (var i = 0; i < _callbacks.Count; i++)
        {
            _callbacks[i] = (_callbacks[i].SequenceNr - lostCount, _callbacks[i].OnCommitted);
        }

        MarkCommitted(sequenceNr);
    }

    /// <summary>Discards the buffered events and callbacks. A full snapshot is required afterward.</summary>
    public void MarkOverflowed()
    {
        HasOverflowed = true;
        _events.Clear();
        _callbacks.Clear();
    }

    /// <summary>Clears the callbacks, which belong to the previous instance of the owning actor.</summary>
    public void ResetAfterRestart() => _callbacks.Clear();

    /// <summary>Resumes buffering after a full snapshot has been submitted to the journal.</summary>
    public void ClearOverflow() => HasOverflowed = false;
}
