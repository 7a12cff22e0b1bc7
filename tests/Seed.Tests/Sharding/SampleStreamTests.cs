using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class SampleStreamTests
{
    private static readonly MetricDescriptor Memory = new("system.memory.utilization", "1", MetricKind.Gauge, -4, []);
    private static readonly MetricDescriptor Read =
        new("system.disk.io", "By", MetricKind.Counter, 0, [KeyValuePair.Create("direction", "read")]);

    private static readonly MetricSchema[] Schemas = [new([Memory, Read]), new([Read])];

    private readonly SampleStreamReader _reader = new(new SchemaPool());

    [Fact]
    public void Samples_are_the_same_at_the_singleton_whatever_values_schemas_and_processes_they_have()
    {
        var dice = new Random(1);
        var writer = new SampleStreamWriter(7);
        var last = new Dictionary<string, NodeSampled>();
        for (var second = 0; second < 500; second++)
        {
            var sent = new List<NodeSampled>();
            foreach (var id in Enumerable.Range(0, 5).Where(_ => dice.Next(4) > 0).Select(n => $"n{n}"))
            {
                var before = dice.Next(10) > 0 ? last.GetValueOrDefault(id) : null;
                var schema = before?.Schema ?? Schemas[dice.Next(2)];
                long[] values = [.. schema.Descriptors.Select(_ => dice.GetItems([0, long.MinValue, long.MaxValue, dice.Next()], 1)[0])];
                var sample = new Sample(1_800_000_000_000 + (second * 1000), values, [], (SampleFlags)dice.Next(2));
                var vitals = VitalsReader.Of(schema).Read(sample, before?.Sample);
                vitals.TakenToSeedMs = dice.Next(-50, 50);
                sent.Add(last[id] = new NodeSampled(id, before?.Incarnation ?? (ulong)second, schema, sample, vitals)
                {
                    AtMs = sample.TimeMs + vitals.TakenToSeedMs,
                    SkewMs = dice.Next(-9, 9),
                    Shed = dice.Next(3),
                    FailedCollectors = dice.Next(5) == 0 ? ["disk"] : [],
                });
                writer.Add(sent[^1]);
            }

            Assert.Equal(sent.Select(Text), _reader.Read(SampleBatch.Parser.ParseFrom(writer.Take().ToByteArray()))!.Select(Text));
        }
    }

    [Fact]
    public void After_a_lost_batch_nothing_is_read_until_another_stream_starts()
    {
        var writer = new SampleStreamWriter(7);
        Assert.NotNull(_reader.Read(writer.Take()));
        writer.Take();
        Assert.Null(_reader.Read(writer.Take()));
        Assert.Null(_reader.Read(writer.Take()));
        Assert.NotNull(_reader.Read(new SampleStreamWriter(8).Take()));
        Assert.Null(_reader.Read(new SampleBatch { Stream = 7, Number = 2 }));
    }

    private static string Text(NodeSampled s) => string.Join(
        ' ',
        s.NodeId, s.Incarnation, s.Schema.Hash, s.Sample.TimeMs, s.Sample.Flags, string.Join(',', s.Sample.Values), s.Vitals, s.AtMs,
        s.SkewMs, s.Shed, string.Join(',', s.FailedCollectors));
}
