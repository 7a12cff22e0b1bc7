using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

public sealed class ProcessHistoryTests : ArchiveTestBase
{
    private static readonly ProcessSample Script = new(9, "python3", 0, 1 << 30, 1) { Script = "report.py", Count = 4 };

    [Fact]
    public async Task Reads_the_top_processes_at_an_instant_before_and_after_compaction()
    {
        var aggregate = Harness.ConnectAgent();
        for (var block = 0; block < 6; block++)
        {
            var samples = NodeTestData.CreateSamples((block * 10) + 1, 10)
                .Select(s => s with { Processes = [new ProcessSample(PidAt(s.TimeMs), "postgres", 5000, 1 << 20, 3), Script] });
            aggregate.Tell(NodeTestData.CreateBlock(7, block + 1, [.. samples]), Harness.Agent.Ref);
        }

        Harness.WaitForAck(6);
        await AssertProcessesAsync();
        Assert.True(Compact(NextDayMs) > 0);
        await AssertProcessesAsync();
        Assert.Empty(Warnings);
    }

    [Fact]
    public void Peak_memory_lists_the_scripts_of_one_interpreter_separately()
    {
        Sample sample = new(0, [], [Script, new(7, "python3", 0, 200 << 20, 1) { Script = "api.py" }]);
        Assert.Equal(
            "peak memory: python3 report.py ×4, 1.00 GiB; python3 api.py 200 MiB (PID 7)",
            TopConsumers.DescribeMemory([SampleColumns.Of(Array.Empty<int>(), [sample])]));
    }

    [Fact]
    public void Peak_memory_keeps_users_apart_and_marks_an_estimate()
    {
        var single = Script with { User = "ann", Count = 1, ResidentBytes = 1 << 27 };
        Sample sample = new(0, [], [Script with { User = "chen", IsMemoryEstimated = true }, single]);
        Assert.Equal(
            "peak memory: python3 report.py ×4, an estimated 1.00 GiB (user chen); python3 report.py 128 MiB (user ann, PID 9)",
            TopConsumers.DescribeMemory([SampleColumns.Of(Array.Empty<int>(), [sample])]));
    }

    [Fact]
    public void Peak_memory_ignores_the_estimate_of_a_pool_that_has_been_measured()
    {
        Sample[] samples =
            [new(0, [], [Script with { IsMemoryEstimated = true }]), new(1000, [], [Script with { ResidentBytes = 1 << 27 }])];
        Assert.Equal(
            "peak memory: python3 report.py ×4, 128 MiB", TopConsumers.DescribeMemory([SampleColumns.Of(Array.Empty<int>(), samples)]));
    }

    [Fact]
    public void Peak_memory_includes_the_growth_of_a_pool_since_its_last_measurement()
    {
        Sample[] samples =
            [new(0, [], [Script with { ResidentBytes = 1 << 27 }]), new(1000, [], [Script with { IsMemoryEstimated = true }])];
        Assert.Equal(
            "peak memory: python3 report.py ×4, an estimated 1.00 GiB",
            TopConsumers.DescribeMemory([SampleColumns.Of(Array.Empty<int>(), samples)]));
    }

    [Theory]
    [InlineData(".../report.py", "shop/report.py")]
    [InlineData(".../nightly_recommendation_worker.py", "customer-analyti~fa25~ghtly_recommendation_worker.py")]
    public void Peak_memory_lists_a_script_without_its_directory_only_if_that_never_became_known(string pending, string final)
    {
        Sample[] samples =
        [
            new(0, [], [Script with { Script = pending }, Script with { Script = ".../spike.py" }]),
            new(1000, [], [Script with { Script = final, ResidentBytes = 1 << 27 }]),
        ];
        Assert.Equal(
            $"peak memory: python3 .../spike.py ×4, 1.00 GiB; python3 {final} ×4, 128 MiB",
            TopConsumers.DescribeMemory([SampleColumns.Of(Array.Empty<int>(), samples)]));
    }

    [Fact]
    public async Task A_past_list_says_if_the_agent_could_not_see_all_processes()
    {
        var schema = new MetricSchema([MetricDescriptor.Of("system.processes.count", "{process}", MetricKind.Gauge, 0)]);
        Sample[] samples = [new(NodeTestData.T0 + 1000, [90], [Script]), new(NodeTestData.T0 + 2000, [MetricValue.Missing], [Script])];
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(schema.ToProto(), Harness.Agent.Ref);
        aggregate.Tell(NodeTestData.CreateBlock(7, 1, samples, schema), Harness.Agent.Ref);
        Harness.WaitForAck(1);

        Assert.Equal("", (await GetProcessesAtAsync(samples[0].TimeMs))!.Notice);
        Assert.Contains("hidepid", (await GetProcessesAtAsync(samples[1].TimeMs))!.Notice, StringComparison.Ordinal);
    }

    private static int PidAt(long timeMs) => (int)(timeMs / 1000 % 100_000);

    private async Task AssertProcessesAsync()
    {
        foreach (var second in new[] { 1, 10, 11, 37 })
        {
            var sampleTimeMs = NodeTestData.T0 + (second * 1000);
            var list = (await GetProcessesAtAsync(sampleTimeMs + 400))!;
            Assert.Equal(
                (sampleTimeMs, PidAt(sampleTimeMs), "postgres", 5000, true),
                (list.TimeMs, list.Processes[0].Pid, list.Processes[0].Name, list.Processes[0].CpuPermyriad, list.BusiestOnly));
            Assert.Equal([("postgres", "", 1), ("python3", "report.py", 4)], list.Processes.Select(p => (p.Name, p.Script, p.Count)));
        }

        Assert.Null(await GetProcessesAtAsync(NodeTestData.T0 - 1));
        Assert.Null(await GetProcessesAtAsync(NodeTestData.T0 + 300_000));
    }

    private async Task<ProcessList?> GetProcessesAtAsync(long timeMs)
    {
        var history = new NodeHistory(Harness.Registry, History, Warnings.Add);
        var found = await history.ReadManyAsync(
            ["n1"], timeMs - PointInTimeReader.MaxSampleAgeMs, timeMs + 1, reader => reader.GetProcessesAt(timeMs, CancellationToken.None));
        return found.GetValueOrDefault("n1");
    }
}
