namespace ClusterMonitor.Seed.Journal;

/// <summary>The state of one persistence id of the journal: the same events, live or replayed, make the same book.</summary>
internal interface IEventSourcedState
{
    /// <param name="now">When it is taken: after a restart, later than it happened.</param>
    void Apply(IMessage e, ClockReading now);

    void Load(IMessage snapshot, ClockReading now);

    IMessage ToSnapshot(ClockReading now);
}
