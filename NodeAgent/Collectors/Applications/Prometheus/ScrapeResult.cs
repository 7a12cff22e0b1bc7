using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>The series of one scrape.</summary>
/// <param name="StartTime">The start time of the process in Unix seconds, or NaN if it is not exposed.</param>
/// <param name="Demand">The size of all selected families, including the omitted ones.</param>
/// <param name="Omitted">The families that exceed the limit and their series counts, largest first.</param>
/// <param name="OmittedCount">The number of omitted series and buckets, including those that were skipped because of their labels.</param>
/// <param name="InvalidLines">A description of the lines that were skipped, or null if there are none.</param>
internal sealed record ScrapeResult(
    ImmutableArray<CustomMetricValue> Values,
    double StartTime,
    SeriesSize Demand,
    ImmutableArray<(string Family, int SeriesCount)> Omitted,
    int OmittedCount,
    string? InvalidLines)
{
    /// <summary>Gets the size of the summed buckets of the kept histograms, which <see cref="Demand"/> does not include.</summary>
    public SeriesSize BucketDemand { get; init; }

    /// <summary>Gets the histograms whose summed buckets do not fit. Their other series are collected.</summary>
    public ImmutableArray<string> HistogramsWithoutBuckets { get; init; } = [];

    /// <summary>Gets the histograms that have neither summed buckets nor percentiles, because they have too many bounds.</summary>
    public ImmutableArray<string> HistogramsWithTooManyBuckets { get; init; } = [];

    /// <summary>Gets the families other than gauges that have an infinite value, which is stored as missing.</summary>
    public ImmutableArray<string> InfiniteFamilies { get; init; } = [];
}
