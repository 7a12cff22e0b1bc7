namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>The event-sourced state for one persistence ID. Live and replayed events must produce the same state.</summary>
internal interface IEventSourcedState
{
    /// <summary>Gets the time of the latest recorded activity, or 0 if there is none.</summary>
    long LatestTimeMs { get; }

    /// <param name="now">The time at which the event is applied. During replay, this is later than the time of the event.</param>
    void Apply(IMessage e, ClockReading now);

    void Load(IMessage snapshot, ClockReading now);

    IMessage ToSnapshot(ClockReading now);
}
