namespace ClusterMonitor.Tui.Tests.Views;

public sealed class DeviceViewTests : ViewTestBase
{
    private readonly NodeDetail _detail = new();

    [Fact]
    public void Ports_that_are_down_come_first_and_every_port_is_reachable()
    {
        for (var i = 1; i <= 48; i++)
        {
            AddMetric("hw.network.up", i == 47 ? 0 : 1, "device", $"Gi1/0/{i}");
        }

        AddMetric("hw.printer.supply.level", 0.25, "device", "Toner");
        AddMetric("hw.printer.status", 1, "state", "jammed");
        SampleFleet.OpenNode(_state, 2);
        _state.Fleet.Find(_state.Node.Id)!.Identity.IsDevice = true;
        _detail.Node = _state.Node.Detail!.Node;
        _state.Node.ApplyDetail(_detail);

        Assert.Matches("(?s)paper jam.*Toner +25%.*Gi1/0/47 +down.*Gi1/0/2 +up.*Gi1/0/10 +up", ScreenText);
        Assert.DoesNotMatch("disk read|Gi1/0/48", ScreenText);
        Press(Key.PageDown);
        Assert.Matches("Gi1/0/48 +up", ScreenText);
        Assert.Equal(_detail.Metrics.Count, NodeHistoryQueries.SelectMetrics(_detail.Metrics).Count);
    }

    [Fact]
    public void Shows_the_current_collector_errors_and_warnings()
    {
        SampleFleet.OpenNode(_state, 2);
        _state.Fleet.Find(_state.Node.Id)!.Identity.FailedCollectors.Add("outdated");
        var detail = _state.Node.Detail!;
        detail.CollectorErrors.Add("UPS-MIB (timeout)");
        detail.CollectorWarnings.Add("too many ports");
        detail.Coverage = "found: ports; not found: CPU";
        Assert.Matches(@"(?s)collector error: UPS-MIB \(timeout\).*warning: too many ports.*found: ports; not found: CPU", ScreenText);
        Assert.DoesNotMatch("outdated", ScreenText);

        detail.CollectorErrors.Add(Enumerable.Repeat("script (failed)", 50));
        Assert.Matches(@"\+\d+ more errors or warnings", ScreenText);
    }

    [Fact]
    public void Scraped_series_are_not_listed_as_custom_metrics()
    {
        AddMetric("application.up", 1, "application", "shop");
        AddMetric("orders", 1, "application", "shop");
        AddMetric("backups", 1, "application", "cron");

        Assert.Equal("backups application=cron", Assert.Single(new NodeDetailMetrics(_detail).CustomMetrics).Name);
    }

    private void AddMetric(string name, double value, string key, string text)
    {
        _detail.Metrics.Add(new MetricDescriptorProto { Name = name, Attributes = { new MetricAttribute { Key = key, Value = text } } });
        _detail.Current.Add(value);
    }
}
