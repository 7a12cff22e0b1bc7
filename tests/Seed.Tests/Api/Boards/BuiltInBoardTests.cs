using System.Runtime.InteropServices;
using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Api.Boards;

public sealed class BuiltInBoardTests
{
    private readonly List<string> _expressions = [];

    [Fact]
    public void Every_query_selects_series_that_the_agent_produces()
    {
        // RuleLinterTests verifies only the known host metrics. The others need a server, so their names are looked up in the source.
        var files = Directory.EnumerateFiles(Path.Combine(RepositoryPaths.Root, "NodeAgent"), "*.cs", SearchOption.AllDirectories);
        var source = string.Concat(files.Select(File.ReadAllText));
        var produced = KnownMetric.All.Values.Where(metric =>
            metric.Name.StartsWith("system.", StringComparison.Ordinal) || source.Contains($"\"{metric.Name}\"", StringComparison.Ordinal));
        var attributes = produced.ToDictionary(
            metric => SeriesNames.GetMetricName(metric.Name, IsCounter(metric)), metric => metric.Attributes);
        foreach (var column in SummaryColumn.All)
        {
            attributes[column.Metric.Replace('.', '_') + (column.Unit == "1" ? "_ratio" : "_bytes_per_second")] = ["direction"];
        }

        attributes["clustermonitor_node_up"] = [];
        Assert.All(BuiltInBoards.Definitions, entry =>
        {
            var board = Board.Read(entry.Key, entry.Value, validate: true);
            Assert.Contains(board.Requires, attributes.Keys.Append(""));
            Assert.All(GetSelectors(board), matchers => Assert.Empty(matchers.Select(matcher => matcher.Name)
                .Except(["node", LabelSet.NameLabel, .. attributes[matchers.Single(m => m.Name == LabelSet.NameLabel).Value]])));
        });

        static bool IsCounter(KnownMetric metric) => (metric.Unit == "1" && metric.Name.EndsWith("time", StringComparison.Ordinal))
            || (metric.Unit.EndsWith("/s", StringComparison.Ordinal) && !metric.Name.EndsWith(".limit", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_application_type_has_a_board_that_is_limited_to_the_selected_instance() => Assert.All(
        ApplicationCatalog.Types.Where(type => type.Name != "prometheus"),
        type => Assert.All(GetSelectors(BuiltInBoards.FindForApplication(type.Name)!), matchers =>
            Assert.Superset(new HashSet<string> { "node", "application" }, matchers.Select(matcher => matcher.Name).ToHashSet())));

    [Fact]
    public void Every_application_board_marks_an_instance_that_is_down() => Assert.All(
        ApplicationCatalog.Types.Where(type => type.Name != "prometheus"),
        type => Assert.Contains(BuiltInBoards.FindForApplication(type.Name)!.Panels, panel => panel.GetLevel(1) == "critical"
            && panel.Queries[0].Expression.StartsWith($"sum(1 - application_up{{type='{type.Name}',", StringComparison.Ordinal)));

    [Fact]
    public void Panels_without_reported_metrics_are_removed_with_their_heading()
    {
        var board = BuiltInBoards.RemoveUnreportedPanels(
            BuiltInBoards.FindForApplication("postgresql")!, new HashSet<string> { "postgresql_connections_count" });

        Assert.Equal("Connections by state", Assert.Single(board.Panels).Title);
    }

    [Fact]
    public void An_endpoint_is_charted_by_the_types_and_names_of_its_metrics()
    {
        var board = EndpointBoard.Create(CreateMetadata(
            "application_up", "process_cpu_seconds_total", "shop_build_info", "shop_cache_bytes", "shop_orders_total",
            "shop_job_seconds_sum", "shop_job_seconds_count", "shop_sync_timestamp_seconds", "shop_request_seconds",
            "shop_request_seconds_bucket", "shop_request_seconds_count", "shop_request_seconds_sum"));

        Assert.Equal(
            [
                "value Requests /s", "value Duration s", "value Process CPU 1", "heading shop ", "line request_seconds s",
                "line request_seconds_count /s", "line job_seconds (mean) s", "line job_seconds_count /s", "line orders_total /s",
                "line cache_bytes By", "line sync_timestamp_seconds (age) s", "heading process ", "line cpu_seconds_total 1",
            ],
            board.Panels.Select(panel => $"{panel.Type} {panel.Title} {panel.Unit}"));
        Assert.Equal(["p50", "p95", "p99", "mean"], board.Panels[4].Queries.Select(query => query.Legend));
        Assert.All(GetSelectors(board), matchers => Assert.Contains(matchers, matcher => matcher.Name == "application"));
    }

    [Theory]
    [InlineData("http_requests_total", "Requests")]
    [InlineData("shop_http_requests_total", "Requests")]
    [InlineData("node_disk_flush_requests_total", "node_disk_flush_requests_total")]
    public void Only_the_requests_of_the_application_itself_are_called_requests(string metric, string title) =>
        Assert.Equal(title, EndpointBoard.Create(CreateMetadata(metric)).Panels[0].Title);

    [Fact]
    public void A_large_endpoint_says_how_many_charts_are_omitted()
    {
        var board = EndpointBoard.Create(CreateMetadata([.. Enumerable.Range(0, 300).Select(i => $"shop_gauge_{i}")]));

        Assert.Equal(Board.MaxPanels, board.Panels.Length);
        var shown = board.Panels.Count(panel => panel.Type == BoardFormat.Line);
        Assert.StartsWith($"{300 - shown} more", board.Panels[^1].Title, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_figures_take_one_query_per_value_for_all_instances()
    {
        List<WorkloadLine> lines =
        [
            .. Enumerable.Range(1, 50)
                .Select(i => new WorkloadLine { Node = $"db-{i}", Name = "db", Application = new() { Type = "mysql" } }),
        ];
        await new ApplicationBoardService(Answer, new ManualTimeProvider(DateTimeOffset.UnixEpoch)).DescribeAsync(lines, "", scope: null);

        Assert.Equal(3, _expressions.Count);
        Assert.All(_expressions, expression => Assert.Contains("by (node, application)", expression, StringComparison.Ordinal));
        Assert.Equal(["Queries 0.9/s ", "Connections 90% warning", "Slow queries 0.9/s "], lines[1].Figures.Select(Format));
        Assert.Equal(("mysql", 0), (lines[0].Board, lines[0].Figures.Count));

        static string Format(KeyFigure figure) => $"{figure.Title} {figure.Text} {figure.Level}";
    }

    [Fact]
    public async Task A_slow_query_does_not_delay_the_list()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var line = new WorkloadLine { Node = "web-1", Name = "shop", Application = new() { Type = "prometheus" } };
        var service = new ApplicationBoardService(_ => new TaskCompletionSource<PromQLResult>().Task, time);
        var describe = service.DescribeAsync([line], "", scope: null);
        time.Advance(TimeSpan.FromSeconds(2));
        await describe;

        Assert.Equal((EndpointBoard.Name, 0), (line.Board, line.Figures.Count));
    }

    private static List<ImmutableArray<LabelMatcher>> GetSelectors(Board board)
    {
        var samples = QueryTemplate.CreateSamples(board.Variables);
        return
        [
            .. from query in board.Panels.SelectMany(panel => panel.Queries)
               from selector in PromQLQuery.Parse(samples.Expand(query.Expression)).GetSelectors(QueryRange.At(0))
               select selector.Matchers,
        ];
    }

    private static PromQLResult CreateMetadata(params string[] names) => new()
    {
        Series =
        {
            names.Select(name => new PromQLSeries
            {
                Labels = { LabelSet.NameLabel, name, "type", name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge" },
            }),
        },
    };

    private Task<PromQLResult> Answer(PromQLRequest request)
    {
        _expressions.Add(request.Expression);
        _ = PromQLQuery.Parse(request.Expression);
        var series = new PromQLSeries
        {
            Labels = { "application", "db", "node", "db-2" },
            Values = ByteString.CopyFrom(MemoryMarshal.AsBytes<double>([0.9])),
        };
        return Task.FromResult(new PromQLResult { Series = { series } });
    }
}
