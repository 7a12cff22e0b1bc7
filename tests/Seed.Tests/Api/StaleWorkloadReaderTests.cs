using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Tests.Metrics;
using ClusterMonitor.Seed.Tests.Nodes;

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
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        aggregate.Tell(NodeTestData.CreateBlock(7, 1, samples, schema), Harness.Agent.Ref);
        Harness.WaitForAck(1);

        var line = await ReadAsync(state);
        Assert.Equal(("shop", "redis", "stale", isFailing), (line.Name, line.Application.Type, line.State, line.InTrouble));
        Assert.StartsWith("last seen 3m 20s ago", line.Application.Message, StringComparison.Ordinal);
        var job = await ReadAsync(state, WorkloadKind.WorkloadJobs);
        Assert.Equal(("backup", "stale", isFailing, line.Application.Message), (job.Name, job.State, job.InTrouble, job.Output));
        CompactionSchema = schema;
        Assert.True(Compact(NextDayMs) > 0);
        Assert.Equal(line, await ReadAsync(state));
    }

    private static MetricDescriptor Describe(string name) =>
        MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", name), ("type", "redis"));

    private async Task<WorkloadLine> ReadAsync(AvailabilityState state, WorkloadKind kind = WorkloadKind.WorkloadApplications)
    {
        var reader = new StaleWorkloadReader(new NodeHistory(Harness.Registry, History, Warnings.Add), kind);
        var node = new FleetNode { NodeId = "n1", Standing = new NodeStanding { State = state } };
        var responses = await reader.ReadAsync([node], NodeTestData.T0 + 201_000);
        return Assert.Single(Assert.IsType<WorkloadList>(Assert.Single(responses)).Workloads);
    }
}
