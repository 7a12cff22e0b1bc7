using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class ProgramGrowthTests : ArchiveTestBase
{
    private const double None = double.NaN;

    private static readonly MetricSchema Schema =
        new([MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0), ProgramMetrics.DescribeMemory("python3 leak.py", "ann")]);

    /// <summary>The memory in MiB at each of 240 minutes, and the minute at which it began to grow steadily.</summary>
    private static readonly Dictionary<string, (Func<int, double> GetMebibytes, int? Start)> Shapes = new()
    {
        ["leak"] = (minute => 20 + (16 * Math.Max(0, minute - 215)), 215),
        ["leak since the first sample"] = (minute => 500 + minute, 0),
        ["leak after a restart"] = (minute => minute < 200 ? 900 : 20 + (10 * (minute - 200)), 200),
        ["leak in steps"] = (minute => 100 + (50 * (minute / 20)), 19),
        ["leak with a gap"] = (minute => minute is > 220 and < 228 ? None : 20 + (16 * Math.Max(0, minute - 215)), 215),
        ["constant"] = (_ => 500, null),
        ["jump"] = (minute => minute < 230 ? 100 : 900, null),
        ["jump during a gap"] = (minute => minute is > 30 and < 238 ? None : 100 + (800 * (minute / 238)), null),
        ["warm-up"] = (minute => 900 - (800 * Math.Exp(-minute / 20.0)), null),
        ["small growth"] = (minute => 5 + (minute / 20.0), null),
        ["growth that is small for the program"] = (minute => 8000 + minute, null),
        ["sawtooth"] = (minute => 500 + (5 * (minute % 30)), null),
    };

    public ProgramGrowthTests() => CompactionSchema = Schema;

    public static TheoryData<string> ShapeNames() => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(ShapeNames))]
    public void Only_steady_growth_is_found(string shape)
    {
        var (getMebibytes, start) = Shapes[shape];
        var points = Enumerable.Range(0, 240).Select(minute => new GrowthPoint(minute * 60_000L, getMebibytes(minute) * (1 << 20)))
            .Where(point => !double.IsNaN(point.Value)).ToArray();

        Assert.Equal(start * 60_000L, FindStart(points) is { } index ? points[index].TimeMs : null);
    }

    [Fact]
    public void Random_noise_is_not_growth_and_does_not_hide_a_leak()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var noise = Enumerable.Range(0, 240)
                .Select(minute => new GrowthPoint(minute * 60_000L, 5e8 + random.Next(30_000_000))).ToArray();
            var leak = noise.Select((point, minute) => point with { Value = point.Value + (5e6 * Math.Max(0, minute - 140)) }).ToArray();

            Assert.Null(FindStart(noise));
            Assert.InRange(FindStart(leak)!.Value, 120, 147);
        }
    }

    [Fact]
    public async Task A_leak_is_named_at_a_past_minute_after_restarts_and_from_the_archive()
    {
        const string Text = "program python3 leak.py memory: grew steadily from 100 MiB to";
        Store(90, GetMebibytes);

        await AssertGrowthAsync();
        Assert.True(Compact(NextDayMs) > 0);
        await Harness.RestartWithNodeAsync();
        await AssertGrowthAsync();

        // The agent is down in minute 30, and the program is killed after 50 minutes.
        static double GetMebibytes(int minute) => minute is <= 50 and not 30 ? 100 + (10 * Math.Max(0, minute - 20)) : None;

        async Task AssertGrowthAsync()
        {
            Assert.Empty((await ReadAsync(19)).Workloads);
            var growing = await ReadAsync(40);
            Assert.Equal([$"{Text} 300 MiB in the last 20m (user ann)"], growing.Summary);
            Assert.Equal(GetTimeMs(20), Assert.Single(growing.Workloads).SinceMs);
            Assert.Equal([$"{Text} 400 MiB in 30m, until 10m earlier (user ann)"], (await ReadAsync(60)).Summary);
            Assert.Empty((await ReadAsync(85)).Workloads);
        }
    }

    [Fact]
    public async Task A_leak_that_began_before_the_baseline_is_traced_to_its_start()
    {
        Store(12 * 60, minute => 100 + Math.Max(0, minute - 120));
        Assert.True(Compact(NextDayMs) > 0);

        Assert.Equal(GetTimeMs(120), Assert.Single((await ReadAsync(12 * 60)).Workloads).SinceMs);
    }

    [Theory]
    [InlineData("system.memory.utilization", true)]
    [InlineData(ProgramMetrics.Memory, true)]
    [InlineData("system.cpu.utilization", false)]
    public async Task Only_the_summary_of_a_memory_alert_names_a_leak(string metric, bool isNamed)
    {
        Store(20, minute => 100 + (10 * minute));

        var changes = await ReadAsync(20, new MetricSelector { Metric = metric });

        Assert.EndsWith("20m (user ann, no earlier data)", Assert.Single(changes.Workloads).Text, StringComparison.Ordinal);
        Assert.Equal(isNamed, changes.Summary.Contains(changes.Workloads[0].Text));
    }

    private static int? FindStart(GrowthPoint[] points) => SteadyGrowth.FindStart(points, ProgramGrowthDetector.GetMinGrowth);

    private static long GetTimeMs(int minute) => NodeTestData.T0 + (minute * 60_000L);

    private void Store(int lastMinute, Func<int, double> getMebibytes)
    {
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(Schema.ToProto(), Harness.Agent.Ref);
        foreach (var (index, minutes) in Enumerable.Range(0, lastMinute + 1).Chunk(10).Index())
        {
            var samples = minutes.Select(minute => new Sample(GetTimeMs(minute), [1, ToStored(getMebibytes(minute))], []));
            aggregate.Tell(NodeTestData.CreateBlock(7, index + 1, [.. samples], Schema), Harness.Agent.Ref);
            Harness.WaitForAck(index + 1);
        }

        static long ToStored(double mebibytes) => double.IsNaN(mebibytes)
            ? MetricValue.Missing
            : (long)Math.Ceiling(mebibytes * (1 << 20) / ProgramMetrics.MemoryResolutionBytes);
    }

    private async Task<NodeChanges> ReadAsync(int minute, MetricSelector? alertSeries = null)
    {
        var (fromMs, atMs) = (GetTimeMs(minute - 10), GetTimeMs(minute));
        var range = ChangeWindow.GetRange(fromMs, atMs);
        var results = await new NodeHistory(Harness.Registry, History, Warnings.Add).ReadManyAsync(
            ["n1"], range.FromMs, range.ToMs, reader => ChangeAnalysis.Read(reader, fromMs, atMs, null, forNotification: false, default));
        return results["n1"].ToMessage("n1", [], alertSeries);
    }
}
