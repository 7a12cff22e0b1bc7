using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>Converts the results of a panel's queries to the named series or rows that clients draw.</summary>
internal static partial class PanelBuilder
{
    public const int MaxLines = 8;

    private const int MaxBars = 20;
    private const int MaxNameLength = 120;
    private const string NodeLabel = "node";

    /// <param name="results">For each range, one result for each query of the panel.</param>
    /// <param name="ranges">The range of the queries. For a last known value, it is followed by the current instant.</param>
    public static PanelData Build(PanelDefinition panel, IReadOnlyList<PromQLResult> results, params QueryRange[] ranges)
    {
        var range = ranges[0];
        var data = new PanelData
        {
            Error = results.Select(result => result.Error?.Text).FirstOrDefault(text => text is not null) ?? "",
            Warnings = { results.SelectMany(result => result.Warnings).Distinct().Take(3) },
        };
        if (panel.Note.Length > 0)
        {
            data.Warnings.Insert(0, panel.Note);
        }

        if (panel is { Type: not BoardFormat.Line, Reducer: BoardFormat.Sum } && range.StepMs > PanelReducer.MinSumStepMs)
        {
            data.Warnings.Add($"the total omits up to the last {Durations.Format(range.StepMs)}");
        }

        var items = CreateItems(panel, results.Take(panel.Queries.Length), range);
        if (ranges is [_, var instant])
        {
            var current = CreateItems(panel, results.Skip(panel.Queries.Length), instant);
            var ended = items.ExceptBy(current.Select(GetIdentity), GetIdentity).ToList();
            if (ended.Count > 0)
            {
                var lastMs = range.StartMs + (range.StepMs * ended.Min(item => Array.FindLastIndex(item.Values, double.IsFinite)));
                var age = Durations.Format(Math.Max(0, instant.EndMs - lastMs));
                data.Warnings.Add($"shows the last known value of a series that ended {age} earlier");
            }

            items = [.. current, .. ended];
        }

        if (panel.Type != BoardFormat.Line)
        {
            items = items.ConvertAll(item => item with { Values = [PanelReducer.Reduce(panel.Reducer, item.Values)] });
        }

        if (panel.Type == BoardFormat.Table)
        {
            AddRows(data, panel, items);
            return data;
        }

        var keysByQuery = items.GroupBy(item => item.QueryIndex).ToDictionary(query => query.Key, query => FindKeys([.. query]));
        var limit = panel.Type == BoardFormat.Bars ? MaxBars : panel.HasAllLines ? int.MaxValue : MaxLines;
        var ranked = items.OrderByDescending(item => GetRank(panel, item.Values)).ToList();
        var shown = ranked.Take(limit).Select(item => (Item: item, Name: GetName(item, keysByQuery[item.QueryIndex], panel)));

        // Lines are ordered by name, so that they keep their colors when their values change.
        data.Series.Add((panel.Type == BoardFormat.Bars && panel.Queries.Length == 1
            ? shown
            : shown.OrderBy(s => s.Item.QueryIndex).ThenBy(s => s.Name, NaturalOrder.Comparer)).Select(s => new PanelSeries
            {
                Name = s.Name,
                Id = panel.HasSeriesIds ? MetricSelectors.FormatPairs(s.Item.Labels) : "",
                Values = { s.Item.Values },
                Text = PanelUnits.Format(s.Item.Values[^1], s.Item.Query.Unit),
                Level = panel.GetLevel(s.Item.Values[^1]),
                Node = s.Item.Labels.GetValueOrDefault(NodeLabel, ""),
            }));
        if (panel.Type == BoardFormat.Line && ranked.Count > limit)
        {
            data.Series.Add(Summarize(panel, ranked[limit..]));
        }
        else
        {
            data.Omitted = Math.Max(0, ranked.Count - limit);
        }

        return data;
    }

    private static List<Item> CreateItems(PanelDefinition panel, IEnumerable<PromQLResult> results, QueryRange range)
    {
        var items = results.SelectMany((result, index) => result.Series.Select(
            series => new Item(index, panel.Queries[index], series.GetLabels(), GetValues(series, range)))).ToList();
        items.RemoveAll(item => Array.TrueForAll(item.Values, double.IsNaN));
        return items;
    }

    private static (int QueryIndex, string Labels) GetIdentity(Item item) =>
        (item.QueryIndex, string.Join('\0', item.Labels.OrderBy(label => label.Key, StringComparer.Ordinal)));

    /// <summary>Ranks a series by its extreme value so that short spikes rank high. Stacked series are ranked by area.</summary>
    private static double GetRank(PanelDefinition panel, double[] values)
    {
        var rank = panel.IsStacked ? 0 : double.NegativeInfinity;
        foreach (var value in values)
        {
            if (!double.IsNaN(value))
            {
                var score = panel.IsLowerWorse ? -value : Math.Abs(value);
                rank = panel.IsStacked ? rank + score : Math.Max(rank, score);
            }
        }

        return rank;
    }

    private static double[] GetValues(PromQLSeries series, QueryRange range)
    {
        var values = new double[range.StepMs == 0 ? 1 : ((range.EndMs - range.StartMs) / range.StepMs) + 1];
        Array.Fill(values, double.NaN);
        var times = series.GetTimesMs();
        var points = series.GetValues();
        for (var i = 0; i < points.Length; i++)
        {
            // The result of a slow query can belong to an earlier or later refresh.
            var index = range.StepMs == 0 ? 0 : (times[i] - range.StartMs) / range.StepMs;
            if (index >= 0 && index < values.Length && double.IsFinite(points[i]))
            {
                values[index] = points[i];
            }
        }

        return values;
    }

    /// <summary>Stacked series are summed, so that the top of the stack is still the total.</summary>
    private static PanelSeries Summarize(PanelDefinition panel, List<Item> others)
    {
        var length = others[0].Values.Length;
        var sums = new double[length];
        var counts = new int[length];
        var min = Enumerable.Repeat(double.NaN, length).ToArray();
        var max = min.ToArray();
        foreach (var values in others.Select(item => item.Values))
        {
            for (var i = 0; i < length; i++)
            {
                sums[i] += double.IsNaN(values[i]) ? 0 : values[i];
                counts[i] += double.IsNaN(values[i]) ? 0 : 1;
                min[i] = double.MinNumber(min[i], values[i]);
                max[i] = double.MaxNumber(max[i], values[i]);
            }
        }

        var summary = new PanelSeries
        {
            Name = others.Count == 1 ? "1 other" : $"{others.Count} others",
            Values = { sums.Zip(counts, (sum, count) => count == 0 ? double.NaN : panel.IsStacked ? sum : sum / count) },
            Min = { panel.IsStacked ? [] : min },
            Max = { panel.IsStacked ? [] : max },
        };
        summary.Text = PanelUnits.Format(summary.Values[^1], panel.Unit);
        return summary;
    }

    /// <summary>Returns few labels that tell the series apart. The other labels of a node add nothing to its name.</summary>
    private static List<string> FindKeys(List<Item> items)
    {
        List<string> keys = [];
        var groups = new int[items.Count];
        var groupCount = 1;
        var names = items.SelectMany(item => item.Labels.Keys).Distinct().Order(StringComparer.Ordinal)
            .OrderBy(name => name switch { NodeLabel => 0, "mountpoint" => 1, "job" => 3, LabelSet.NameLabel => 4, _ => 2 });
        foreach (var name in names.TakeWhile(_ => groupCount < items.Count))
        {
            var ids = new Dictionary<(int, string), int>();
            var refined = items.Select((item, i) => GetId((groups[i], item.Labels.GetValueOrDefault(name, "")))).ToArray();
            if (ids.Count > groupCount)
            {
                keys.Add(name);
                groups = refined;
                groupCount = ids.Count;
            }

            int GetId((int, string) key) => ids.TryAdd(key, ids.Count) ? ids.Count - 1 : ids[key];
        }

        return keys.Count == 0 && items.Exists(item => item.Labels.ContainsKey(NodeLabel)) ? [NodeLabel] : keys;
    }

    private static string GetName(Item item, List<string> keys, PanelDefinition panel)
    {
        var legend = item.Query.Legend;
        var labels = string.Join(' ', keys.Select(key => item.Labels.GetValueOrDefault(key, "")).Where(value => value.Length > 0));
        var name = legend.Length > 0 ? Placeholder().Replace(legend, match => item.Labels.GetValueOrDefault(match.Groups[1].Value, ""))
            : panel.Queries.Length > 1 ? $"{item.Labels.GetValueOrDefault(LabelSet.NameLabel, $"query {item.QueryIndex + 1}")} {labels}"
            : labels;
        return Shorten(name.Trim());
    }

    private static void AddRows(PanelData data, PanelDefinition panel, List<Item> items)
    {
        foreach (var item in items)
        {
            item.Labels.Remove(LabelSet.NameLabel);
        }

        var keys = FindKeys(items.GroupBy(item => item.QueryIndex).MaxBy(query => query.Count())?.ToList() ?? []);
        var samples = items.Select(item => new TableSample(item.QueryIndex, item.Labels, item.Values[0]));
        TableBuilder.AddRows(data, panel, samples, keys, Shorten);
    }

    private static string Shorten(string text) => text.Length <= MaxNameLength ? text
        : $"{text[..(char.IsLowSurrogate(text[MaxNameLength]) ? MaxNameLength - 1 : MaxNameLength)]}…";

    /// <summary>Also matches the double braces of Grafana's legends.</summary>
    [GeneratedRegex(@"\{\{\s*(?<1>\w+)\s*\}\}|\{(?<1>\w+)\}")]
    private static partial Regex Placeholder();

    private sealed record Item(int QueryIndex, PanelQuery Query, Dictionary<string, string> Labels, double[] Values);
}
