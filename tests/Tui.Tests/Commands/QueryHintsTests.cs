using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Tui.Tests.Commands;

public sealed class QueryHintsTests
{
    private static readonly string[] Metrics = ["node_load1", "up", "errors_total"];

    [Theory]
    [InlineData("node_lod1", "no node reports node_lod1; did you mean node_load1?")]
    [InlineData("rate(errors[5m])", "no node reports errors; did you mean errors_total?")]
    [InlineData("up==0 or job:errors:rate5m != 1e3", "no node reports job:errors:rate5m")]
    [InlineData("sum by (dc, rack) (rate(up{role=\"a b\", dc != 'x', job=~`y`}[5m:1m] offset 1w)) > bool Inf # comment", "")]
    [InlineData("avg(up) WITHOUT (node) * on (dc) group_left node_load1 unless vector(1)", "")]
    public async Task An_empty_result_names_the_metrics_that_no_node_reports(string expression, string expected)
    {
        var warnings = await QueryHints.FindUnknownMetricsAsync(
            new PromQLRequest { Expression = expression },
            request => Task.FromResult(
                new PromQLResult { Strings = { Metrics.Where(name => request.Selectors.Any(s => s == name || s.StartsWith('{'))) } }));

        Assert.Equal(expected, string.Join('\n', warnings));
    }

    [Theory]
    [InlineData("up > 80%", 8, true)]
    [InlineData("(up > 80% )", 10, true)]
    [InlineData("up 5 % 2", 3, false)]
    public void A_syntax_error_after_a_percentage_has_a_hint(string expression, int position, bool hasHint) =>
        Assert.Equal(hasHint, QueryHints.FormatSyntaxHint(expression, new PromQLError { Position = position }).Length > 0);

    [Fact]
    public void A_period_requires_a_unit()
    {
        var error = Assert.Throws<UsageError>(() => TimeRangeOptions.ParseDuration("--since", "5", default));
        Assert.Contains("must include a unit", error.Message);
        Assert.Equal(TimeSpan.FromMilliseconds(500), TimeRangeOptions.ParseDuration("--step", "500ms", default));
    }
}
