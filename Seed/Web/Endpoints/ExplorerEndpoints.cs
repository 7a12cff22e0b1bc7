using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

internal static class ExplorerEndpoints
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(55);

    private static readonly (string, string) MetricParameter =
        ("metric", "A metric with optional attributes in braces; the default is an overview");

    private static readonly (string, string)[] ChartParameters =
    [
        MetricParameter,
        ("node", "A name pattern or LABEL=PATTERN; can be repeated"),
        ("combine", "each, sum, average, max or min, optionally followed by \"by LABEL\""),
        ("query", "A PromQL expression that replaces metric, node and combine"),
        ("earlier", "Compares with this much earlier, such as 1d or 7d"),
        ("since", "The start of the range; the default is 1h"),
        ("until", "The end of the range; the default is now"),
    ];

    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.Read,
            "/explorer",
            "Chart a metric across nodes",
            async request => ExplorerDto.From(await AskAsync(request, new ExplorerQuery()).ConfigureAwait(false)),
            ChartParameters);
        routes.Get(
            Permission.Read,
            "/explorer/export",
            "Get all series of a chart as CSV text",
            async request => new CsvDto(
                (await AskAsync(request, new() { CsvZone = request.GetQueryValue("zone") }).ConfigureAwait(false)).Explorer.Csv),
            [.. ChartParameters, ("zone", "The IANA time zone of the times; the default is UTC")]);
        routes.Get(
            Permission.Read,
            "/explorer/completions",
            "Complete a field of the explorer",
            CompleteAsync,
            ("field", "metric (the default), stored-metric, nodes, combine or query"),
            ("prefix", "The text before the cursor"),
            ("since", "Also suggests what was last reported this long ago"),
            MetricParameter);
    }

    private static async Task<CompletionsDto> CompleteAsync(ApiRequest request)
    {
        var choices = new ExplorerQuery
        {
            Complete = Json.NullIfEmpty(request.GetQueryValue("field")) ?? "metric",
            Prefix = request.GetQueryValue("prefix"),
        };
        var result = (await AskAsync(request, choices).ConfigureAwait(false)).Explorer;
        return new CompletionsDto(result.CompletionStart, result.Completions.Select(c => new CompletionDto(c.Text, c.Description)));
    }

    private static Task<BoardFrame> AskAsync(ApiRequest request, ExplorerQuery choices)
    {
        choices.Metric = request.GetQueryValue("metric");
        choices.Nodes = string.Join(',', request.GetQueryValues("node"));
        choices.Combine = request.GetQueryValue("combine");
        choices.Expression = request.GetQueryValue("query");
        choices.OffsetMs = request.GetQueryValue("earlier") is not { Length: > 0 } earlier ? 0
            : HoconUnits.TryDuration(earlier, out var offset) && offset >= TimeSpan.FromMinutes(1) ? (long)offset.TotalMilliseconds
            : throw new UsageError("\"earlier\" must be a duration of at least 1m, such as 1d or 7d");
        var (fromMs, toMs) = request.GetTimeRange("1h");
        return request.AskAsync<BoardFrame>(
            new BoardQuery { Explorer = choices, FromMs = fromMs, ToMs = toMs, Points = BoardFormat.Points }, QueryTimeout);
    }
}
