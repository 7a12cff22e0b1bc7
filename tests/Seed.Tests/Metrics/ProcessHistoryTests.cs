using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Tests.Nodes;

namespace ClusterMonitor.Seed.Tests.Metrics;

public sealed class ProcessHistoryTests : ArchiveTestBase
{
    [Fact]
    public async Task Reads_the_top_processes_at_an_instant_before_and_after_compaction()
    {
        var aggregate = Harness.ConnectAgent();
        for (var block = 0; block < 6; block++)
        {
            var samples = NodeTestData.CreateSamples((block * 10) + 1, 10)
                .Select(s => s with { Processes = [new ProcessSample(PidAt(s.TimeMs), "postgres", 5000, 1 << 20, 3)] });
            aggregate.Tell(NodeTestData.CreateBlock(7, block + 1, [.. samples]), Harness.Agent.Ref);
        }

        Harness.WaitForAck(6);
        await AssertProcessesAsync();
        Assert.True(Compact(NextDayMs) > 0);
        await AssertProcessesAsync();
        Assert.Empty(Warnings);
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
