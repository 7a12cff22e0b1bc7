using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>Adapts boards to what an application or device reports, and computes key figures. Instances are thread-safe.</summary>
/// <param name="send">Runs a query. A failure is returned as the error of the result.</param>
internal sealed partial class ApplicationBoardService(Func<PromQLRequest, Task<PromQLResult>> send, TimeProvider time)
{
    private const int MaxFigures = 3;

    /// <summary>Each distinct endpoint name takes up to five queries.</summary>
    private const int MaxEndpointNames = 30;

    private static readonly TimeSpan MetadataLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FiguresLifetime = TimeSpan.FromSeconds(10);

    /// <summary>Limits how long slow queries delay the list. They keep running, so that the next request can use their results.</summary>
    private static readonly TimeSpan FiguresTimeout = TimeSpan.FromSeconds(2);

    private readonly ResultCache _metadata = new(time);
    private readonly ResultCache _figures = new(time);

    /// <summary>Generates the board of the selected endpoint.</summary>
    /// <exception cref="UserError">No endpoint is selected, or its metrics cannot be read.</exception>
    public async Task<Board> CreateEndpointBoardAsync(BoardQuery query) => GetSelector(query) is { HasApplication: true } selector
        ? EndpointBoard.Create(await GetMetadataAsync(selector.Text, query.FromMs, query.Scope).ConfigureAwait(false))
        : throw new UserError("select one node and one application, as in --var node=web-1 --var application=shop");

    /// <summary>If the query selects one node, removes the panels of a built-in board whose metrics that node does not report.</summary>
    /// <exception cref="UserError">The metrics cannot be read.</exception>
    public async Task<Board> AdaptAsync(Board board, BoardQuery query)
    {
        if (GetSelector(query) is not { } selector)
        {
            return board;
        }

        var metadata = await GetMetadataAsync(selector.Text, query.FromMs, query.Scope).ConfigureAwait(false);
        return BuiltInBoards.RemoveUnreportedPanels(board, metadata.Series.Select(s => s.GetLabels()[LabelSet.NameLabel]).ToHashSet());
    }

    /// <summary>Sets the board and the key figures of each application, which are the first values of that board.</summary>
    /// <param name="node">The name of the node if only one is listed, or an empty string.</param>
    public async Task DescribeAsync(IEnumerable<WorkloadLine> lines, string node, ResolvedScope? scope)
    {
        var applications = lines.Where(line => line.Application is not null).ToList();
        foreach (var line in applications)
        {
            line.Board = BuiltInBoards.FindForApplication(line.Application.Type) is null ? EndpointBoard.Name : line.Application.Type;
            line.Figures.Clear();
        }

        // Endpoints with the same name usually expose the same metrics, so they share their queries.
        var groups = applications.Where(line => !line.HasProblem && line.Application.State != ApplicationState.ApplicationStale)
            .GroupBy(line => (line.Board, Endpoint: line.Board == EndpointBoard.Name ? line.Name : "")).ToList();
        var endpoints = groups.Where(g => g.Key.Endpoint.Length > 0).OrderBy(g => g.Key.Endpoint, StringComparer.Ordinal);
        await Task.WhenAll(groups.Where(g => g.Key.Endpoint.Length == 0).Concat(endpoints.Take(MaxEndpointNames)).Select(async group =>
        {
            var read = _figures.GetAsync((group.Key, node, scope), FiguresLifetime, () => ReadFiguresAsync(group.First(), node, scope));
            try
            {
                var figures = await read.WaitAsync(FiguresTimeout, time).ConfigureAwait(false);
                foreach (var line in group)
                {
                    line.Figures.Add(figures[(line.Node, line.Name)].Take(MaxFigures));
                }
            }
            catch (Exception e) when (e is TimeoutException or UserError)
            {
                // The status is more important than the figures, and the board shows the error.
            }
        })).ConfigureAwait(false);
    }

    private static (string Text, bool HasApplication)? GetSelector(BoardQuery query)
    {
        var application = Find(BoardFormat.ApplicationVariable);
        return Find(BoardFormat.NodeVariable) is { } node ? (FormatSelector(node, application), application is not null) : null;

        string? Find(string name) => query.Variables.LastOrDefault(v => v.Name == name)?.Selected is [var value] ? value : null;
    }

    private static string FormatSelector(string node, string? application) =>
        $"{{node={LabelSet.Quote(node)}{(application is null ? "" : $",application={LabelSet.Quote(application)}")}}}";

    [GeneratedRegex(@"\b(sum|min|max|avg)\(")]
    private static partial Regex Aggregation();

    private Task<PromQLResult> GetMetadataAsync(string selector, long sinceMs, ResolvedScope? scope)
    {
        var request = new PromQLRequest
        {
            Operation = PromQLOperation.Metadata,
            Selectors = { selector },
            StartMs = sinceMs / TimeSpan.MillisecondsPerHour * TimeSpan.MillisecondsPerHour,
            Scope = scope,
        };
        return _metadata.GetAsync(request, MetadataLifetime, async () => await send(request).ConfigureAwait(false) is var result
            && result.Error is { } error
            ? throw new UserError($"cannot list the metrics: {error.Text}")
            : (result, ResultCache.EstimateBytes(result)));
    }

    /// <summary>Evaluates each value panel for all instances at once, by grouping its aggregations.</summary>
    private async Task<(ILookup<(string Node, string Application), KeyFigure> Figures, long Bytes)> ReadFiguresAsync(
        WorkloadLine sample, string node, ResolvedScope? scope)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var builtIn = BuiltInBoards.FindForApplication(sample.Application.Type);
        var board = builtIn
            ?? EndpointBoard.Create(await GetMetadataAsync(FormatSelector(sample.Node, sample.Name), nowMs, scope).ConfigureAwait(false));
        var template = new QueryTemplate(TimeSpan.MillisecondsPerHour, stepMs: 0);
        template.Add(board.Variables[0], node.Length > 0 ? [node] : []);
        template.Add(board.Variables[1], builtIn is null ? [sample.Name] : []);
        List<((string, string) Key, KeyFigure Figure)> figures = [];

        // The list already shows whether an application is down.
        foreach (var panel in board.Panels.Where(
            panel => panel.Type == BoardFormat.Value && !panel.Queries[0].Expression.Contains("application_up{", StringComparison.Ordinal)))
        {
            var expression = template.Expand(Aggregation().Replace(panel.Queries[0].Expression, "$1 by (node, application) ("));
            var result = await send(new PromQLRequest { Expression = expression, StartMs = nowMs, EndMs = nowMs, Scope = scope })
                .ConfigureAwait(false);
            figures.AddRange(
                from series in result.Series
                let labels = series.GetLabels()
                let value = series.GetValues()[0]
                where double.IsFinite(value)
                select (
                    (labels.GetValueOrDefault("node", ""), labels.GetValueOrDefault("application", "")),
                    new KeyFigure { Title = panel.Title, Text = PanelUnits.Format(value, panel.Unit), Level = panel.GetLevel(value) }));
        }

        return (figures.ToLookup(entry => entry.Key, entry => entry.Figure), figures.Count * ResultCache.ItemBytes);
    }
}
