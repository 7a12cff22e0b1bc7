using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.Common;

/// <summary>Indexes the series of a Kubernetes reader, because a large cluster has too many to scan for each alert.</summary>
internal sealed class KubernetesSeries
{
    private const string ReasonAttribute = "reason";

    private static readonly ConditionalWeakTable<MetricSchema, KubernetesSeries> Cache = [];

    private readonly ILookup<string, (int Column, string? Text)> _reasons;

    private KubernetesSeries(MetricSchema schema)
    {
        UpMetrics = [.. schema.Descriptors.Where(IsUpMetric)];
        _reasons = schema.Descriptors.Index()
            .Where(series => series.Item.Name == "kubernetes.reason")
            .ToLookup(series => GetKey(series.Item.Attributes), series => (series.Index, series.Item.Attribute(ReasonAttribute)));
    }

    /// <summary>The <c>application.up</c> series of each cluster that the node reads.</summary>
    public IReadOnlyList<MetricDescriptor> UpMetrics { get; }

    public static KubernetesSeries ForSchema(MetricSchema schema) => Cache.GetValue(schema, static s => new KubernetesSeries(s));

    public static bool IsUpMetric(MetricDescriptor metric) => metric.Name == "application.up" && metric.Attribute("type") == "kubernetes";

    /// <summary>Returns why an object is failing. The reason is a separate series, so that a change does not raise a new alert.</summary>
    public string GetReason(Sample sample, IEnumerable<KeyValuePair<string, string>> attributes) =>
        _reasons[GetKey(attributes)].FirstOrDefault(reason => sample.Values[reason.Column] is not (0 or MetricValue.Missing)).Text
            ?? "no reason reported";

    private static string GetKey(IEnumerable<KeyValuePair<string, string>> attributes) =>
        string.Join(',', attributes.Where(attribute => attribute.Key != ReasonAttribute));
}
