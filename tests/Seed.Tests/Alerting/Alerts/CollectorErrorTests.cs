using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class CollectorErrorTests
{
    private static readonly MetricSchema Schema =
        new([MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "shop"), ("type", "prometheus"))]);

    [Theory]
    [InlineData("application", "applications", "shop", "any text", true)]
    [InlineData("application", "applications", "cache", "any text", false)]
    [InlineData("application", "own-metrics", "", "shop (exit code 1)", false)]
    [InlineData("container", "containers", "", "any text", true)]
    [InlineData("container", "containers", "container status", "any text", false)]
    [InlineData("container", "own-metrics", "", "containers (exit code 1)", false)]
    public void The_fields_of_an_error_decide_which_source_failed(string owner, string collector, string subject, string text, bool failed)
    {
        var metric = MetricDescriptor.Of("container.memory.working_set", "By", MetricKind.Gauge, 0, (owner, "shop"));
        var sampled = new NodeSampleReceived("n1", 1, Schema, new Sample(0, [1], []), new NodeSummary())
        {
            CollectorErrors = [new() { Collector = collector, Subject = subject, Text = text }],
        };

        Assert.Equal(failed, MissingSeries.GetReason(metric, sampled) == MissingReason.SourceFailed);
    }
}
