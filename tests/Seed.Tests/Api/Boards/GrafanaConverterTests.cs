using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.Configuration.Import;

namespace ClusterMonitor.Seed.Tests.Api.Boards;

public sealed class GrafanaConverterTests
{
    private const string Dashboard = """
        {"dashboard": {"title": "Shop / API", "templating": {"list": [
           {"name": "ds", "type": "datasource", "query": "prometheus"},
           {"name": "host", "type": "query", "includeAll": true, "query": {"query": "label_values(up{job=\"api\"}, instance)"}},
           {"name": "window", "type": "interval", "query": "1m,5m", "current": {"value": "5m"}}]},
         "panels": [
           {"type": "heatmap", "title": "Latencies", "gridPos": {"y": 9}},
           {"type": "gauge", "title": "<b>Hits</b>", "gridPos": {"w": 4, "y": 0}, "targets": [{"expr": "hit_percent"}],
            "fieldConfig": {"defaults": {"unit": "percent", "max": 100, "thresholds": {"steps": [
              {"color": "red"}, {"color": "yellow", "value": 50}, {"color": "green", "value": 90}]}}}},
           {"type": "row", "title": "Details", "collapsed": true, "gridPos": {"y": 5}, "panels": [
             {"type": "graph", "title": "Requests", "stack": true, "yaxes": [{"format": "reqps"}], "targets": [
               {"expr": "rate(requests_total{instance=~\"[[host]]\"}[$window])", "legendFormat": "{{ code }}"},
               {"expr": "hidden", "hide": true}, {"expr": "{app=\"a\"} |= \"error\""}]}]}]}}
        """;

    [Fact]
    public void A_dashboard_becomes_a_valid_board_and_a_list_of_dropped_features()
    {
        var converted = ConvertFile(Dashboard);
        var (entry, body) = converted;
        var metrics = converted.Queries.SelectMany(query => QueryText.GetSelectors(query.Text)).Select(selector => selector.Name).Order();
        var board = Board.Read(entry.Name, body!, validate: true);

        Assert.Equal(("shop-api", "hit_percent requests_total up"), (entry.Name, string.Join(' ', metrics)));
        Assert.Equal(
            ["host instance True ", "window  False 5m"],
            board.Variables.Select(v => $"{v.Name} {v.Label} {v.IsMultiple} {v.Default.FirstOrDefault()}"));
        Assert.Equal(
            ["value <b>Hits</b> 4", "heading Details 24", "line Requests 12"], board.Panels.Select(p => $"{p.Type} {p.Title} {p.Width}"));
        Assert.Equal(new PanelQuery("(hit_percent) / 100", "", "1"), board.Panels[0].Queries.Single());
        Assert.Equal(["critical", "warning", ""], new[] { 0.4, 0.8, 0.95 }.Select(board.Panels[0].GetLevel));
        Assert.Equal(
            new PanelQuery("rate(requests_total{instance=~\"${host}\"}[$window])", "{code}", "/s"), board.Panels[2].Queries.Single());
        Assert.Collection(
            entry.Notes,
            note => Assert.Matches(@"^dropped queries \(.+\): Requests; add an equivalent PromQL query to the board$", note),
            note => Assert.Equal("dropped hidden queries: Requests; no action is needed, because the values are the same", note),
            note => Assert.Equal("dropped heatmap panels: Latencies; chart percentiles with histogram_quantile instead", note));
    }

    [Theory]
    [InlineData("""{"color": "red"}, {"color": "green", "value": 1}""", "critical,,,")]
    [InlineData("""{"color": "green"}, {"color": "red", "value": 1}, {"color": "dark-red", "value": 3}""", ",critical,critical,critical")]
    [InlineData("""{"color": "red"}, {"color": "green", "value": 1}, {"color": "red", "value": 2}""", ",,,")]
    public void A_threshold_step_includes_its_own_value(string steps, string levels)
    {
        var board = Convert($$"""
            {"panels": [{"type": "stat", "targets": [{"expr": "up"}],
              "fieldConfig": {"defaults": {"thresholds": {"steps": [{{steps}}]} } } }]}
            """);

        Assert.Equal(levels, string.Join(',', new double[] { 0, 1, 2, 3 }.Select(board.Panels[0].GetLevel)));
    }

    [Fact]
    public void Variables_with_several_values_match_as_they_do_in_Grafana()
    {
        var board = Convert("""
            {"templating": {"list": [{"name": "job", "type": "query", "multi": true, "query": "label_values(job)"},
                                     {"name": "host", "type": "query", "multi": true, "query": "label_values(node)"}]},
             "panels": [{"type": "stat", "targets": [{"expr": "up{job='$job', instance=~'$host:9100', node=~'$host'}"}]}]}
            """);

        Assert.Equal([false, true], board.Variables.Select(variable => variable.IsMultiple));
        Assert.Equal("up{job='$job', instance=~'($host):9100', node=~'$host'}", board.Panels[0].Queries[0].Expression);
    }

    [Theory]
    [InlineData("", "a.json:1: the file is not valid JSON")]
    [InlineData("{\n\"panels\": [}", "a.json:2: the file is not valid JSON")]
    [InlineData("[1]", "a.json has no panels")]
    [InlineData("{\"panels\": 3}", "a.json has no panels")]
    public void A_file_that_is_not_a_dashboard_is_rejected(string text, string error) => Assert.StartsWith(
        error,
        Assert.Throws<UserError>(() => ConvertFile(text)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Values_of_unexpected_types_are_ignored()
    {
        const string Text = """{"title": 1, "templating": [], "panels": [3, {"type": "stat", "targets": {}, "fieldConfig": []}]}""";
        var (entry, body) = ConvertFile(Text);

        Assert.Equal((null, "none of its panels can be imported"), (body, entry.Reason));
    }

    internal static ConvertedEntry ConvertFile(string text) =>
        GrafanaConverter.Convert(new ImportFile { Name = "a.json", Text = text }, "", new QueryRewriter(new JobMap([], []), []));

    private static Board Convert(string text) =>
        Board.Read("a", ConvertFile(text).Body!, validate: true);
}
