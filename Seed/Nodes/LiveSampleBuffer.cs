using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// A node's live samples: the one shown, the one before for rates, and the tail that no block covers yet. An agent's share is one
/// sample a second. One that sends more costs others nothing, because the excess is shed before it is processed. Pure.
/// </summary>
internal sealed class LiveSampleBuffer
{
    /// <summary>After a pause this many may come at once.</summary>
    public const int Burst = 10;

    /// <summary>This many a second for ever.</summary>
    public const int PerSecond = 4;

    private double _tokens = Burst;
    private long _passedMs = long.MinValue;
    private Sample? _before;
    private MetricSchema? _beforeSchema;

    /// <summary>Samples that no stored block covers.</summary>
    public LiveTail Tail { get; } = new();

    public Sample? Newest { get; private set; }

    /// <summary>The schema of the newest sample, or null.</summary>
    public MetricSchema? Schema { get; private set; }

    /// <summary>Counters of the agent's queues in the newest sample, or null.</summary>
    public AgentCounters? Counters { get; private set; }

    /// <summary>Live samples shed so far.</summary>
    public long Shed { get; private set; }

    /// <summary>Until when the next one has to wait, milliseconds of the clock that <see cref="TryPass"/> is given.</summary>
    public long NextMs => _passedMs + (long)Math.Ceiling((1 - _tokens) * 1000 / PerSecond);

    /// <summary>Whether a sample may pass now: a token bucket.</summary>
    public bool TryPass(long nowMs)
    {
        if (_passedMs == long.MinValue || nowMs < _passedMs)
        {
            _passedMs = nowMs;
        }

        _tokens = Math.Min(Burst, _tokens + ((nowMs - _passedMs) * PerSecond / 1000.0));
        _passedMs = nowMs;
        if (_tokens < 1)
        {
            return false;
        }

        _tokens--;
        return true;
    }

    /// <summary>Counts a sample that was dropped for a newer one.</summary>
    public void CountShed() => Shed++;

    /// <summary>Takes a sample and gives its summary; null if it is malformed, or no newer than the newest.</summary>
    public NodeVitals? Take(LiveSample live, MetricSchema schema, VitalsReader vitals)
    {
        if (live.Values.Count != schema.Count)
        {
            return null;
        }

        var sample = new Sample(live.TimeMs, [.. live.Values], Processes(live), (SampleFlags)live.Flags);
        Tail.Add(new LiveEntry(live.Incarnation, schema, sample));
        if (Newest is { } newest && sample.TimeMs == newest.TimeMs)
        {
            return null;
        }

        _before = Newest;
        _beforeSchema = Schema;
        Newest = sample;
        Schema = schema;
        Counters = live.Counters;
        return vitals.Read(sample, Before());
    }

    /// <summary>A new process of the agent: its counters have nothing to do with those before.</summary>
    public void BeginIncarnation()
    {
        Newest = null;
        Schema = null;
        _before = null;
    }

    /// <summary>Current values of all metrics: a gauge's value, a counter's rate per second and its total.</summary>
    public void Describe(NodeDetail detail)
    {
        if (Newest is not { } newest || Schema is not { } schema)
        {
            return;
        }

        var before = Before();
        for (var i = 0; i < schema.Count; i++)
        {
            if (schema.Rates.IsRate(i))
            {
                continue;
            }

            var metric = schema.Descriptors[i];
            detail.Metrics.Add(MetricSchema.ToProto(metric));
            detail.Current.Add(CounterRate.ValueOf(schema, i, newest, before));
            detail.Totals.Add(metric.Kind == MetricKind.Counter ? metric.ToDouble(newest.Values[i]) : double.NaN);
        }

        detail.Processes.Add(
            newest.Processes.Select(p => new ProcessEntry
            {
                Pid = p.Pid,
                Name = p.Name,
                CpuPermyriad = p.CpuPermyriad,
                ResidentBytes = p.ResidentBytes,
                Threads = p.Threads,
            }));
        detail.Counters = Counters;
    }

    /// <summary>
    /// The busiest processes. Most were there a second ago: their names are kept once, as each sample is kept for a while.
    /// </summary>
    private ImmutableArray<ProcessSample> Processes(LiveSample live)
    {
        var processes = new ProcessSample[live.Processes.Count];
        for (var i = 0; i < processes.Length; i++)
        {
            var p = live.Processes[i];
            var name = live.Processes[i].Name;
            foreach (var known in Newest?.Processes ?? [])
            {
                name = known.Name == name ? known.Name : name;
            }

            processes[i] = new ProcessSample(p.Pid, name, p.CpuPermyriad, p.ResidentBytes, p.Threads);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(processes);
    }

    /// <summary>The sample before the newest, in the newest's columns.</summary>
    private Sample? Before()
    {
        if (_before is null || _beforeSchema is null || Schema is null || _beforeSchema.Hash == Schema.Hash)
        {
            return _before;
        }

        _before = Schema.Convert(_before, _beforeSchema);
        _beforeSchema = Schema;
        return _before;
    }
}
