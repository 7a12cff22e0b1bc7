namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// A collector of a few things that change slowly, or cost much to read: each look finds and reads them all. Without any there are no
/// columns, and that is no failure.
/// </summary>
/// <param name="lookEvery">In ticks, which are seconds.</param>
internal abstract class LowFrequencyCollector(string name, int lookEvery) : ICollector, ISlowCounters
{
    private const int PendingInterval = 3;

    private long _next;
    private long[] _values = [];
    private long[] _readTicks = [];
    private TimeSpan _sinceLook;

    public string Name => name;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    /// <summary>Set by <see cref="Look"/> while it waits for another thread, to be called again sooner.</summary>
    protected bool IsAnswerPending { get; set; }

    public void Read(in CollectorTick tick)
    {
        _sinceLook += tick.Elapsed;
        if (tick.Number < _next)
        {
            return;
        }

        var found = new Readings { MeasuredAt = tick.Number };
        IsAnswerPending = false;
        Look(found, tick.Number, _sinceLook);
        _next = tick.Number + (IsAnswerPending ? Math.Min(PendingInterval, lookEvery) : lookEvery);
        _sinceLook = TimeSpan.Zero;
        _values = found.Values;
        _readTicks = found.ReadTicks;
        if (!found.Metrics.SequenceEqual(Descriptors))
        {
            Descriptors = [.. found.Metrics];
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public ReadingTime ReadAt(int column) => new(_readTicks[column] * 1000);

    public virtual void Dispose()
    {
    }

    /// <summary>The sources that can't be read at present, with the reason in brackets; null: none.</summary>
    protected void Report(string? fault)
    {
        if (Faults.FirstOrDefault() != fault)
        {
            Faults = fault is null ? [] : [fault];
        }
    }

    /// <param name="into">Takes what there is.</param>
    /// <param name="tick">Number of the tick.</param>
    /// <param name="elapsed">Time since the look before; zero at the first.</param>
    protected abstract void Look(Readings into, long tick, TimeSpan elapsed);
}
