namespace ClusterMonitor.Simulation.Simulated;

/// <summary>
/// A discrete-event clock. Events run in order of due time and then scheduling order, and time advances only between events.
/// </summary>
internal sealed class SimulatedTime : TimeProvider
{
    private readonly PriorityQueue<Action, (long At, long Order)> _queue = new();
    private long _nowTicks;
    private long _sequence;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public TimeSpan Elapsed => TimeSpan.FromTicks(_nowTicks);

    public long EventCount { get; private set; }

    public override long GetTimestamp() => _nowTicks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddYears(50).AddTicks(_nowTicks);

    public void After(TimeSpan delay, Action action) => _queue.Enqueue(action, (_nowTicks + Math.Max(0, delay.Ticks), ++_sequence));

    /// <summary>Runs the action at the specified interval until it returns false.</summary>
    public void Every(TimeSpan interval, Func<bool> action) => After(interval, () =>
    {
        if (action())
        {
            Every(interval, action);
        }
    });

    /// <summary>Advances the clock to the specified time and runs all events that become due.</summary>
    /// <exception cref="InvalidOperationException">
    /// More than <paramref name="maxEvents"/> events ran, which indicates a livelock.
    /// </exception>
    public void RunUntil(TimeSpan end, long maxEvents = 20_000_000)
    {
        // Task continuations run inline only without a synchronization context. The test runner's context would post them to other threads.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            for (var count = 0L; _queue.TryPeek(out _, out var next) && next.At <= end.Ticks; count++)
            {
                var action = _queue.Dequeue();
                _nowTicks = next.At;
                EventCount++;
                action();
                if (count > maxEvents)
                {
                    throw new InvalidOperationException($"The simulation exceeded the limit of {maxEvents} events.");
                }
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }

        _nowTicks = Math.Max(_nowTicks, end.Ticks);
    }
}
