using System.Runtime.InteropServices;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Buffers the live samples of a node: the latest sample, the previous sample for rate calculation, and the samples not yet stored in a
/// block. Agents normally send one sample per second. Excess samples are dropped before processing so that other nodes are not affected.
/// </summary>
internal sealed class LiveSampleBuffer(MemoryBudget? tailBudget, int blockSeconds = BlockLength.DefaultSeconds)
{
    /// <summary>The capacity of the token bucket.</summary>
    public const int BurstSize = 10;

    /// <summary>The maximum sustained sample rate, which is the refill rate of the token bucket.</summary>
    public const int MaxSamplesPerSecond = 4;

    private double _tokens = BurstSize;
    private long _lastRefillMs = long.MinValue;
    private Sample? _previousSample;
    private MetricSchema? _previousSchema;

    /// <summary>The samples that are not yet covered by a stored block.</summary>
    public LiveSampleTail Tail { get; } = new(tailBudget, blockSeconds);

    public Sample? LatestSample { get; private set; }

    /// <summary>The schema of the latest sample, or null if there is no sample.</summary>
    public MetricSchema? Schema { get; private set; }

    /// <summary>The agent's queue counters from the latest sample, or null if they are unavailable.</summary>
    public AgentCounters? Counters { get; private set; }

    /// <summary>The collector errors from the latest sample.</summary>
    public IReadOnlyList<string> CollectorErrors { get; private set; } = [];

    /// <summary>The number of live samples dropped by rate limiting.</summary>
    public long DroppedCount { get; private set; }

    /// <summary>
    /// The earliest time at which the next sample is allowed, in milliseconds on the clock passed to <see cref="TryAcquire"/>.
    /// </summary>
    public long NextTokenAvailableAtMs => _lastRefillMs + (long)Math.Ceiling((1 - _tokens) * 1000 / MaxSamplesPerSecond);

    /// <summary>Attempts to take a token from the bucket. Returns false if the rate limit is exceeded.</summary>
    public bool TryAcquire(long nowMs)
    {
        if (_lastRefillMs == long.MinValue || nowMs < _lastRefillMs)
        {
            _lastRefillMs = nowMs;
        }

        _tokens = Math.Min(BurstSize, _tokens + ((nowMs - _lastRefillMs) * MaxSamplesPerSecond / 1000.0));
        _lastRefillMs = nowMs;
        if (_tokens < 1)
        {
            return false;
        }

        _tokens--;
        return true;
    }

    public void RecordDropped() => DroppedCount++;

    /// <summary>
    /// Adds a sample and returns its summary, or null if the sample is malformed or has the same timestamp as the latest sample.
    /// </summary>
    public NodeSummary? Add(LiveSample live, long[] values, MetricSchema schema, NodeSummaryReader summaryReader)
    {
        if (values.Length != schema.Count)
        {
            return null;
        }

        var sample = new Sample(live.TimeMs, values, ConvertProcesses(live), (SampleFlags)live.Flags);
        Tail.Add(new LiveSampleEntry(live.Incarnation, schema, sample));
        if (LatestSample is { } latest && sample.TimeMs == latest.TimeMs)
        {
            return null;
        }

        _previousSample = LatestSample;
        _previousSchema = Schema;
        LatestSample = sample;
        Schema = schema;
        Counters = live.Counters;
        CollectorErrors = live.FailedCollectors.Count == 0 ? Array.Empty<string>() : live.FailedCollectors;
        return summaryReader.Read(sample, GetPreviousSample());
    }

    /// <summary>Clears the previous samples after an agent restart, because counters are not comparable across processes.</summary>
    public void BeginIncarnation()
    {
        LatestSample = null;
        Schema = null;
        CollectorErrors = [];
        _previousSample = null;
    }

    /// <summary>Adds the current value of each gauge, and the per-second rate and total of each counter, to the node detail.</summary>
    public void PopulateDetail(NodeDetail detail)
    {
        if (LatestSample is not { } latest || Schema is not { } schema)
        {
            return;
        }

        PopulateDetail(detail, schema, latest, GetPreviousSample());
        detail.Counters = Counters;
    }

    public static void PopulateDetail(NodeDetail detail, MetricSchema schema, Sample latest, Sample? previous)
    {
        for (var i = 0; i < schema.Count; i++)
        {
            if (schema.IsHidden(i))
            {
                continue;
            }

            var metric = schema.Descriptors[i];
            detail.Metrics.Add(MetricSchema.ToProto(metric));
            detail.Current.Add(CounterRate.GetDisplayValue(schema, i, latest, previous));
            detail.Totals.Add(metric.Kind == MetricKind.Counter ? metric.ToDouble(latest.Values[i]) : double.NaN);
        }

        detail.Processes.Add(latest.Processes.Select(process => new ProcessEntry(process.ToProto()) { Count = process.Count }));
    }

    /// <summary>Converts the top processes, reusing name strings from the previous sample to reduce retained memory.</summary>
    private ImmutableArray<ProcessSample> ConvertProcesses(LiveSample live)
    {
        var processes = new ProcessSample[live.Processes.Count];
        for (var i = 0; i < processes.Length; i++)
        {
            var process = ProcessSample.FromProto(live.Processes[i]);
            foreach (var previous in LatestSample?.Processes ?? [])
            {
                if (previous.IsSameProgram(process))
                {
                    process = process with { Name = previous.Name, Script = previous.Script, User = previous.User };
                    break;
                }
            }

            processes[i] = process;
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(processes);
    }

    /// <summary>Returns the previous sample, converted to the schema of the latest sample.</summary>
    private Sample? GetPreviousSample()
    {
        if (_previousSample is null || _previousSchema is null || Schema is null || _previousSchema.Hash == Schema.Hash)
        {
            return _previousSample;
        }

        _previousSample = Schema.Convert(_previousSample, _previousSchema);
        _previousSchema = Schema;
        return _previousSample;
    }
}
