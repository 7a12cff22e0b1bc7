namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Names the columns that hold the count, sum and buckets of a scraped histogram with their labels. PromQL reads them in place of the sums
/// over all labels, which have the original names and serve charts, threshold rules and outputs.
/// </summary>
public static class HistogramColumns
{
    /// <summary>The gauge that is 1 while a histogram has labels but no labeled columns.</summary>
    public const string SummedMetric = "application.histogram.summed";

    /// <summary>The attribute of <see cref="SummedMetric"/> with the name of the histogram, or that of only its buckets.</summary>
    public const string HistogramAttribute = "histogram";

    // Scraped names cannot contain a dot.
    private const string Suffix = ".labeled";

    /// <summary>Determines whether a descriptor is that of a labeled column.</summary>
    public static bool IsLabeled(MetricDescriptor metric) => metric.Name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Returns the descriptor of the labeled column for a scraped series.</summary>
    public static MetricDescriptor ToLabeled(MetricDescriptor metric) => metric with { Name = metric.Name + Suffix };

    /// <summary>Reverses <see cref="ToLabeled"/>. Other descriptors are returned unchanged.</summary>
    public static MetricDescriptor ToScraped(MetricDescriptor metric) =>
        IsLabeled(metric) ? metric with { Name = metric.Name[..^Suffix.Length] } : metric;
}
