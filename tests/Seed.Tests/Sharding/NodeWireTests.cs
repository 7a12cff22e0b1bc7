using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class NodeWireTests
{
    private static readonly MetricSchema Schema = new(
    [
        new MetricDescriptor("system.cpu.utilization", "1", MetricKind.Gauge, -4, []),
        new MetricDescriptor("system.disk.io", "By", MetricKind.Counter, 0, [KeyValuePair.Create("device", "sda")]),
    ]);

    private static readonly Sample Taken = new(
        1_800_000_000_000, [long.MinValue, 7], [new ProcessSample(1, "init", 20, 4096, 3)], SampleFlags.None);

    [Fact]
    public void Places_of_history_are_the_same_and_known_schemas_are_not_sent_again()
    {
        var context = new HistoryContext(
            "n1",
            "web",
            new Dictionary<ulong, MetricSchema> { [Schema.Hash] = Schema },
            Schema,
            [new HotRun(new SequenceRange(3, 9), 100, 200)],
            [new LiveEntry(5, Schema, Taken)])
        {
            OldestMs = long.MaxValue,
            NewestMs = long.MinValue,
            NowMs = 300,
        };
        var known = new Dictionary<ulong, MetricSchema> { [Schema.Hash] = Schema };

        var first = NodeWire.Of(new HistoryNeeded { Ask = 1, ToMs = long.MaxValue }, context);
        Assert.Equal(Schema.Hash, Assert.Single(first.Schemas).Hash);
        var again = NodeWire.Of(new HistoryNeeded { Ask = 2, ToMs = long.MaxValue, Schemas = { Schema.Hash } }, context);
        Assert.Empty(again.Schemas);

        var read = NodeWire.Read("n1", HistoryPlaces.Parser.ParseFrom(again.ToByteArray()), known);
        Assert.Equal(
            (context.NodeId, context.Name, context.Newest, context.OldestMs, context.NewestMs, context.NowMs),
            (read.NodeId, read.Name, read.Newest, read.OldestMs, read.NewestMs, read.NowMs));
        Assert.Equal(context.Schemas, read.Schemas);
        Assert.Equal(context.Hot, read.Hot);
        AssertSame(Taken, Assert.Single(read.Tail).Sample);
    }

    [Fact]
    public void A_refusal_comes_with_its_reason()
    {
        var places = NodeWire.Of(new HistoryNeeded { Ask = 4 }, new QueryRefused { Text = "the journal can't be read" });
        Assert.Equal((4, "the journal can't be read"), (places.Ask, places.Refusal));
    }

    private static void AssertSame(Sample expected, Sample read)
    {
        Assert.Equal((expected.TimeMs, expected.Flags), (read.TimeMs, read.Flags));
        Assert.Equal(expected.Values, read.Values);
        Assert.Equal(expected.Processes.AsEnumerable(), read.Processes);
    }
}
