using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Encodes the live samples of a seed's nodes into batches. Most values change only slightly between samples, so delta encoding reduces the
/// size by about 75%. Top processes are omitted because the singleton does not use them.
/// </summary>
internal sealed class SampleStreamWriter(ulong streamId)
{
    /// <summary>The slot of a node is reused after this many batches without a sample, which bounds memory under node churn.</summary>
    internal const int MaxIdleBatches = 1_000;

    private readonly Stack<int> _freeSlots = [];
    private readonly Dictionary<string, (int Slot, NodeSampleReceived Last, long Batch)> _nodes = new(StringComparer.Ordinal);
    private readonly SampleDifferences _deltaEncoder = new();
    private SampleBatch _batch = new() { Stream = streamId, Number = 1 };

    public ulong StreamId => streamId;

    /// <summary>Gets an upper bound on the size of the current batch.</summary>
    public int EstimatedBytes { get; private set; }

    public void Add(NodeSampleReceived sampled)
    {
        var slot = _nodes.TryGetValue(sampled.NodeId, out var entry) ? entry.Slot : AllocateSlot();
        var previous = entry.Last?.Incarnation == sampled.Incarnation && entry.Last.Schema.Hash == sampled.Schema.Hash
            ? entry.Last.Sample
            : null;
        _nodes[sampled.NodeId] = (slot, sampled, _batch.Number);
        var step = new SampleStep
        {
            Slot = slot,
            TimeMs = sampled.Sample.TimeMs - (previous?.TimeMs ?? 0),
            Flags = (uint)sampled.Sample.Flags,
            LateMs = sampled.ReceivedAtMs - sampled.Sample.TimeMs,
            SkewMs = sampled.ClockSkewMs,
            Shed = sampled.DroppedSamples,
            Sequence = sampled.Sequence,
            CollectorErrors = { sampled.CollectorErrors },
            Values = _deltaEncoder.Write(sampled.Sample.Values, previous is null ? [] : previous.Values),
        };
        if (sampled.RoundTripMs is { } roundTripMs)
        {
            step.RoundTripMs = roundTripMs;
        }

        if (previous is null)
        {
            step.Start = new SampleStart
            {
                NodeId = sampled.NodeId,
                Incarnation = sampled.Incarnation,
                Schema = entry.Last is { } last
                    ? SchemaDelta.Create(last.Schema, sampled.Schema).ToProto()
                    : sampled.Schema.ToProto(),
                Summary = sampled.SummaryMetrics,
            };
        }

        _batch.Samples.Add(step);
        EstimatedBytes += (step.Start?.CalculateSize() ?? 0) + step.Values.Length + 100;
    }

    public void Add(CheckResults latencies)
    {
        _batch.Distances.Add(latencies);
        EstimatedBytes += latencies.CalculateSize() + 10;
    }

    /// <summary>Returns the current batch and starts a new one.</summary>
    public SampleBatch CompleteBatch()
    {
        var batch = _batch;
        _batch = new SampleBatch { Stream = streamId, Number = batch.Number + 1 };
        EstimatedBytes = 0;
        if (batch.Number % MaxIdleBatches == 0)
        {
            foreach (var (id, entry) in _nodes.Where(node => batch.Number - node.Value.Batch >= MaxIdleBatches).ToList())
            {
                _nodes.Remove(id);
                _freeSlots.Push(entry.Slot);
            }
        }

        return batch;
    }

    private int AllocateSlot() => _freeSlots.TryPop(out var slot) ? slot : _nodes.Count;
}

/// <summary>Decodes the batches produced by one seed's <see cref="SampleStreamWriter"/>.</summary>
internal sealed class SampleStreamReader(SchemaPool schemas)
{
    private readonly List<NodeSampleReceived> _slots = [];
    private ulong _streamId;
    private long _lastBatchNumber;

    /// <summary>Returns the decoded samples, or null if an earlier batch was lost and the deltas cannot be applied.</summary>
    public IReadOnlyList<NodeSampleReceived>? Read(SampleBatch batch)
    {
        if (batch.Number == 1)
        {
            _streamId = batch.Stream;
            _slots.Clear();
        }
        else if (batch.Stream != _streamId || batch.Number != _lastBatchNumber + 1)
        {
            return null;
        }

        _lastBatchNumber = batch.Number;
        return [.. batch.Samples.Select(Read)];
    }

    private NodeSampleReceived Read(SampleStep step)
    {
        var previous = step.Start is null ? _slots[step.Slot] : null;
        var schema = previous?.Schema ?? schemas.GetOrAdd(SchemaDelta.Resolve(step.Start!.Schema, _ => _slots[step.Slot].Schema)!);
        var values = SampleDifferences.Read(step.Values.Span, previous is null ? [] : previous.Sample.Values, schema.Descriptors.Length);
        var sample = new Sample(step.TimeMs + (previous?.Sample.TimeMs ?? 0), values, [], (SampleFlags)step.Flags);
        var summary = step.Start?.Summary ?? NodeSummaryReader.ForSchema(schema).Read(sample, previous!.Sample);
        summary.LatencyMs = step.LateMs;
        var sampled = new NodeSampleReceived(
            previous?.NodeId ?? step.Start!.NodeId, previous?.Incarnation ?? step.Start!.Incarnation, schema, sample, summary)
        {
            ReceivedAtMs = sample.TimeMs + step.LateMs,
            ClockSkewMs = step.SkewMs,
            RoundTripMs = step.HasRoundTripMs ? step.RoundTripMs : null,
            StreamId = _streamId,
            CollectorErrors = step.CollectorErrors,
            DroppedSamples = step.Shed,
            Sequence = step.Sequence,
        };
        if (step.Slot == _slots.Count)
        {
            _slots.Add(sampled);
        }

        return _slots[step.Slot] = sampled;
    }
}
