using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Buffering;

public sealed class HistogramFallbackTests
{
    private static readonly MetricDescriptor Sum = MetricDescriptor.Of("http_count", "", MetricKind.Counter, 0, ("application", "shop"));

    private static readonly MetricDescriptor Marker =
        MetricDescriptor.Of(HistogramColumns.SummedMetric, "", MetricKind.Gauge, 0, ("application", "shop"), ("histogram", "http"));

    private static readonly CollectedValues Summed = new(new MetricSchema([Sum, Marker]), [7, 1], []);

    private readonly ChurnGuard _guard = new();

    [Fact]
    public void Downsampling_across_a_switch_keeps_the_sums_and_marks_all_samples()
    {
        var labeled = CreateLabeled(2);

        var merged = Downsampler.MergeSchemas([Summed.Schema, labeled.Schema]);

        Assert.Equal([Sum, Marker], merged.Descriptors.ToArray());
        var sample = Downsampler.ConvertToSchema(merged, labeled.Schema, [new Sample(0, labeled.Values, [])]).Single();
        Assert.Equal(Summed.Values, sample.Values.ToArray());
        Assert.Equal(labeled.Schema.Hash, Downsampler.MergeSchemas([new MetricSchema([Sum]), labeled.Schema]).Hash);
    }

    [Fact]
    public void A_histogram_stays_summed_if_the_churn_limit_admits_only_some_of_its_series()
    {
        for (var round = 0; round <= ChurnGuard.MaxNewSeries / 1000; round++)
        {
            _guard.Apply(CreateLabeled(1000, $"other{round}_count"));
        }

        var output = _guard.Apply(CreateLabeled(200));

        Assert.Equal([Sum, Marker], output.Schema.Descriptors.ToArray()[..^1]);
        Assert.Equal(Summed.Values, output.Values[..^1]);
    }

    private static CollectedValues CreateLabeled(int count, string name = "http_count")
    {
        var columns = Enumerable.Range(0, count)
            .Select(path => MetricDescriptor.Of(name, "", MetricKind.Counter, 0, ("application", "shop"), ("path", $"/{path}")));
        return new(new MetricSchema([Sum, .. columns.Select(HistogramColumns.ToLabeled)]), [7, .. new long[count]], []);
    }
}
