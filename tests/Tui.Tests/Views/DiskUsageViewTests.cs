using ClusterMonitor.Tui.Tests.Terminal;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class DiskUsageViewTests() : WindowTestBase(80, 24)
{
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
