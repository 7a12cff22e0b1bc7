using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Web.Charts;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the charts and tables that the seed builds for the node page.</summary>
public sealed class NodeViewModelTests
{
    private readonly NodeDetail _detail = new()
    {
        Node = new FleetNode
        {
            Identity = new NodeIdentity { Name = "web-1", Cores = 2, MemoryBytes = 1 << 30 },
            Status = new NodeStatus { State = AvailabilityState.AvailabilityUp },
        },
    };

    private NodeChartBuilder Charts => new(_detail);

    [Fact]
    public void Storage_pools_have_charts()
    {
        Add("hw.pool.utilization", 0.5, ("type", "pool"), ("device", "tank"));
        Add("hw.thin_pool.utilization", 0.5, ("type", "thin pool"), ("device", "pve"), ("resource", "data"));
        Add("system.filesystem.metadata.utilization", 0.5, ("mountpoint", "/srv"));

        Assert.Equal(["ZFS pools: tank", "Thin pools: pve data", "btrfs metadata: /srv"], Charts.GetOverviewCharts().Select(Describe));
        Assert.Equal(["tank: used", "pve: data"], Charts.GetStorageCharts().Select(Describe));
    }

    [Fact]
    public void Every_disk_has_a_chart_and_an_added_chart_has_the_highest_series()
    {
        foreach (var disk in Enumerable.Range(0, 12))
        {
            Add("system.disk.io", disk, ("device", $"sd{disk}"), ("direction", "read"));
        }

        var added = Charts.GetAddedChart("system.disk.io");

        Assert.Equal(12, Charts.GetStorageCharts().Count());
        Assert.Equal(("8 highest of 12", "system.disk.io: sd4,sd5,sd6,sd7,sd8,sd9,sd10,sd11"), (added.Subtitle, Describe(added)));
    }

    [Theory]
    [InlineData("gone{device=sda}")]
    [InlineData("system.*")]
    public void An_added_chart_without_a_current_series_still_queries_its_history(string selector) =>
        Assert.Equal(selector, Assert.Single(Charts.GetAddedChart(selector).Series).Selector);

    [Theory]
    [InlineData(AvailabilityState.AvailabilityDown, "CPU,Memory,Disk I/O,File systems,Network")]
    [InlineData(AvailabilityState.AvailabilityUp, "")]
    [InlineData(AvailabilityState.AvailabilityJoining, "")]
    public void A_node_without_current_series_has_the_default_charts_unless_a_sample_is_expected(AvailabilityState state, string expected)
    {
        _detail.Node.Status.State = state;

        Assert.Equal(expected, string.Join(',', Charts.GetOverviewCharts().Select(chart => chart.Title)));
    }

    [Fact]
    public void The_live_value_in_the_browser_is_the_sum_that_the_history_has()
    {
        foreach (var state in new[] { "user", "system", "idle" })
        {
            Add("system.cpu.utilization", NextBit(), ("state", state));
            Add("system.cpu.utilization", NextBit(), ("state", state), ("cpu", "0"));
        }

        foreach (var device in new[] { "lo", "eth0", "eth1" })
        {
            Add("system.network.io", NextBit(), ("device", device), ("direction", "receive"));
        }

        var schema = new MetricSchema(_detail.Metrics.Select(MetricSchema.FromProto));
        List<NodeChartDto> charts = [.. Charts.GetOverviewCharts(), .. Charts.GetNetworkCharts()];
        var expected = charts.SelectMany(chart => chart.Series)
            .Select(series => SelectorResolver.ResolveColumns(schema, MetricSelectors.Parse(series.Selector, [])).Sum(i => 1 << i))
            .ToList();

        Assert.Equal(6, expected.Count);
        Assert.Equal(string.Join(',', expected), EmbeddedModuleLoader.Evaluate($$"""
            import { getLiveValue, indexMetrics } from './js/node/metrics.js';
            const index = indexMetrics({{Client.Dtos.Json.Serialize(new NodeDetailDto(_detail))}}.metrics);
            const charts = {{Client.Dtos.Json.Serialize(charts.AsEnumerable())}};
            export const result = charts.flatMap(chart => chart.series).map(series => getLiveValue(index, series)).join();
            """));

        // Each series has a distinct power of two as its value, so a sum identifies the series it includes.
        int NextBit() => 1 << _detail.Metrics.Count;
    }

    [Fact]
    public void Faulty_file_systems_come_first_and_the_fullest_resource_is_shown()
    {
        foreach (var (name, mount, value) in new[]
        {
            ("utilization", "/", 0.5), ("inodes.utilization", "/", 0.1), ("utilization", "/srv", 0.01),
            ("inodes.utilization", "/srv", 0.99), ("missing", "/srv", 0), ("missing", "/data", 1), ("utilization", "/b", 0.504),
            ("utilization", "/a", 0.496),
        })
        {
            Add($"system.filesystem.{name}", value, ("mountpoint", mount));
        }

        Assert.Equal(
            [("/data", null, null, "unmounted"), ("/srv", 0.99, "inodes", null), ("/", 0.5, null, null), ("/a", 0.496, null, null),
                ("/b", 0.504, null, null)],
            new NodeDetailDto(_detail).Filesystems.Select(f => (f.Attributes["mountpoint"], f.Utilization, f.LimitedBy, f.Fault)));
    }

    [Fact]
    public void Ports_that_are_down_come_first()
    {
        Add("hw.network.up", 1, ("device", "Gi10"));
        Add("hw.network.up", double.NaN, ("device", "Gi2"));
        Add("hw.network.up", 0, ("device", "Gi11"));
        Add("system.network.io", 5, ("device", "Gi10"), ("direction", "receive"));

        Assert.Equal(
            [("Gi11", false, null), ("Gi2", null, null), ("Gi10", true, 5)],
            new NodeDetailDto(_detail).Ports.Select(port => (port.Name, port.Up, port.Received)));
    }

    [Fact]
    public void Pending_updates_are_described()
    {
        Assert.Null(new NodeDetailDto(_detail).Updates);

        Add("system.updates.waiting", 12);
        Add("system.updates.security", 3);
        Add("system.reboot.required", 1);

        Assert.Equal("12 updates pending, 3 security, reboot required", new NodeDetailDto(_detail).Updates);
    }

    private static string Describe(NodeChartDto chart) => $"{chart.Title}: {string.Join(',', chart.Series.Select(series => series.Name))}";

    private void Add(string name, double value, params (string, string)[] attributes)
    {
        var kind = name.EndsWith(".io", StringComparison.Ordinal) ? MetricKind.Counter : MetricKind.Gauge;
        _detail.Metrics.Add(MetricSchema.ToProto(MetricDescriptor.Of(name, "1", kind, 0, attributes)));
        _detail.Current.Add(value);
    }
}
