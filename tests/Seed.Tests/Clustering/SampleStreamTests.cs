using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class SampleStreamTests
{
    private static readonly MetricDescriptor Memory = new("system.memory.utilization", "1", MetricKind.Gauge, -4, []);
    private static readonly MetricDescriptor DiskRead =
        new("system.disk.io", "By", MetricKind.Counter, 0, [KeyValuePair.Create("direction", "read")]);

    private static readonly MetricSchema[] Schemas = [new([Memory, DiskRead]), new([DiskRead])];

    private readonly SampleStreamReader _reader = new(new SchemaPool());

    [Fact]
    public void Slots_of_departed_nodes_are_reused()
    {
        const int BatchesPerNode = SampleStreamWriter.MaxIdleBatches / 2;
        var writer = new SampleStreamWriter(7);
        for (var i = 0; i < 20 * BatchesPerNode; i++)
        {
            var id = $"n{i / BatchesPerNode}";
            writer.Add(new NodeSampleReceived(id, 1, Schemas[1], new Sample(i * 1000, [i], []), new NodeSummary()));
            var batch = writer.CompleteBatch();

            var received = Assert.Single(_reader.Read(batch)!);
            Assert.Equal((id, (long)i), (received.NodeId, received.Sample.Values[0]));
            Assert.InRange(batch.Samples[0].Slot, 0, 3);
        }
    }

    [Fact]
    public void Samples_round_trip_across_changes_of_values_schemas_and_incarnations()
    {
        var random = new Random(1);
        var writer = new SampleStreamWriter(7);
        var latestByNode = new Dictionary<string, NodeSampleReceived>();
        for (var second = 0; second < 500; second++)
        {
            var sent = new List<NodeSampleReceived>();
            foreach (var id in Enumerable.Range(0, 5).Where(_ => random.Next(4) > 0).Select(n => $"n{n}"))
            {
                var previous = random.Next(10) > 0 ? latestByNode.GetValueOrDefault(id) : null;
                var schema = previous?.Schema ?? Schemas[random.Next(2)];
                long[] values = [.. schema.Descriptors.Select(
                    _ => random.GetItems([0, long.MinValue, long.MaxValue, random.Next()], 1)[0])];
                var sample = new Sample(1_800_000_000_000 + (second * 1000), values, [], (SampleFlags)random.Next(2));
                var summary = NodeSummaryReader.ForSchema(schema).Read(sample, previous?.Sample);
                summary.LatencyMs = random.Next(-50, 50);
                sent.Add(latestByNode[id] = new NodeSampleReceived(id, previous?.Incarnation ?? (ulong)second, schema, sample, summary)
                {
                    ReceivedAtMs = sample.TimeMs + summary.LatencyMs,
                    ClockSkewMs = random.Next(-9, 9),
                    RoundTripMs = random.Next(3) == 0 ? null : random.Next(3),
                    DroppedSamples = random.Next(3),
                    Sequence = second,
                    CollectorErrors = random.Next(5) == 0 ? [new("sda", "failed") { Collector = "disk", Subject = "sda" }] : [],
                });
                writer.Add(sent[^1]);
            }

            Assert.Equal(
                sent.Select(Format), _reader.Read(SampleBatch.Parser.ParseFrom(writer.CompleteBatch().ToByteArray()))!.Select(Format));
        }
    }

    [Fact]
    public void Rejects_batches_after_a_gap_until_a_new_stream_starts()
    {
        var writer = new SampleStreamWriter(7);
        Assert.NotNull(_reader.Read(writer.CompleteBatch()));
        writer.CompleteBatch();
        Assert.Null(_reader.Read(writer.CompleteBatch()));
        Assert.Null(_reader.Read(writer.CompleteBatch()));
        Assert.NotNull(_reader.Read(new SampleStreamWriter(8).CompleteBatch()));
        Assert.Null(_reader.Read(new SampleBatch { Stream = 7, Number = 2 }));
    }

    private static string Format(NodeSampleReceived s) => string.Join(
        ' ',
        s.NodeId,
        s.Incarnation,
        s.Schema.Hash,
        s.Sample.TimeMs,
        s.Sample.Flags,
        string.Join(',', s.Sample.Values),
        s.SummaryMetrics,
        s.Sequence,
        s.ReceivedAtMs,
        s.ClockSkewMs, s.RoundTripMs, s.DroppedSamples, string.Join(',', s.CollectorErrors));
}
