using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Converts application series to Prometheus names, labels and values.</summary>
internal static partial class PrometheusApplicationSeries
{
    private const string NodeLabel = "node";

    /// <summary>Returns the samples by metric name. Series without a value are omitted.</summary>
    public static ILookup<string, (double Value, (string, string)[] Labels)> Convert(IEnumerable<(string Name, NodeDetail Detail)> nodes) =>
        (from node in nodes
         from metric in ApplicationMetrics.GetAll(node.Detail)
         where (metric.Total ?? metric.Value) is not null
         select (Name: GetName(metric), Sample: ((metric.Total ?? metric.Value)!.Value, GetLabels(node.Name, metric))))
        .ToLookup(series => series.Name, series => series.Sample, StringComparer.Ordinal);

    /// <summary>Scraped metrics, whose names have no dot, already follow the Prometheus conventions.</summary>
    private static string GetName(MetricDto metric) => InvalidNameCharRegex().Replace(metric.Name, "_")
        + (metric.Total is not null && metric.Name.Contains('.', StringComparison.Ordinal) ? "_total" : "");

    private static (string, string)[] GetLabels(string node, MetricDto metric) =>
    [
        (NodeLabel, node),
        .. metric.Attributes
            .Select(a => (Name: a.Key == NodeLabel ? "exported_node" : InvalidLabelCharRegex().Replace(a.Key, "_"), a.Value))
            .DistinctBy(label => label.Name),
    ];

    [GeneratedRegex("^[0-9]|[^a-zA-Z0-9_:]")]
    private static partial Regex InvalidNameCharRegex();

    [GeneratedRegex("^[0-9]|[^a-zA-Z0-9_]")]
    private static partial Regex InvalidLabelCharRegex();
}
