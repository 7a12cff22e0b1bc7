namespace ClusterMonitor.Seed.Journal;

/// <summary>
/// The events that may be missing in the journal, in order, each with its sequence number there. A journal
/// that failed may have written some of them: the number of its last event shows which. Pure.
/// </summary>
/// <param name="most">Limit of events that are remembered one by one; beyond it only the whole state can be written.</param>
internal sealed class PendingEvents(int most)
{
    private readonly List<IMessage> _events = [];
    private readonly List<(long SequenceNr, Action Then)> _then = [];
    private long _written;

    /// <summary>
    /// More events came than fit while nothing could be written: the journal and the events here no longer add up to the whole state.
    /// </summary>
    public bool Overflowed { get; private set; }

    public bool IsEmpty => _events.Count == 0;

    /// <summary>The number that the first of <see cref="All"/> gets.</summary>
    public long FirstSequenceNr => _written + 1;

    public IReadOnlyList<IMessage> All => [.. _events];

    /// <param name="events">The oldest first.</param>
    /// <param name="then">Called when they are committed; null = nobody waits.</param>
    /// <returns>The number that the first of them gets.</returns>
    public long Add(IReadOnlyList<IMessage> events, Action? then)
    {
        var first = _written + _events.Count + 1;
        if (Overflowed || _events.Count + events.Count > most)
        {
            GiveUp();
            return first;
        }

        _events.AddRange(events);
        if (then is not null)
        {
            _then.Add((first + events.Count - 1, then));
        }

        return first;
    }

    public void Written(long sequenceNr)
    {
        var count = (int)Math.Clamp(sequenceNr - _written, 0, _events.Count);
        _events.RemoveRange(0, count);
        _written = Math.Max(_written, sequenceNr);
        while (_then.Count > 0 && _then[0].SequenceNr <= _written)
        {
            var then = _then[0].Then;
            _then.RemoveAt(0);
            then();
        }
    }

    /// <summary>The state could not be written: the events alone don't make the whole.</summary>
    public void GiveUp()
    {
        Overflowed = true;
        _events.Clear();
        _then.Clear();
    }

    /// <summary>
    /// The actor that added these events was restarted: no callback waits for them, and what overflowed is lost with its state.
    /// </summary>
    public void Restart()
    {
        Overflowed = false;
        _then.Clear();
    }

    /// <summary>The whole state is with the journal: what comes from now on goes behind it.</summary>
    public void StartAnew() => Overflowed = false;
}
