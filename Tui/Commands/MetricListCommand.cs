using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>metric list</c>.</summary>
internal static class MetricListCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand group)
    {
        var command = group.AddCommand("list", "List the metrics that nodes report, or the current values of one node");
        var text = new Argument<string?>("TEXT")
        {
            Description = "Text that the name or the description must contain",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "List the series of this node with their values" };
        var json = JsonLinesOutput.CreateOption();
        command.Add(text, node, json);
        command.SetHandler(async run =>
        {
            var search = run.Arguments.GetValue(text) ?? "";
            await using var link = SeedLink.Open(run);
            if (run.Arguments.GetValue(node) is { } nodeName)
            {
                var detail = await link.AskAboutNodeAsync<NodeDetail>(nodeName, new NodeQuery { Node = nodeName }).ConfigureAwait(false);
                WriteSeries(run, detail, search, run.Arguments.GetValue(json));
            }
            else
            {
                var metrics = await ListAsync(link, run.Context.Time).ConfigureAwait(false);
                WriteMetrics(run, metrics, search, run.Arguments.GetValue(json));
            }

            return ExitCodes.Success;
        });
    }

    /// <summary>Returns the shorthands, followed by the metrics that <c>metric history</c> and <c>metric top</c> accept.</summary>
    public static async Task<List<MetricNameDto>> ListAsync(SeedLink link, TimeProvider time)
    {
        var query = new BoardQuery
        {
            FromMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            Explorer = new() { Complete = BoardFormat.StoredMetricField },
        };
        var frame = await link.AskAsync<BoardFrame>(query, RequestTimeout).ConfigureAwait(false);
        return
        [
            .. SummaryColumn.All.Select(column => new MetricNameDto(column.FilterWord, $"Short for {FormatSelector(column)}")),
            .. frame.Explorer.Completions.Select(metric => metric.Text).Distinct().Select(name => new MetricNameDto(name, Describe(name))),
        ];
    }

    private static string FormatSelector(SummaryColumn column) =>
        column.Attribute is { } attribute ? $"{column.Metric}{{{attribute.Key}={attribute.Value}}}" : column.Metric;

    private static string? Describe(string name) => KnownMetric.All.GetValueOrDefault(name)?.Description;

    private static bool Matches(string search, params string?[] texts) =>
        texts.Any(text => text?.Contains(search, StringComparison.OrdinalIgnoreCase) == true);

    private static void WriteMetrics(CommandInvocation run, List<MetricNameDto> metrics, string search, bool asJson)
    {
        var matches = metrics.FindAll(metric => Matches(search, metric.Name, metric.Description));
        if (asJson)
        {
            JsonLinesOutput.Write(run, matches);
        }
        else if (matches.Count == 0)
        {
            run.Output.WriteLine($"no metric contains \"{search}\"");
        }
        else
        {
            run.Output.WriteTable([Value("METRIC"), Text("DESCRIPTION", 1)], matches.Select(m => new[] { m.Name, m.Description ?? "" }));
        }

        if (metrics.Count - SummaryColumn.All.Count >= BoardFormat.MaxStoredMetrics)
        {
            run.Output.WriteWarning($"only the first {BoardFormat.MaxStoredMetrics} metrics are listed; use --node to see others");
        }
    }

    private static void WriteSeries(CommandInvocation run, NodeDetail detail, string search, bool asJson)
    {
        // The seed keeps the last values of a node that has stopped reporting.
        var row = FleetRow.From(detail.Node);
        var series = detail.Metrics
            .Select((metric, index) => (Metric: metric, Value: row.HasCurrentMetrics ? detail.Current[index] : double.NaN))
            .Where(s => Matches(search, s.Metric.Name, Describe(s.Metric.Name), FormatAttributes(s.Metric.Attributes)))
            .OrderBy(s => s.Metric.Name, NaturalOrder.Comparer)
            .ToList();
        if (asJson)
        {
            JsonLinesOutput.Write(run, series.Select(s => new MetricDto(s.Metric, s.Value, total: double.NaN)));
        }
        else if (series.Count == 0)
        {
            run.Output.WriteLine(search.Length > 0 ? $"no metric of {row.Name} contains \"{search}\"" : $"{row.Name} has no metrics");
        }
        else
        {
            var rows =
                from item in series
                group item by item.Metric.Name into metric
                let keys = OrderKeys([.. metric.Select(item => item.Metric)])
                from item in metric
                let attributes = item.Metric.Attributes.OrderBy(attribute => keys.IndexOf(attribute.Key))
                select new[] { metric.Key, FormatAttributes(attributes), FormatValue(item.Metric, item.Value) };
            run.Output.WriteTable([Value("METRIC"), Text("ATTRIBUTES"), Number("VALUE")], rows);
        }

        if (!row.HasCurrentMetrics)
        {
            run.Output.WriteWarning($"{row.Name} has no current values; use `{CliProgram.Name} metric history` for earlier ones");
        }
    }

    /// <summary>Puts the keys first that tell the series of a metric apart in the least space, because the end may be cut off.</summary>
    private static List<string> OrderKeys(List<MetricDescriptorProto> series) =>
    [
        .. series.SelectMany(metric => metric.Attributes)
            .GroupBy(attribute => attribute.Key, attribute => attribute.Value)
            .OrderBy(values => values.Distinct().Count() == 1)
            .ThenBy(values => values.Max(value => value.Length))
            .Select(values => values.Key),
    ];

    private static string FormatAttributes(IEnumerable<MetricAttribute> attributes) =>
        string.Join(' ', attributes.Select(attribute => $"{attribute.Key}={attribute.Value}"));

    private static string FormatValue(MetricDescriptorProto metric, double value)
    {
        var unit = metric.Kind == MetricKindProto.MetricKindCounter ? $"{metric.Unit}/s" : metric.Unit;
        return double.IsNaN(value) ? "-" : Quantity.Format(value, KnownMetric.GetFormatUnit(metric.Name, unit));
    }
}
