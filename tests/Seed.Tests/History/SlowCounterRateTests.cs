using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Alerting.Outputs.Exporters;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

/// <summary>Simulates a container that reads 10 B/s and writes 30 B/s while the agent polls both counters every 5 seconds.</summary>
public sealed class SlowCounterRateTests : ArchiveTestBase
{
    private const string DiskIoMetric = "container.disk.io";

    private static readonly MetricDescriptor Read = CreateCounter("read");
    private static readonly MetricDescriptor Write = CreateCounter("write");
    private static readonly MetricSchema Schema = new([Read, Write, RateColumns.Describe(Read), RateColumns.Describe(Write)]);

    [Fact]
    public async Task History_returns_the_steady_rate_from_raw_samples_and_rollups()
    {
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(Schema.ToProto(), Harness.Agent.Ref);
        for (var block = 0; block < 12; block++)
        {
            aggregate.Tell(NodeTestData.CreateBlock(
                7, block + 1, [.. Enumerable.Range(block * 10, 10).Select(CreateSample)], Schema), Harness.Agent.Ref);
            Harness.WaitForAck(block + 1);
        }

        await AssertSteadyRateAsync(stepMs: 1_000);
        ArchiveChange change;
        using (var session = History.Open())
        {
            var job = new CompactionJob(
                "n1", await WaitForCompactionLimitAsync(NextDayMs), SchemaLog.Create([Schema]));
            change = new NodeCompactor(session, job, Retention, Warnings.Add).CreateChange(NextDayMs, NextDayMs, NextDayMs)!;
        }

        new ArchiveWriter(History.Database).Write(change);
        await AssertSteadyRateAsync(stepMs: 1_000);
        await AssertSteadyRateAsync(stepMs: ArchiveIntervals.MinuteMs);
        await AssertSteadyRateAsync(stepMs: ArchiveIntervals.HourMs);
        Assert.Empty(Warnings);
    }

    [Fact]
    public void Rules_evaluate_the_steady_rate()
    {
        var state = Evaluate(
            $$"""
            rules.steady { metric = {{DiskIoMetric}}, attributes.direction = read, above = 5, for = 12s }
            rules.sum { metric = {{DiskIoMetric}}, sum = on, above = 39, for = 12s }
            rules.burst { metric = {{DiskIoMetric}}, attributes.direction = read, above = 20, clear-for = 10m }
            """,
            Enumerable.Range(0, 20).Select(second => (Schema, CreateSample(second))));
        Assert.Equal(["steady", "sum"], state.OpenAlerts.Values.Select(a => a.Rule).Order());
    }

    [Fact]
    public void Rules_detect_an_increase_in_the_sample_that_changes_the_schema()
    {
        var state = Evaluate(
            $"rules.any {{ metric = {DiskIoMetric}, above = 0 }}",
            [
                (new([Read]), new Sample(NodeTestData.T0, [0], [])),
                (new([Write, Read]), new Sample(NodeTestData.T0 + 1000, [0, 1], [])),
            ]);
        Assert.Equal("read", Assert.Single(state.OpenAlerts.Values).Attributes["direction"]);
    }

    [Fact]
    public void Live_values_include_the_rate_and_total_but_no_rate_columns()
    {
        var buffer = new LiveSampleBuffer(tailBudget: null);
        var detail = new NodeDetail { Node = new FleetNode { Identity = new(), Status = new() } };
        buffer.Add(new LiveSample { TimeMs = CreateSample(7).TimeMs }, CreateSample(7).Values, Schema, NodeSummaryReader.ForSchema(Schema));
        buffer.PopulateDetail(detail);
        Assert.Equal(
            [(DiskIoMetric, 10, 50), (DiskIoMetric, 30, 150)], new NodeDetailDto(detail).Metrics.Select(m => (m.Name, m.Value, m.Total)));
    }

    [Fact]
    public void Outputs_include_the_rate_or_total_but_no_rate_columns()
    {
        var sample = new OutputSample(
            new NodeIdentity(), CreateSampledEvent(Schema, CreateSample(7)), CreateSampledEvent(Schema, CreateSample(6)));
        using var json = JsonDocument.Parse(SampleJsonWriter.Write(sample));
        Assert.Equal([10, 30], json.RootElement.GetProperty("metrics").EnumerateArray().Select(m => m.GetProperty("value").GetDouble()));
        var metric = Assert.Single(OtlpMetricsConverter.CreateRequests([sample]).Single().ResourceMetrics[0].ScopeMetrics[0].Metrics);
        Assert.Equal([50, 150], metric.Sum.DataPoints.Select(p => p.AsDouble));
    }

    private static MetricDescriptor CreateCounter(string direction) =>
        MetricDescriptor.Of(DiskIoMetric, "By", MetricKind.Counter, 0, ("container", "db"), ("direction", direction));

    private static Sample CreateSample(int second) =>
        new(NodeTestData.T0 + (second * 1000), [second / 5 * 50, second / 5 * 150, 10_000_000, 30_000_000], []);

    private static NodeSampleReceived CreateSampledEvent(MetricSchema schema, Sample sample) =>
        NodeSampledFactory.Create("n1", schema, sample, [], sample.TimeMs);

    private static AlertsState Evaluate(string rules, IEnumerable<(MetricSchema Schema, Sample Sample)> samples)
    {
        var now = new ClockReading(NodeTestData.T0, NodeTestData.T0);
        var engine = new AlertEngine(new AlertsState(), now, TestFailureLog.Strict, new Random(1));
        engine.Evaluator.SetRules(AlertScenario.ParseRules(rules), now);
        engine.Apply(new NodeStatusChanged("n1", new NodeIdentity { Name = "web-1" }, new NodeStatus { State = AvailabilityUp }), now);
        foreach (var (schema, sample) in samples)
        {
            now = new ClockReading(sample.TimeMs, sample.TimeMs);
            engine.Apply(CreateSampledEvent(schema, sample), now);
            engine.Tick(now);
        }

        return engine.State;
    }

    private async Task AssertSteadyRateAsync(long stepMs)
    {
        var query = NodeTestData.CreateQuery(
            NodeTestData.T0,
            NodeTestData.T0 + ArchiveIntervals.HourMs,
            stepMs,
            NodeTestData.CreateSelector(DiskIoMetric, ("container", "db"), ("direction", "read")),
            NodeTestData.CreateSelector(DiskIoMetric, ("container", "db")));
        var response = Assert.IsType<HistoryResponse>(await Harness.AskAsync<object>(query));
        foreach (var (series, rate) in response.Series.Zip([10.0, 40.0]))
        {
            Assert.Equal("By/s", series.Unit);
            Assert.Equal([(rate, rate, rate)], series.Avg.Select((mean, i) => (series.MinOf(i), mean, series.MaxOf(i))).Distinct());
        }
    }
}
