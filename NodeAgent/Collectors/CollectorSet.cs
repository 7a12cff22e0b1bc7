namespace ClusterMonitor.NodeAgent.Collectors;

internal readonly record struct CollectedValues(MetricSchema Schema, long[] Values, ImmutableArray<ProcessSample> Processes);

/// <summary>
/// Runs the collectors: lays out their columns, and keeps a failing one from harming the others. A collector that throws is
/// off, logged once, and tried again every minute; its columns stay, without values, until it is back with others.
/// </summary>
/// <param name="collectors">Owned from now on.</param>
/// <param name="log">Takes one line for each change.</param>
internal sealed class CollectorSet(IEnumerable<ICollector> collectors, TimeProvider time, Action<string> log) : ISampleSource
{
    private const int RetryEvery = 60;

    // A seed refuses longer ones.
    private const int LongestFault = 250;

    // A seed refuses a schema with a longer metric name.
    private const int MaxNameLength = 256;

    private readonly Slot[] _slots = [.. collectors.Select(c => new Slot(c))];
    private long _number;
    private long _lastTimestamp;
    private TimeSpan _uptime;
    private RateSlot[] _rates = [];

    public MetricSchema Schema { get; private set; } = MetricSchema.Empty;

    public IReadOnlyList<string> Failed => [.. _slots.Where(s => s.Off).Select(s => s.Collector.Name), .. _slots.SelectMany(s => s.Faults)];

    public CollectedValues Collect()
    {
        var timestamp = time.GetTimestamp();
        var elapsed = _number == 0 ? TimeSpan.Zero : time.GetElapsedTime(_lastTimestamp, timestamp);
        var tick = new CollectorTick(_number++, elapsed);
        _lastTimestamp = timestamp;
        _uptime += elapsed;

        var changed = tick.Number == 0;
        foreach (var slot in _slots)
        {
            changed |= Read(slot, tick);
        }

        if (changed)
        {
            LayOut();
        }

        var values = new long[Schema.Count];
        ImmutableArray<ProcessSample> processes = [];
        foreach (var slot in _slots)
        {
            var columns = values.AsSpan(slot.FirstColumn, slot.Columns.Length);
            if (slot.Off)
            {
                columns.Fill(MetricValue.Missing);
                continue;
            }

            slot.Collector.Write(columns);
            if (slot.Collector is IProcessSource source)
            {
                processes = source.Busiest();
            }
        }

        WriteRates(values);
        return new CollectedValues(Schema, values, processes);
    }

    public void Dispose()
    {
        foreach (var slot in _slots)
        {
            slot.Collector.Dispose();
        }
    }

    // True when the layout of columns has changed. Whatever a source throws concerns that source only.
    private bool Read(Slot slot, in CollectorTick tick)
    {
        if (slot.Off && tick.Number < slot.RetryAt)
        {
            return false;
        }

        try
        {
            slot.Collector.Read(tick);
            if (slot.Off)
            {
                slot.Off = false;
                log($"collector {slot.Collector.Name} is back");
            }

            Compare(slot);
        }
        catch (Exception e)
        {
            TurnOff(slot, e.Message);
            return false;
        }

        if (slot.Columns == slot.Collector.Descriptors)
        {
            return false;
        }

        slot.Columns = slot.Collector.Descriptors;
        return true;
    }

    private void Compare(Slot slot)
    {
        if (slot.KnownFaults == slot.Collector.Faults)
        {
            return;
        }

        slot.KnownFaults = slot.Collector.Faults;
        string[] now = [.. slot.KnownFaults.Select(f => f.Length > LongestFault ? f[..LongestFault] : f)];
        foreach (var fault in now.Except(slot.Faults))
        {
            log($"collector {slot.Collector.Name} reports an error: {fault}");
        }

        foreach (var gone in slot.Faults.Except(now))
        {
            log($"collector {slot.Collector.Name} no longer reports: {gone}");
        }

        slot.Faults = now;
    }

    private void TurnOff(Slot slot, string why)
    {
        if (!slot.Off)
        {
            log($"collector {slot.Collector.Name} is off, tried again every {RetryEvery} s: {why}");
        }

        slot.Off = true;
        slot.KnownFaults = [];
        slot.Faults = [];
        slot.RetryAt = _number - 1 + RetryEvery;
        slot.Collector.Dispose();
    }

    private void LayOut()
    {
        var next = 0;
        foreach (var slot in _slots)
        {
            if (next + slot.Columns.Length > MetricSchema.MaxColumns)
            {
                TurnOff(slot, $"its {slot.Columns.Length} columns are too many");
                slot.Columns = [];
            }

            slot.FirstColumn = next;
            next += slot.Columns.Length;
        }

        _rates = [.. FindSlowCounters().Take(MetricSchema.MaxColumns - next)];
        Schema = new MetricSchema(_slots.SelectMany(s => s.Columns).Concat(_rates.Select(r => r.State.Rate)));
    }

    // Counters that stay keep their last reading, so a new schema doesn't interrupt their rates.
    private IEnumerable<RateSlot> FindSlowCounters()
    {
        var known = _rates.ToDictionary(r => r.State.Counter, r => r.State);
        var taken = _slots.SelectMany(s => s.Columns).Where(c => c.Unit.EndsWith("/s", StringComparison.Ordinal)).ToHashSet();
        foreach (var slot in _slots)
        {
            if (slot.Collector is not ISlowCounters source)
            {
                continue;
            }

            foreach (var (column, metric) in slot.Columns.Index().Where(c => c.Item.Kind == MetricKind.Counter))
            {
                // A collector that is off may no longer have these columns.
                if (slot.Off ? known.ContainsKey(metric) : source.IsSlow(column))
                {
                    var state = known.GetValueOrDefault(metric) ?? new SlowCounter(metric);
                    if (state.Rate.Name.Length <= MaxNameLength && taken.Add(state.Rate))
                    {
                        yield return new RateSlot(source, column, slot.FirstColumn + column, state);
                    }
                }
            }
        }
    }

    private void WriteRates(long[] values)
    {
        var next = values.Length - _rates.Length;
        var nowMs = (long)_uptime.TotalMilliseconds;
        foreach (var (source, sourceColumn, column, state) in _rates)
        {
            var total = values[column];
            values[next++] = total == MetricValue.Missing ? MetricValue.Missing : state.Update(total, source.ReadAt(sourceColumn), nowMs);
        }
    }

    /// <summary>A slow counter, with its column in the collector and in the schema. Rate columns follow all other columns.</summary>
    private readonly record struct RateSlot(ISlowCounters Source, int SourceColumn, int Column, SlowCounter State);

    private sealed class Slot(ICollector collector)
    {
        public ICollector Collector { get; } = collector;

        public ImmutableArray<MetricDescriptor> Columns { get; set; } = [];

        /// <summary>The collector's own list, kept to notice when it changes.</summary>
        public IReadOnlyList<string> KnownFaults { get; set; } = [];

        public string[] Faults { get; set; } = [];

        public int FirstColumn { get; set; }

        public bool Off { get; set; }

        public long RetryAt { get; set; }
    }
}
