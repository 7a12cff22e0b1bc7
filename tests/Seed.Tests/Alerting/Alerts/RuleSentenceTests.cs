using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RuleSentenceTests
{
    [Theory]
    [InlineData("filesystem-full", "Disks", "A file system is more than 97% full for 10 s")]
    [InlineData("application-flapping", "Applications", "An application is down 5 times within 10 min")]
    [InlineData("ups-on-battery", "Hardware", "A UPS is on battery for 10 s")]
    [InlineData("memory-full", "Memory", "Used memory is more than 95% for 2 min (30 s average)")]
    [InlineData("node-unreachable", "Availability", "A node is unreachable or down for 10 s")]
    public void A_default_rule_has_a_topic_and_a_sentence(string name, string topic, string sentence)
    {
        var rule = DefaultRules.RuleSet.Find(name)!;

        Assert.Equal((topic, sentence), (RuleTopics.Get(rule), RuleSentence.Format(rule)));
    }

    [Fact]
    public void No_default_rule_needs_a_metric_name() => Assert.All(
        DefaultRules.RuleSet.Rules.Select(RuleSentence.Format), sentence => Assert.DoesNotMatch(@"The metric|given|[{}\[\]_]", sentence));

    [Theory]
    [InlineData(
        "metric = system.filesystem.utilization, above = 99.95%, attributes.mountpoint = [/var, /srv]",
        "A file system is more than 99.95% full (mountpoint /var or /srv)")]
    [InlineData(
        "metric = system.filesystem.usage, below = 1.5GiB, attributes.state = free",
        "The free space of a file system is less than 1.5 GiB")]
    [InlineData(
        "metric = system.disk.io, above = 50MB, sum = on, for = 90s", "The transfer rate of a disk is more than 50 MB/s for 90 s (summed)")]
    [InlineData("metric = system.linux.threads, above = 5000", "The number of threads is more than 5,000")]
    [InlineData(
        "metric = system.memory.usage, above = 1GB, attributes.state = \"!free\"", "The metric system.memory.usage is more than 1 GB")]
    [InlineData("metric = application.up, above = 0", "An application responds")]
    [InlineData("metric = system.reboot.required, below = 1", "The metric system.reboot.required is less than 1")]
    [InlineData("metric = queue_length, reaches = 100, within = 2d", "The metric queue_length is forecast to be 100 within 2 days")]
    [InlineData("metric = queue_length, absent = on, for = 5m", "The metric queue_length is not reported for 5 min")]
    [InlineData("process = nginx", "No process matches \"nginx\"")]
    [InlineData("process = nginx, more-than = 9", "The number of processes that match \"nginx\" is more than 9")]
    [InlineData("unit = nginx.service", "The unit nginx.service is not running")]
    [InlineData("log = \"{oops}\", in = kernel, more-than = 2", "The log kernel has more than 2 lines with \"{oops}\" within 5 min")]
    [InlineData("service-warning = [slow, flapping]", "A check is slow or fails intermittently")]
    [InlineData("query = \"sum(clustermonitor_node_up)\", below = 3", "The number of nodes up is less than 3")]
    [InlineData("query = \"a + b\", above = 5%", "The result of the query is more than 5%")]
    public void A_custom_rule_has_a_sentence_with_its_exact_values(string settings, string sentence) =>
        Assert.Equal(sentence, RuleSentence.Format(RuleReader.Read("custom", HoconReader.Read(settings, "rules.conf"))!));

    [Fact]
    public void The_catalog_refers_only_to_attributes_that_its_metrics_have() => Assert.All(KnownMetric.All.Values, metric =>
    {
        var keys = MetricTemplate.GetKeys($"{metric.Label} {metric.Sentence} {metric.WhenPositive} {metric.WhenZero}");

        // SNMP devices name their temperature sensors with the device attribute.
        Assert.Empty(keys.Except([.. metric.Attributes, "value", metric.Name == "hw.temperature" ? "device" : ""]));
    });
}
