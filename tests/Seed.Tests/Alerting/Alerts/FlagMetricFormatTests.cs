using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.Tests.Web;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class FlagMetricFormatTests
{
    [Theory]
    [InlineData("application.up", "1", "0 < 1")]
    [InlineData("application.up", "50%", "0 < 0.5")]
    [InlineData("hw.battery.charge", "50%", "0% < 50%")]
    public void Alert_text_has_a_percentage_only_for_a_ratio(string metric, string threshold, string expected)
    {
        var scenario = new AlertScenario($$"""rules.low { metric = {{metric}}, below = {{threshold}}, text = "{value} < {limit}" }""")
            .AddNodes("a");
        scenario.SetMetrics("a", (MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0), 0)).Advance(120);
        Assert.Equal(expected, Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
    }

    [Theory]
    [InlineData("application.up", "1")]
    [InlineData("redis.clients.utilization", "100.0%")]
    public void Application_metric_is_a_percentage_only_if_it_is_a_ratio(string name, string expected) => Assert.Equal(
        expected, ApplicationMetrics.FormatValue(new MetricDto(new MetricDescriptorProto { Name = name, Unit = "1" }, 1, double.NaN)));

    [Fact]
    public void Browser_formats_the_same_metrics_as_flags()
    {
        var ratios = KnownMetric.All.Values.Where(metric => metric.Unit == "1").ToList();
        var actual = EmbeddedModuleLoader.Evaluate($$"""
            import { getFormatter } from './js/lib/format.js';
            import { getDisplayUnit } from './js/node/metrics.js';
            export const result = '{{string.Join(' ', ratios.Select(metric => metric.Name))}}'.split(' ')
              .map(name => `${name}=${getFormatter(getDisplayUnit({ name, unit: '1' }))(1)}`).join(' ');
            """);
        Assert.Equal(ratios.Select(metric => $"{metric.Name}={(metric.IsFlag ? "1" : "100%")}"), actual.Split(' '));
    }
}
