using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class FillingDiskTests : ArchiveTestBase
{
    private static readonly MetricSchema Schema =
        new([MetricDescriptor.Of(SummaryColumn.Disk.Metric, "1", MetricKind.Gauge, -4, ("mountpoint", "/data"), ("type", "ext4"))]);

    public FillingDiskTests() => CompactionSchema = Schema;

    private NodeHistory NodeHistory => new(Harness.Registry, History, Warnings.Add);

    [Fact]
    public async Task A_filling_disk_has_the_start_and_the_forecast_of_the_node_view()
    {
        Store(90, minute => 0.2 + (0.005 * Math.Max(0, minute - 30)));

        var changes = await ReadAsync(90);
        var trend = Assert.Single(await FilesystemForecaster.ReadAsync(NodeHistory, "n1", ["/data"], GetTimeMs(90)));

        var disk = Assert.Single(changes.Workloads);
        Assert.Matches(@"^file system /data: full in 1h (39|40)m, grew steadily from 20(\.0)?% to 50(\.0)?% in the last 1h$", disk.Text);
        Assert.Contains(disk.Text, changes.Summary);
        Assert.Equal(trend.ToMessage().GrowingSinceMs, disk.SinceMs);
        Assert.InRange(disk.SinceMs, GetTimeMs(30), GetTimeMs(31));
        Assert.Empty((await ReadAsync(29)).Workloads);
    }

    [Fact]
    public async Task Growth_that_began_before_the_window_of_the_forecast_is_traced_to_its_start()
    {
        Store(12 * 60, minute => 0.2 + (0.0005 * Math.Max(0, minute - 120)));
        Assert.True(Compact(NextDayMs) > 0);

        Assert.InRange(Assert.Single((await ReadAsync(12 * 60)).Workloads).SinceMs, GetTimeMs(60), GetTimeMs(180));
    }

    [Theory]
    [InlineData("/data", true)]
    [InlineData("/", false)]
    public async Task Only_the_summary_of_an_alert_on_that_file_system_names_it(string mountpoint, bool isNamed)
    {
        Store(30, minute => 0.2 + (0.005 * minute));

        var changes = await ReadAsync(30, SummaryColumn.Disk.Selector(mountpoint));

        Assert.Equal(isNamed, changes.Summary.Contains(Assert.Single(changes.Workloads).Text));
    }

    private static long GetTimeMs(int minute) => NodeTestData.T0 + (minute * 60_000L);

    private void Store(int lastMinute, Func<int, double> getUsage)
    {
        var aggregate = Harness.ConnectAgent();
        aggregate.Tell(Schema.ToProto(), Harness.Agent.Ref);
        foreach (var (index, minutes) in Enumerable.Range(0, lastMinute + 1).Chunk(10).Index())
        {
            var samples = minutes.Select(minute => new Sample(GetTimeMs(minute), [(long)Math.Round(getUsage(minute) * 10_000)], []));
            aggregate.Tell(NodeTestData.CreateBlock(7, index + 1, [.. samples], Schema), Harness.Agent.Ref);
            Harness.WaitForAck(index + 1);
        }
    }

    private async Task<NodeChanges> ReadAsync(int minute, MetricSelector? alertSeries = null)
    {
        var (fromMs, atMs) = (GetTimeMs(minute - 10), GetTimeMs(minute));
        var range = ChangeWindow.GetRange(fromMs, atMs);
        var results = await NodeHistory.ReadManyAsync(
            ["n1"], range.FromMs, range.ToMs, reader => ChangeAnalysis.Read(reader, fromMs, atMs, null, forNotification: false, default));
        return results["n1"].ToMessage("n1", [], alertSeries);
    }
}
