using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Tui.Tests.Terminal;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class DiskUsageViewTests() : WindowTestBase(80, 24)
{
    [Theory]
    [InlineData("/srv", "/srv")]
    [InlineData("/share", "/var")]
    [InlineData("", "/var")]
    public void F_on_a_node_scans_the_local_file_system_that_is_filling_up_or_else_the_fullest(string filling, string expected)
    {
        Type("1jF");
        var detail = new NodeDetail { Forecasts = { new FilesystemForecast { Mountpoint = filling, FullMs = 1 } } };
        (string, string, double)[] filesystems = [("/", "ext4", 0.1), ("/srv", "xfs", 0.3), ("/var", "ext4", 0.6), ("/share", "nfs", 0.9)];
        foreach (var (mount, type, utilization) in filesystems)
        {
            var metric = MetricDescriptor.Of(
                "system.filesystem.utilization", "1", MetricKind.Gauge, -4, ("mountpoint", mount), ("type", type));
            detail.Metrics.Add(MetricSchema.ToProto(metric));
            detail.Current.Add(utilization);
        }

        Respond(GetActiveRequest<NodeQuery>(), detail);

        Assert.Equal(expected, GetActiveRequest<DiskUsageQuery>().Path);
    }

    [Fact]
    public void F_scans_the_file_system_of_the_alert_and_Enter_and_Backspace_change_the_level()
    {
        Type("1j");
        var alert = new AlertInfo
        {
            Id = "a1",
            NodeId = _state.Nodes.Selected!.Id,
            State = AlertState.Firing,
            Metric = "system.filesystem.utilization",
            Attributes = { ["mountpoint"] = "/srv" },
        };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Alerts = { alert } });
        Type("3\e[HF");

        var request = GetActiveRequest<DiskUsageQuery>();
        Assert.Equal(new DiskUsageQuery { Node = alert.NodeId, Path = "/srv", Start = true }, request);
        var logs = new DiskEntry { Path = "/srv/logs", Kind = DiskEntryKinds.Directory, Bytes = 4096, Files = 3 };
        Respond(request, new DiskUsage { Path = "/srv", State = DiskScanStates.Partial, Entries = { logs }, Largest = { logs } });
        Assert.Matches(@"(?s)largest \(partial scan\): /srv/logs 4.00 KiB.*logs/ +4.00 KiB +3", ScreenText);

        Type("\r");
        Assert.Equal(
            new DiskUsageQuery { Node = alert.NodeId, Path = "/srv/logs", Start = true }, GetActiveRequest<DiskUsageQuery>());

        Type("\u007f");
        Assert.Equal(new DiskUsageQuery { Node = alert.NodeId, Path = "/srv" }, GetActiveRequest<DiskUsageQuery>());
        Type("\u007f");
        Assert.Equal("alerts", _state.View.Name);
    }
}
