using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the derived values shown in rule forms and lists.</summary>
public sealed class RuleFormValueTests
{
    [Theory]
    [InlineData(0.3, "1", "90%")]
    [InlineData(0.92, "1", "90%")]
    [InlineData(3.2, "1", "640%")]
    [InlineData(0.0213, "s", "0.043s")]
    [InlineData(62.5, "{thread}", "130")]
    [InlineData(double.NaN, "s", "")]
    [InlineData(-4, "Cel", "0")]
    [InlineData(100, "By/s", "1MiB")]
    [InlineData(7e8, "By", "1.3GiB")]
    public void The_suggested_threshold_is_about_twice_the_value(double value, string unit, string expected) =>
        Assert.Equal(expected, RuleSuggestion.Create("shop_queue", value, unit).Above);

    [Theory]
    [InlineData("metric", "cpu", "", "cpu-above-90")]
    [InlineData("metric", "system.disk.io{direction=read}", "", "disk-io-above-90")]
    [InlineData("metric", "", "", "")]
    [InlineData("process", "My App", "", "process-my-app")]
    [InlineData("query", "up", "", "query")]
    [InlineData("query", "up", "rx, sum by dc", "rx-sum-by-dc")]
    public void The_suggested_name_describes_the_condition(string type, string subject, string title, string expected) =>
        Assert.Equal(expected, RuleSuggestion.SuggestName(type, subject, "above", "90%", title));

    [Fact]
    public void A_flag_is_not_averaged()
    {
        Assert.Equal(new("0", "", "5m"), RuleSuggestion.Create("redis.cluster.failed", 0, "1"));
        Assert.Equal(new("90%", "5m", ""), RuleSuggestion.Create("system.cpu.utilization", 0, "1"));
    }

    [Theory]
    [InlineData("all", "failed", "failed")]
    [InlineData("all", "status = 5*, 429", "all{status=~\"5.*|429\"}")]
    [InlineData("all{app=\"a\"}", "host=a.b", "all{app=\"a\",host=~\"a[.]b\"}")]
    public void Errors_are_a_counter_or_a_label(string requests, string errors, string failed) => Assert.Equal(
        $"sum by (node) (rate({failed}[5m])) / sum by (node) (rate({requests}[5m]))", ErrorRatio.CreateQuery(requests, errors));

    [Theory]
    [InlineData("90%", "87%", "95%", "92%")]
    [InlineData("90%", "87%", "80%", "77.3%")]
    [InlineData("90%", "87%", "1%", "0.967%")]
    [InlineData("1GiB", "2GiB", "512MiB", "1022MiB")]
    [InlineData("2s", "1500ms", "4s", "3.5s")]
    [InlineData("8", "6", "10", "8")]
    [InlineData("90%", "87%", "", "")]
    [InlineData("90%", "87%", "9x", "")]
    public void The_clear_threshold_has_the_unit_of_the_new_threshold(string threshold, string clear, string typed, string expected) =>
        Assert.Equal(expected, ClearThresholdText.Derive(threshold, clear, typed));

    [Theory]
    [InlineData("0s", "up == 0")]
    [InlineData("5m", "up == 0 for 5m")]
    public void The_expression_omits_a_duration_of_zero(string duration, string expected) =>
        Assert.Equal(expected, new RuleExpression(HoconReader.Read($"query = \"up == 0\", for = {duration}", "rule")).ToString());
}
