using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class NodeMessageMapperTests
{
    private static readonly MetricSchema Schema = new(
    [
        new MetricDescriptor("system.cpu.utilization", "1", MetricKind.Gauge, -4, []),
        new MetricDescriptor("system.disk.io", "By", MetricKind.Counter, 0, [KeyValuePair.Create("device", "sda")]),
    ]);

    private static readonly Sample TestSample = new(
        1_800_000_000_000, [long.MinValue, 7], [new ProcessSample(1, "init", 20, 4096, 3)], SampleFlags.None);

    [Fact]
    public void History_context_round_trips_and_omits_known_schemas()
    {
        var context = new HistoryContext(
            "n1",
            "web",
            SchemaLog.Create([Schema]),
            Schema,
            [new JournalRun(new SequenceRange(3, 9), 100, 200)],
            [new LiveSampleEntry(5, Schema, TestSample)])
        {
            OldestTimestampMs = long.MaxValue,
            NewestTimestampMs = long.MinValue,
            NowMs = 300,
            Gap = new HistoryGap(210, 250),
        };
        var knownSchemas = SchemaLog.Create([Schema]);

        var first = NodeMessageMapper.ToProto(new HistoryIndexRequest { RequestId = 1, ToMs = long.MaxValue }, context);
        Assert.Equal(Schema.Hash, Assert.Single(first.Schemas).Hash);
        var second =
            NodeMessageMapper.ToProto(new HistoryIndexRequest { RequestId = 2, ToMs = long.MaxValue, Schemas = { Schema.Hash } }, context);
        Assert.Empty(second.Schemas);

        var actual = NodeMessageMapper.FromProto("n1", HistoryIndexResponse.Parser.ParseFrom(second.ToByteArray()), knownSchemas);
        Assert.Equal(
            (context.NodeId, context.Name, context.LatestSchema, context.OldestTimestampMs, context.NewestTimestampMs, context.NowMs),
            (actual.NodeId, actual.Name, actual.LatestSchema, actual.OldestTimestampMs, actual.NewestTimestampMs, actual.NowMs));
        Assert.Equal(context.Schemas.Hashes, actual.Schemas.Hashes);
        Assert.Equal(context.Gap, actual.Gap);
        Assert.Equal(context.JournalRuns, actual.JournalRuns);
        AssertSamplesEqual(TestSample, Assert.Single(actual.Tail).ToSample());
    }

    [Fact]
    public void A_rejected_query_includes_the_reason()
    {
        var response =
            NodeMessageMapper.ToProto(new HistoryIndexRequest { RequestId = 4 }, new QueryRefused { Text = "failed to read the journal" });
        Assert.Equal((4, "failed to read the journal"), (response.RequestId, response.Refusal));
    }

    private static void AssertSamplesEqual(Sample expected, Sample actual)
    {
        Assert.Equal((expected.TimeMs, expected.Flags), (actual.TimeMs, actual.Flags));
        Assert.Equal(expected.Values, actual.Values);
        Assert.Equal(expected.Processes.AsEnumerable(), actual.Processes);
    }
}
