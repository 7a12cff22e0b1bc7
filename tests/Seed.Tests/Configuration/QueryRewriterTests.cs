using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class QueryRewriterTests
{
    private const string Rules = """
        groups:
        - name: a
          rules:
          - { record: "r:rate", expr: "rate(x{job='node'}[5m]) # comment" }
          - { record: "r:sum", expr: "sum by (code) (r:rate)" }
          - { record: "r:share", expr: "x / scalar(sum(x))" }
          - { record: "r:slo", expr: "vector(1)", labels: { id: a } }
          - { record: "r:slo", expr: "2", labels: { id: b } }
          - { record: "r:nested", expr: "r:slo * 10" }
          - { record: "r:copy", expr: "label_replace(r:slo, 'copy', '$1', 'id', '(.*)')" }
          - { record: "r:loop", expr: "r:loop + 1" }
        """;

    [Theory]
    [InlineData("absent(up{job='node'})", "absent(up{job='clustermonitor'})")]
    [InlineData("up{job!~'node.*'}", "up{job!~'node.*|clustermonitor'}")]
    [InlineData("up{job=~'.*prometheus.*'} + up{job='nodes'}", null)]
    [InlineData("{__name__='up', job='api', a='}#,${v}'}[5m]", "up{job='shop', a='}#,${v}'}[5m]")]
    [InlineData("x{a='without (instance) r:rate'} # r:rate", null)]
    [InlineData("max(x) WITHOUT (instance,)", "max(x) WITHOUT (instance, node)")]
    [InlineData("x / ignoring (instance, job) y", "x / ignoring (instance, job, node, application) y")]
    [InlineData("x / sum by (instance, job) (y)", "x / sum by (instance, job, node, application) (y)")]
    [InlineData("sum by (instance) (x) / sum by (instance) (y)", null)]
    [InlineData(
        "count by (cluster, node) (x * on (instance, pod) group_left (node) topk by (instance, pod) (1, y)) / max by (cluster) (z)",
        "count by (cluster, node) (x * on (instance, pod) group_left (node) topk by (instance, pod, node) (1, y)) / max by (cluster) (z)")]
    [InlineData("x * on (instance) group_left (a) y / sum(z)", "x * on (instance, node) group_left (a) y / sum(z)")]
    [InlineData("r:sum{code='500'} offset 1h > 1e3", "(sum by (code) ((rate(x{job='clustermonitor', code='500'}[5m] offset 1h)))) > 1e3")]
    [InlineData("r:rate and (y)", "(rate(x{job='clustermonitor'}[5m])) and (y)")]
    [InlineData("max_over_time(r:share[1h])", "max_over_time((x / scalar(sum(x)))[1h:1m])")]
    public void Queries_are_rewritten_only_where_needed(string query, string? expected) =>
        Assert.Equal(expected ?? query, Rewrite(query).Text.Replace('"', '\''));

    [Theory]
    [InlineData("r:slo", "1 2")]
    [InlineData("r:nested{id='b'}", "20")]
    [InlineData("r:slo{id='c'}", "")]
    [InlineData("r:copy{copy=~'a|c'}", "1")]
    [InlineData("r:copy{copy!='a'}", "2")]
    [InlineData("r:copy{copy='.'}", "")]
    public void Matchers_filter_the_result_of_a_recording_rule(string query, string expected)
    {
        var result = Rewrite(query).Parsed.Evaluate(QueryRange.At(0), [], new QueryContext(new PromQLLimits(), CancellationToken.None));

        Assert.Equal(expected, string.Join(' ', result.Series.Select(series => series.Values.Span[0]).Order()));
    }

    [Fact]
    public void A_matcher_does_not_change_a_total_inside_a_recording_rule() =>
        Assert.Contains("x / scalar(sum(x))", Rewrite("r:share{instance='a'}").Text, StringComparison.Ordinal);

    [Fact]
    public void Recursive_and_exponential_recording_rules_are_rejected()
    {
        var rules = Enumerable.Range(0, 15).Select(i => new RecordingRule(
            $"r{i}", $"r{i + 1} + r{i + 1} # {new string('x', 10_000)}", ImmutableDictionary<string, string>.Empty, "1m"));

        Assert.Contains("refers to itself", Assert.Throws<PromQLException>(() => Rewrite("r:loop")).Message, StringComparison.Ordinal);
        Assert.Throws<UserError>(() => new QueryRewriter(new JobMap([], []), rules).Rewrite("r0"));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a=")]
    [InlineData("a=b a=c")]
    public void Invalid_job_mappings_are_rejected(string mappings) => Assert.Throws<UserError>(() => new JobMap(mappings.Split(' '), []));

    [Theory]
    [InlineData("sum_over_time(node_load1[5m])", "counts seconds")]
    [InlineData("sum_over_time(up{job='api'}[5m])", "^$")]
    [InlineData("sum(node_cpu_seconds_total)", "starts at 0")]
    [InlineData("node_filesystem_avail_bytes", "bind mounts")]
    [InlineData("node_filesystem_avail_bytes{mountpoint='/'}", "^$")]
    public void Differences_of_host_metrics_are_noted_where_they_apply(string query, string pattern) =>
        Assert.Matches(pattern, string.Join('\n', HostMetricNotes.Find(Rewrite(query).Parsed.Root)));

    private static RewrittenQuery Rewrite(string query)
    {
        var rules = PrometheusRuleConverter.ReadRecordingRules([new ImportFile { Name = "rules.yml", Text = Rules }]);
        return new QueryRewriter(new JobMap(["api=shop"], ["nodes"]), rules).Rewrite(query);
    }
}
