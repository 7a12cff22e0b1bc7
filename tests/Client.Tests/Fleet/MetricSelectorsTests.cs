using ClusterMonitor.Hosting;

namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class MetricSelectorsTests
{
    [Fact]
    public void Inline_metric_attributes_take_precedence_over_the_option()
    {
        string[] option = ["device=eth0"];
        var selector = MetricSelectors.Parse("system.disk.io{device=sda, direction=read}", option);
        Assert.Equal(("system.disk.io", "sda", "read"), (selector.Metric, selector.Attributes["device"], selector.Attributes["direction"]));
        Assert.Equal("eth0", MetricSelectors.Parse("system.network.io", option).Attributes["device"]);
        Assert.Contains(
            "system.disk.io",
            Assert.Throws<UsageError>(() => MetricSelectors.Parse("system.disk.io{sda}", [])).Message,
            StringComparison.Ordinal);
    }
}
