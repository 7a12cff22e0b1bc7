using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class CollectorErrorTests
{
    private static readonly MetricSchema Schema =
        new([MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "shop"), ("type", "prometheus"))]);

    [Theory]
    [InlineData("shop (login refused (401))", "shop", "applications", "shop", "")]
    [InlineData("containers (denied)", "containers", "containers", "", "")]
    [InlineData("units (denied)", "units", "units", "", "")]
    [InlineData("log rule errors (failed (twice))", "log rule errors", "log-rules", "errors", "failed (twice)")]
    [InlineData("log rule errors (trunca", "log rule errors", "log-rules", "errors", "trunca")]
    [InlineData("queue.sh (exit code 1)", "queue.sh", "", "", "")]
    [InlineData("temperature", "temperature", "", "", "")]
    [InlineData("", "", "", "", "")]
    public void The_text_of_an_older_agent_is_converted(string text, string source, string collector, string subject, string reason) =>
        Assert.Equal(
            [new CollectorError { Source = source, Collector = collector, Subject = subject, Text = text, Reason = reason }],
            CollectorErrorReader.Read([], [text], Schema));

    [Theory]
    [InlineData("backup (old).sh", "backup (old).sh")]
    [InlineData("", "backup")]
    public void The_source_is_taken_from_the_text_only_if_the_agent_sent_none(string sent, string expected)
    {
        var error = new CollectorError { Source = sent, Text = "backup (old).sh (exit code 1)" };

        Assert.Equal(expected, CollectorErrorReader.Read([error], [error.Text], Schema).Single().Source);
    }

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
            CollectorErrors = CollectorErrorReader.Read([new() { Collector = collector, Subject = subject, Text = text }], [text], Schema),
        };

        Assert.Equal(failed, MissingSeries.GetReason(metric, sampled) == MissingReason.SourceFailed);
    }
}
