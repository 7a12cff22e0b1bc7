using ClusterMonitor.Client;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Outputs.Kinds;
using ClusterMonitor.Seed.Tests.Alerts;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>A container reads 10 and writes 30 bytes per second, and the agent reads both counters every 5 s.</summary>
public sealed class SlowCounterRateTests : ArchiveTestBase
{
    private const string Io = "container.disk.io";

    private static readonly MetricDescriptor s_read = Counter("read");
    private static readonly MetricDescriptor s_write = Counter("write");
    private static readonly MetricSchema s_schema = new([s_read, s_write, RateColumns.Describe(s_read), RateColumns.Describe(s_write)]);

    [Fact]
    public async Task History_has_the_steady_rate_in_raw_samples_and_in_rollups()
    {
        var aggregate = Bench.SayHello();
        aggregate.Tell(s_schema.ToProto(), Bench.Agent.Ref);
        for (var block = 0; block < 12; block++)
        {
            aggregate.Tell(NodeData.Block(7, block + 1, [.. Enumerable.Range(block * 10, 10).Select(At)], s_schema), Bench.Agent.Ref);
            Bench.AwaitAck(block + 1);
        }

        await AssertSteady(stepMs: 1_000);
        ArchiveChange change;
        using (var session = History.Open())
        {
            var job = new CompactionJob("n1", await Allowed(Far), new Dictionary<ulong, MetricSchema> { [s_schema.Hash] = s_schema });
            change = new NodeCompaction(session, job, Retention, Warnings.Add).Prepare(Far, Far)!;
        }

        new ArchiveWriter(History.Database).Write(change);
        await AssertSteady(stepMs: 1_000);
        await AssertSteady(stepMs: ArchiveTimes.MinuteMs);
        await AssertSteady(stepMs: ArchiveTimes.HourMs);
        Assert.Empty(Warnings);
    }

    [Fact]
    public void Rules_see_the_steady_rate()
    {
        var book = Evaluate(
            $$"""
            rules.steady { metric = {{Io}}, attributes.direction = read, above = 5, for = 12s }
            rules.sum { metric = {{Io}}, sum = on, above = 39, for = 12s }
            rules.burst { metric = {{Io}}, attributes.direction = read, above = 20, clear-for = 10m }
            """,
            Enumerable.Range(0, 20).Select(second => (s_schema, At(second))));
        Assert.Equal(["steady", "sum"], book.Open.Values.Select(a => a.Rule).Order());
    }

    [Fact]
    public void Rules_see_an_increase_in_the_second_in_which_the_schema_changes()
    {
        var book = Evaluate(
            $"rules.any {{ metric = {Io}, above = 0 }}",
            [(new([s_read]), new Sample(NodeData.T0, [0], [])), (new([s_write, s_read]), new Sample(NodeData.T0 + 1000, [0, 1], []))]);
        Assert.Equal("read", Assert.Single(book.Open.Values).Attributes["direction"]);
    }

    [Fact]
    public void Live_values_have_the_rate_and_the_total_but_no_rate_columns()
    {
        var (lane, detail) = (new LiveSampleBuffer(), new NodeDetail { Node = new FleetNode { Identity = new(), Standing = new() } });
        lane.Take(new LiveSample { TimeMs = At(7).TimeMs, Values = { At(7).Values } }, s_schema, VitalsReader.Of(s_schema));
        lane.Describe(detail);
        Assert.Equal([(Io, 10, 50), (Io, 30, 150)], new NodeDetailDto(detail).Metrics.Select(m => (m.Name, m.Value, m.Total)));
    }

    [Fact]
    public void Outputs_have_the_rate_or_the_total_but_no_rate_columns()
    {
        var sample = new OutputSample(new NodeIdentity(), Sampled(s_schema, At(7)), Sampled(s_schema, At(6)));
        using var json = JsonDocument.Parse(SampleJson.Write(sample));
        Assert.Equal([10, 30], json.RootElement.GetProperty("metrics").EnumerateArray().Select(m => m.GetProperty("value").GetDouble()));
        var metric = Assert.Single(OtlpMetrics.Requests([sample]).Single().ResourceMetrics[0].ScopeMetrics[0].Metrics);
        Assert.Equal([50, 150], metric.Sum.DataPoints.Select(p => p.AsDouble));
    }

    private static MetricDescriptor Counter(string direction) =>
        MetricDescriptor.Of(Io, "By", MetricKind.Counter, 0, ("container", "db"), ("direction", direction));

    private static Sample At(int second) =>
        new(NodeData.T0 + (second * 1000), [second / 5 * 50, second / 5 * 150, 10_000_000, 30_000_000], []);

    private static NodeSampled Sampled(MetricSchema schema, Sample sample) => SampledNode.Of("n1", schema, sample, [], sample.TimeMs);

    private static AlertsState Evaluate(string rules, IEnumerable<(MetricSchema Schema, Sample Sample)> samples)
    {
        var now = new ClockReading(NodeData.T0, NodeData.T0);
        var engine = new AlertEngine(new AlertsState(), now);
        engine.Evaluator.Use(AlertScenario.Read(rules), now);
        engine.Take(new NodeStatusChanged("n1", new NodeIdentity { Name = "web-1" }, new NodeStanding { State = AvailabilityUp }), now);
        foreach (var (schema, sample) in samples)
        {
            now = new ClockReading(sample.TimeMs, sample.TimeMs);
            engine.Take(Sampled(schema, sample), now);
            engine.Pass(now);
        }

        return engine.Book;
    }

    private async Task AssertSteady(long stepMs)
    {
        var query = NodeData.Query(
            NodeData.T0,
            NodeData.T0 + ArchiveTimes.HourMs,
            stepMs,
            NodeData.Selector(Io, ("container", "db"), ("direction", "read")),
            NodeData.Selector(Io, ("container", "db")));
        var answer = Assert.IsType<HistoryAnswer>(await Bench.Ask<object>(query));
        foreach (var (series, rate) in answer.Series.Zip([10.0, 40.0]))
        {
            Assert.Equal("By/s", series.Unit);
            Assert.Equal([(rate, rate, rate)], series.Avg.Select((mean, i) => (series.MinOf(i), mean, series.MaxOf(i))).Distinct());
        }
    }
}
