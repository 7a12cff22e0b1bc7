using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Writes the live samples of a seed's nodes as batches. Most values hardly change in a second, so differences take a quarter of the bytes.
/// The busiest processes are left out: the singleton has no use for them. Pure.
/// </summary>
internal sealed class SampleStreamWriter(ulong stream)
{
    private readonly Dictionary<string, (int Slot, NodeSampled Last)> _nodes = new(StringComparer.Ordinal);
    private readonly SampleDifferences _differences = new();
    private SampleBatch _batch = new() { Stream = stream, Number = 1 };

    public ulong Stream => stream;

    /// <summary>Size of the open batch, at most.</summary>
    public int Bytes { get; private set; }

    public void Add(NodeSampled sampled)
    {
        var slot = _nodes.TryGetValue(sampled.NodeId, out var known) ? known.Slot : _nodes.Count;
        var before = known.Last?.Incarnation == sampled.Incarnation && known.Last.Schema.Hash == sampled.Schema.Hash
            ? known.Last.Sample
            : null;
        _nodes[sampled.NodeId] = (slot, sampled);
        var step = new SampleStep
        {
            Slot = slot,
            TimeMs = sampled.Sample.TimeMs - (before?.TimeMs ?? 0),
            Flags = (uint)sampled.Sample.Flags,
            LateMs = sampled.AtMs - sampled.Sample.TimeMs,
            SkewMs = sampled.SkewMs,
            Shed = sampled.Shed,
            FailedCollectors = { sampled.FailedCollectors },
            Values = _differences.Write(sampled.Sample.Values, before is null ? [] : before.Values),
        };
        if (before is null)
        {
            step.Start = new SampleStart
            {
                NodeId = sampled.NodeId,
                Incarnation = sampled.Incarnation,
                Schema = sampled.Schema.ToProto(),
                Vitals = sampled.Vitals,
            };
        }

        _batch.Samples.Add(step);
        Bytes += (step.Start?.CalculateSize() ?? 0) + step.Values.Length + 100;
    }

    public void Add(ChecksSeen distances)
    {
        _batch.Distances.Add(distances);
        Bytes += distances.CalculateSize() + 10;
    }

    /// <summary>Closes the open batch.</summary>
    public SampleBatch Take()
    {
        var batch = _batch;
        _batch = new SampleBatch { Stream = stream, Number = batch.Number + 1 };
        Bytes = 0;
        return batch;
    }
}

/// <summary>Reads what one seed's <see cref="SampleStreamWriter"/> wrote. Pure.</summary>
internal sealed class SampleStreamReader(SchemaPool schemas)
{
    private readonly List<NodeSampled> _slots = [];
    private ulong _stream;
    private long _number;

    /// <summary>Null: a batch before this one was lost, so its differences mean nothing.</summary>
    public IReadOnlyList<NodeSampled>? Read(SampleBatch batch)
    {
        if (batch.Number == 1)
        {
            _stream = batch.Stream;
            _slots.Clear();
        }
        else if (batch.Stream != _stream || batch.Number != _number + 1)
        {
            return null;
        }

        _number = batch.Number;
        return [.. batch.Samples.Select(Read)];
    }

    private NodeSampled Read(SampleStep step)
    {
        var last = step.Start is null ? _slots[step.Slot] : null;
        var schema = last?.Schema ?? schemas.Read(step.Start!.Schema);
        var values = SampleDifferences.Read(step.Values.Span, last is null ? [] : last.Sample.Values, schema.Descriptors.Length);
        var sample = new Sample(step.TimeMs + (last?.Sample.TimeMs ?? 0), values, [], (SampleFlags)step.Flags);
        var vitals = step.Start?.Vitals ?? VitalsReader.Of(schema).Read(sample, last!.Sample);
        vitals.TakenToSeedMs = step.LateMs;
        var sampled = new NodeSampled(
            last?.NodeId ?? step.Start!.NodeId, last?.Incarnation ?? step.Start!.Incarnation, schema, sample, vitals)
        {
            AtMs = sample.TimeMs + step.LateMs,
            SkewMs = step.SkewMs,
            FailedCollectors = step.FailedCollectors,
            Shed = step.Shed,
        };
        if (step.Slot == _slots.Count)
        {
            _slots.Add(sampled);
        }

        return _slots[step.Slot] = sampled;
    }
}
