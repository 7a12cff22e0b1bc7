using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class StaleWorkloadReaderTests : ArchiveTestBase
{
    [Theory]
    [InlineData(AvailabilityDown, true)]
    [InlineData(AvailabilityLeft, false)]
    public async Task Lists_the_workloads_of_the_last_sample_before_and_after_compaction(AvailabilityState state, bool isFailing)
    {
        var exitCode = MetricDescriptor.Of("job.exit_code", "", MetricKind.Gauge, 0, ("job", "backup"));
        var schema = new MetricSchema([NodeTestData.Schema.Descriptors[0], Describe("removed"), Describe("shop"), exitCode]);
        Sample[] samples = [new(NodeTestData.T0, [1, 1, 1, 0], []), new(NodeTestData.T0 + 1000, [1, MetricValue.Missing, 1, 0], [])];
        Store(schema, samples);

        var line = await ReadAsync(state);
        Assert.Equal(("shop", "redis", "stale", isFailing), (line.Name, line.Application.Type, line.State, line.HasProblem));
        Assert.StartsWith("last seen 3m 20s ago", line.Application.Message, StringComparison.Ordinal);
        var job = await ReadAsync(state, WorkloadKind.WorkloadJobs);
        Assert.Equal(("backup", "stale", isFailing, line.Application.Message), (job.Name, job.State, job.HasProblem, job.Output));
        CompactionSchema = schema;
        Assert.True(Compact(NextDayMs) > 0);
        Assert.Equal(line, await ReadAsync(state));
    }

    [Theory]
    [InlineData(WorkloadKind.WorkloadContainers, "container.cpu.time", "container")]
    [InlineData(WorkloadKind.WorkloadUnits, "systemd.unit.failed", "unit")]
    [InlineData(WorkloadKind.WorkloadJobs, "job.overdue", "job")]
    public async Task Adds_workloads_without_series_from_a_recent_live_list(WorkloadKind kind, string metric, string label)
    {
        var schema = new MetricSchema([MetricDescriptor.Of(metric, "", MetricKind.Gauge, 0, (label, "a"))]);
        var reader = new StaleWorkloadReader(Store(schema, [new(NodeTestData.T0, [1], [])]), kind);
        var live = new WorkloadList { Workloads = { new WorkloadLine { Name = "a" }, new WorkloadLine { Name = "b" } } };
        string[] expected = ["a stale last seen 3m 20s ago (node down)", "b stale last seen 4m 20s ago (node down)"];

        reader.RecordList("n1", live, NodeTestData.T0 - 7_200_000);
        Assert.Equal(expected[..1], await ListAsync());
        reader.RecordList("n1", live, NodeTestData.T0 - 60_000);
        Assert.Equal(expected, await ListAsync());
        reader.RemoveListsExcept(["n2"]);
        Assert.Equal(expected[..1], await ListAsync());

        async Task<string[]> ListAsync()
        {
            var responses = await reader.ReadAsync([CreateDownNode()], NodeTestData.T0 + 200_000);
            return [.. Assert.IsType<WorkloadList>(responses[0]).Workloads.Select(w => $"{w.Name} {w.State} {w.Output}")];
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restores_the_processes_and_applications_of_an_offline_node(bool isCompacted)
    {
        var schema = new MetricSchema([NodeTestData.Schema.Descriptors[0], Describe("removed"), Describe("shop")]);
        Sample last = new(NodeTestData.T0 + 1000, [1, MetricValue.Missing, 1], [new(7, "redis", 0, 4096, 1)]);
        var reader = new StaleNodeReader(Store(schema, [new(NodeTestData.T0, [1, 1, 1], []), last]));
        if (isCompacted)
        {
            CompactionSchema = schema;
            Assert.True(Compact(NextDayMs) > 0);
        }

        var detail = new NodeDetail { Node = CreateDownNode() };
        await reader.PopulateAsync(detail);
        Assert.Equal((last.TimeMs, "redis"), (detail.Node.Summary.TimeMs, Assert.Single(detail.Processes).Name));
        Assert.Equal(MetricSchema.ToProto(Describe("shop")), Assert.Single(detail.Metrics, m => m.Name == "application.up"));
    }

    private static FleetNode CreateDownNode() => new() { NodeId = "n1", Status = new NodeStatus { State = AvailabilityDown } };

    private NodeHistory Store(MetricSchema schema, Sample[] samples)
    {
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        aggregate.Tell(NodeTestData.CreateBlock(7, 1, samples, schema), Harness.Agent.Ref);
        Harness.WaitForAck(1);
        return new NodeHistory(Harness.Registry, History, Warnings.Add);
    }

    private static MetricDescriptor Describe(string name) =>
        MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", name), ("type", "redis"));

    private async Task<WorkloadLine> ReadAsync(AvailabilityState state, WorkloadKind kind = WorkloadKind.WorkloadApplications)
    {
        var reader = new StaleWorkloadReader(new NodeHistory(Harness.Registry, History, Warnings.Add), kind);
        var node = new FleetNode { NodeId = "n1", Status = new NodeStatus { State = state } };
        var responses = await reader.ReadAsync([node], NodeTestData.T0 + 201_000);
        return Assert.Single(Assert.IsType<WorkloadList>(Assert.Single(responses)).Workloads);
    }
}
