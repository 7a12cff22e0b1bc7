using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes the history and the ranking of a metric as tables.</summary>
internal static class MetricTableWriter
{
    public static void WriteHistory(CommandOutput output, HistoryResponse response, HistorySeries series, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = series.TimeMs.Select((time, i) => new[]
        {
            clock.FormatLongTime(time, buffer).ToString(),
            FormatNumber(series.MinOf(i)),
            FormatNumber(series.Avg[i]),
            FormatNumber(series.MaxOf(i)),
        }).ToList();
        output.WriteTable([Value("TIME"), Number("MIN"), Number("AVG"), Number("MAX")], rows, "no values in this time range");
        var attributes = MetricSelectors.FormatAttributes(series.Selector);
        var unit = series.Unit is "1" or "" ? "" : $"unit {series.Unit}, ";
        output.WriteLine($"{response.Node}  {series.Selector?.Metric}  {attributes}  {unit}step {response.StepMs / 1000.0:0.###} s");

        string FormatNumber(double value) =>
            KnownMetric.GetFormatUnit(series.Selector?.Metric, series.Unit) == "1"
                ? Quantity.Measure(value, series.Unit, buffer).ToString()
                : value.ToString(Math.Abs(value) is >= 1e5 and < 1e15 ? "F0" : "G6", CultureInfo.InvariantCulture);
    }

    public static void WriteTop(CommandOutput output, TopQuery query, TopResponse response, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = response.Entries.Select((e, i) => new[]
        {
            (i + 1).ToString(CultureInfo.InvariantCulture),
            TopAggregations.GetDisplayName(e),
            FormatValue(e.Mean),
            FormatValue(e.Max),
            clock.FormatLongTime(e.MaxMs, buffer).ToString(),
            FormatValue(e.Min),
            FormatValue(e.Last),
        }).ToList();
        output.WriteTable(
            [
                Value("", 4), Value("NODE"), CreateColumn("MEAN", TopBy.Mean), CreateColumn("MAX", TopBy.Max), Number("MAX AT", 3),
                CreateColumn("MIN", TopBy.Min), CreateColumn("LAST", TopBy.Last),
            ],
            rows,
            "no values in this time range");
        var selectorText = $"{query.Selector.Metric} {MetricSelectors.FormatAttributes(query.Selector)}".TrimEnd();
        var noDataText = response.NodesWithout > 0 ? $", {response.NodesWithout} without data" : "";
        var failedText = response.NodesFailed > 0 ? $", {response.NodesFailed} could not be read" : "";
        var hasAttributes = response.Entries.Any(e => e.Attributes.Count > 0);
        output.WriteLine(
            $"{selectorText} by {TopAggregations.GetName(query.By)}{(query.Lowest ? ", lowest first" : "")}: "
                + $"{response.Entries.Count} {(hasAttributes ? "series on" : "of")} {response.Nodes} "
                + $"{(response.Nodes == 1 ? "node" : "nodes")}{noDataText}{failedText}");

        OutputColumn CreateColumn(string heading, TopBy aggregation) => Number(heading, aggregation == query.By ? Required : 2);

        string FormatValue(double value) =>
            Quantity.Measure(value, KnownMetric.GetFormatUnit(query.Selector.Metric, response.Unit), buffer).ToString();
    }
}
