namespace ClusterMonitor.NodeAgent.Buffering;

/// <summary>
/// Falls back to the sums of a histogram whose labeled columns would be incomplete. Labeled columns hide the sums from PromQL even where
/// they have no values.
/// </summary>
internal static class HistogramFallback
{
    private const string ApplicationAttribute = "application";

    /// <summary>Returns a key that the labeled columns of a metric share with its sums.</summary>
    public static (string Name, string? Application) GetKey(MetricDescriptor column) =>
        (HistogramColumns.ToScraped(column).Name, column.Attribute(ApplicationAttribute));

    /// <summary>Determines whether a schema marks the histogram of a labeled column as summed.</summary>
    public static bool IsSummed(MetricSchema schema, MetricDescriptor labeled) =>
        schema.IndexOf(DescribeMarker(labeled, bucketsOnly: false)) >= 0 || schema.IndexOf(DescribeMarker(labeled, bucketsOnly: true)) >= 0;

    /// <summary>Replaces the labeled columns of the selected metrics with a marker, unless they have no sums.</summary>
    /// <param name="shouldSum">Called with one labeled column of each metric.</param>
    public static IEnumerable<MetricDescriptor> Apply(IReadOnlyList<MetricDescriptor> columns, Func<MetricDescriptor, bool> shouldSum)
    {
        var summed = columns.Where(HistogramColumns.IsLabeled).DistinctBy(GetKey).Where(shouldSum).Select(GetKey).ToHashSet();
        summed.IntersectWith(columns.Where(column => !HistogramColumns.IsLabeled(column)).Select(GetKey));
        if (summed.Count == 0)
        {
            return columns;
        }

        var removed = columns.Where(column => HistogramColumns.IsLabeled(column) && summed.Contains(GetKey(column))).ToList();
        return columns.Except(removed).Union(removed.DistinctBy(GetKey).Select(c => DescribeMarker(c, c.Attribute("le") is not null)));
    }

    /// <summary>Returns the value of a column that the original sample lacks. A marker applies to all samples of its schema.</summary>
    public static long GetDefaultValue(MetricDescriptor column) => column.Name == HistogramColumns.SummedMetric ? 1 : MetricValue.Missing;

    private static MetricDescriptor DescribeMarker(MetricDescriptor labeled, bool bucketsOnly)
    {
        var (name, application) = GetKey(labeled);
        var histogram = bucketsOnly ? name : name[..Math.Max(0, name.LastIndexOf('_'))];
        return MetricDescriptor.Of(
            HistogramColumns.SummedMetric, "", MetricKind.Gauge, 0,
            (ApplicationAttribute, application ?? ""), (HistogramColumns.HistogramAttribute, histogram));
    }
}
