using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

public sealed class ChurnGuardTests
{
    private const int RouteCount = 1000;

    private static readonly MetricDescriptor Steady = MetricDescriptor.Of("steady", "", MetricKind.Gauge, 0);

    private readonly ChurnGuard _guard = new();

    public static TheoryData<string> FailureMetrics =>
        [.. FailureType.All.Select(type => type.Metric), "kubernetes.reason", "application.up", "container.crashed", "systemd.unit.failed"];

    [Theory]
    [MemberData(nameof(FailureMetrics))]
    public void Failure_metrics_have_a_separate_limit(string metric)
    {
        for (var session = 0; session <= ChurnGuard.MaxNewSeries / RouteCount; session++)
        {
            _guard.Apply(Collect([.. CreateRequests(session)]));
        }

        var failures = Enumerable.Range(0, ChurnGuard.MaxNewSeriesPerFailureMetric + 1)
            .Select(i => MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0, ("workload", $"{i}")));
        var output = _guard.Apply(Collect([.. CreateRequests(99), .. failures]));

        Assert.Equal(ChurnGuard.MaxNewSeriesPerFailureMetric, output.Schema.Descriptors.Count(series => series.Name == metric));
        Assert.Equal(RouteCount + 1, output.Values[^1]);
    }

    [Fact]
    public void Drops_only_the_new_series_of_the_churning_metric_and_names_its_label()
    {
        for (var session = 0; session <= ChurnGuard.MaxNewSeries / RouteCount; session++)
        {
            var input = Collect([.. CreateRequests(session), Steady]);
            Assert.Equal(input, _guard.Apply(input));
        }

        var unrelated = Steady with { Name = "unrelated" };
        var excess = Collect([.. CreateRequests(99), Steady, unrelated]);
        var output = _guard.Apply(excess);
        Assert.Equal([Steady, unrelated, ChurnGuard.DescribeGauge("requests", "session")], output.Schema.Descriptors.ToArray());
        Assert.Equal([RouteCount, RouteCount + 1, RouteCount], output.Values);

        var withEndedSeries = excess with { Values = [MetricValue.Missing, .. excess.Values[1..]] };
        Assert.Equal(RouteCount - 1, _guard.Apply(withEndedSeries).Values[^1]);

        Assert.Equal([.. excess.Values, 0], ApplyFor(3600, excess).Values);
        Assert.Equal(excess, ApplyFor(3600, excess));
    }

    private static IEnumerable<MetricDescriptor> CreateRequests(int session) => Enumerable.Range(0, RouteCount)
        .Select(route => MetricDescriptor.Of("requests", "", MetricKind.Gauge, 0, ("route", $"{route}"), ("session", $"{session}")));

    /// <summary>Each value is the index of its column.</summary>
    private static CollectedValues Collect(MetricDescriptor[] columns) =>
        new(new MetricSchema(columns), [.. columns.Select((_, column) => (long)column)], []);

    private CollectedValues ApplyFor(int seconds, CollectedValues input)
    {
        for (var second = 1; second < seconds; second++)
        {
            _guard.Apply(input);
        }

        return _guard.Apply(input);
    }
}
