using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL.Evaluation;
using static ClusterMonitor.Seed.Api.Boards.Explorer.ExplorerCatalog;

namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <summary>Suggests the text of the explorer's fields.</summary>
internal sealed partial class ExplorerCompleter(ExplorerCatalog catalog)
{
    private const int MaxCompletions = 500;

    /// <exception cref="UserError">The field is unknown, or the catalog cannot be read.</exception>
    public Task<ExplorerResult> CompleteAsync(ExplorerQuery query) => query.Complete switch
    {
        "metric" => CompleteMetricAsync(query.Prefix),
        BoardFormat.StoredMetricField => ListStoredMetricsAsync(query.Prefix),
        "nodes" => CompleteNodesAsync(query.Prefix),
        "combine" => CompleteCombinationAsync(query.Prefix, query.Metric),
        "query" => CompleteExpressionAsync(query.Prefix),
        _ => throw new UsageError("the field must be metric, stored-metric, nodes, combine or query"),
    };

    /// <summary>Keeps the candidates that contain every typed word. Matches in the text rank above matches in the description.</summary>
    private static ExplorerResult Filter(string prefix, int start, IEnumerable<(string Text, string Description)> candidates)
    {
        const StringComparison IgnoreCase = StringComparison.OrdinalIgnoreCase;
        var typed = prefix[start..].Trim();
        var words = typed.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var matches = candidates.DistinctBy(c => c.Text)
            .Where(c => words.All(
                word => Normalize(c.Text).Contains(Normalize(word), IgnoreCase) || c.Description.Contains(word, IgnoreCase)))
            .OrderBy(c => c.Text == typed ? 0 : c.Text.StartsWith(typed, IgnoreCase) ? 1 : 2)
            .ThenBy(c => SummaryColumn.Find(typed)?.FilterWord == c.Text ? 0 : c.Text.Contains(typed, IgnoreCase) ? 1 : 2)
            .Take(MaxCompletions);
        return new ExplorerResult
        {
            CompletionStart = start,
            Completions = { matches.Select(c => new ExplorerCompletion { Text = c.Text, Description = c.Description }) },
        };

        static string Normalize(string name) => name.Replace('.', '_');
    }

    [GeneratedRegex(@"([\w:]+)\s*\{(?:[^{}]*,)?\s*(?:(\w+)\s*(?:=~|!~|!=|=)\s*([""']?)(?:[^""']*\|)?([^""'|,{}]*)|(\w*))$",
        RegexOptions.NonBacktracking)]
    private static partial Regex OpenSelector();

    [GeneratedRegex(@"\b(?:by|without|on|ignoring)\s*\([\w\s,]*$", RegexOptions.NonBacktracking)]
    private static partial Regex OpenGrouping();

    [GeneratedRegex(@"[\w:.$]*$", RegexOptions.NonBacktracking)]
    private static partial Regex LastWord();

    private async Task<ExplorerResult> ListStoredMetricsAsync(string prefix) => new()
    {
        Completions =
        {
            (await catalog.ListMetricsAsync().ConfigureAwait(false))
                .Where(metric => metric.IsStored && metric.Name.StartsWith(prefix, StringComparison.Ordinal))
                .Take(BoardFormat.MaxStoredMetrics).Select(metric => new ExplorerCompletion { Text = metric.Name }),
        },
    };

    private async Task<ExplorerResult> CompleteMetricAsync(string prefix)
    {
        if (prefix.Split('{', 2) is not [var name, _])
        {
            var metrics = await catalog.ListMetricsAsync().ConfigureAwait(false);
            return Filter(prefix, 0, metrics.Select(metric => (metric.Name, metric.Summary))
                .Append((MetricExplorer.Program, "Memory and CPU usage of the main programs"))
                .Append((MetricExplorer.User, "Memory and CPU usage of the people on a node"))
                .Prepend((MetricExplorer.Overview, "CPU, memory, network and disk")));
        }

        List<(string, string)> attributes = [];
        if (!prefix.EndsWith('}') && await catalog.FindMetricAsync(name.Trim()).ConfigureAwait(false) is { } found)
        {
            var nodeLabels = (await catalog.ListNodesAsync().ConfigureAwait(false)).SelectMany(node => node.Keys).Append("job");
            foreach (var label in (await catalog.ListLabelsAsync(found.QueryName).ConfigureAwait(false)).Except(nodeLabels))
            {
                var values = await catalog.ListLabelsAsync(found.QueryName, label).ConfigureAwait(false);
                attributes.AddRange(values.Select(value => ($"{label}={value}}}", "")));
            }
        }

        return Filter(prefix, prefix.LastIndexOfAny(['{', ',']) + 1, attributes);
    }

    private async Task<ExplorerResult> CompleteNodesAsync(string prefix)
    {
        var nodes = await catalog.ListNodesAsync().ConfigureAwait(false);
        var names = nodes.Select(node => node[NodeLabel]).Order(NaturalOrder.Comparer).ToList();
        var labels = nodes.SelectMany(node => node.Where(label => label.Key != NodeLabel), (_, label) => $"{label.Key}={label.Value}");
        var patterns = names.Select(name => name.TrimEnd("0123456789".ToCharArray()) + "*").CountBy(pattern => pattern)
            .Where(pattern => pattern is { Value: > 1, Key.Length: > 1 });
        var groups = patterns.Concat(labels.Order(NaturalOrder.Comparer).CountBy(label => label))
            .Select(group => (group.Key.Replace(' ', '?').Replace(',', '?'), Quantity.FormatCount(group.Value, "node")));
        return Filter(prefix, prefix.LastIndexOfAny([' ', ',', '!']) + 1, groups.Concat(names.Select(name => (name, ""))));
    }

    private async Task<ExplorerResult> CompleteCombinationAsync(string prefix, string metricText)
    {
        var metric = await catalog.FindMetricAsync(metricText.Split('{')[0].Trim()).ConfigureAwait(false);
        var labels = await catalog.ListLabelsAsync(metric?.QueryName ?? "clustermonitor_node_up").ConfigureAwait(false);
        return Filter(prefix, 0,
        [
            (Combination.Each, "One line per series"),
            .. Combination.Functions.Select(function => (function, "One line")),
            .. Combination.Functions.SelectMany(_ => labels, (function, label) => ($"{function} by {label}", $"One line per {label}")),
        ]);
    }

    private async Task<ExplorerResult> CompleteExpressionAsync(string prefix)
    {
        if (OpenSelector().Match(prefix) is { Success: true, Groups: var groups })
        {
            var label = groups[2].Success ? groups[2].Value : null;
            var texts = await catalog.ListLabelsAsync(groups[1].Value, label).ConfigureAwait(false);
            var quote = groups[3].Length == 0 ? "\"" : "";
            return Filter(prefix, groups[label is null ? 5 : 4].Index, texts.Select(
                text => (label is null ? $"{text}=\"" : $"{quote}{text}{(quote.Length > 0 ? quote : groups[3].Value)}", "")));
        }

        var start = LastWord().Match(prefix).Index;
        if (OpenGrouping().IsMatch(prefix))
        {
            var nodes = await catalog.ListNodesAsync().ConfigureAwait(false);
            return Filter(prefix, start, nodes.SelectMany(node => node.Keys).Select(label => (label, "")));
        }

        if (prefix[..start].EndsWith('['))
        {
            return Filter(prefix, start, [($"{ExplorerQueryBuilder.Window}]", "Follows the time range"), ("1m]", ""), ("5m]", "")]);
        }

        var metrics = await catalog.ListMetricsAsync().ConfigureAwait(false);
        return Filter(prefix, start, start == prefix.Length ? [] :
        [
            .. FunctionCatalog.Aggregations.Keys.Concat(FunctionCatalog.Functions.Keys).Select(name => ($"{name}(", "")),
            .. metrics.Where(metric => metric.Attribute is null).Select(metric => (metric.QueryName, metric.Description)),
        ]);
    }
}
