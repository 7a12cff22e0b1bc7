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
            _guard.Apply(Collect([.. CreateRequests(session)]), hasLegacySeed: false);
        }

        var failures = Enumerable.Range(0, ChurnGuard.MaxNewSeriesPerFailureMetric + 1)
            .Select(i => MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0, ("workload", $"{i}")));
        var output = _guard.Apply(Collect([.. CreateRequests(99), .. failures]), hasLegacySeed: false);

        Assert.Equal(ChurnGuard.MaxNewSeriesPerFailureMetric, output.Schema.Descriptors.Count(series => series.Name == metric));
        Assert.Equal(RouteCount + 1, output.Values[^1]);
    }

    [Fact]
    public void Drops_only_the_new_series_of_the_churning_metric_and_names_its_label()
    {
        for (var session = 0; session <= ChurnGuard.MaxNewSeries / RouteCount; session++)
        {
            var input = Collect([.. CreateRequests(session), Steady]);
            Assert.Equal(input, _guard.Apply(input, hasLegacySeed: false));
        }

        var unrelated = Steady with { Name = "unrelated" };
        var excess = Collect([.. CreateRequests(99), Steady, unrelated]);
        var output = _guard.Apply(excess, hasLegacySeed: false);
        Assert.Equal([Steady, unrelated, ChurnGuard.DescribeGauge("requests", "session")], output.Schema.Descriptors.ToArray());
        Assert.Equal([RouteCount, RouteCount + 1, RouteCount], output.Values);

        var withEndedSeries = excess with { Values = [MetricValue.Missing, .. excess.Values[1..]] };
        Assert.Equal(RouteCount - 1, _guard.Apply(withEndedSeries, hasLegacySeed: false).Values[^1]);

        Assert.Equal([.. excess.Values, 0], ApplyFor(3600, excess, hasLegacySeed: false).Values);
        Assert.Equal(excess, ApplyFor(3600, excess, hasLegacySeed: false));
    }

    [Fact]
    public void Throttles_changes_until_the_seed_is_upgraded()
    {
        var inputs = Enumerable.Range(0, 3000).Select(session => Collect([Steady, CreateRequests(session).First()])).ToList();
        var outputs = inputs.ConvertAll(input => _guard.Apply(input, hasLegacySeed: true));
        Assert.Equal(1 + 12 + 9, outputs.DistinctBy(output => output.Schema.Hash).Count());
        Assert.Equal([0, MetricValue.Missing], outputs[^1].Values);
        Assert.Single(_guard.Errors);

        Assert.Equal(inputs[^1], _guard.Apply(inputs[^1], hasLegacySeed: false));
        Assert.Empty(_guard.Errors);
    }

    private static IEnumerable<MetricDescriptor> CreateRequests(int session) => Enumerable.Range(0, RouteCount)
        .Select(route => MetricDescriptor.Of("requests", "", MetricKind.Gauge, 0, ("route", $"{route}"), ("session", $"{session}")));

    /// <summary>Each value is the index of its column.</summary>
    private static CollectedValues Collect(MetricDescriptor[] columns) =>
        new(new MetricSchema(columns), [.. columns.Select((_, column) => (long)column)], []);

    private CollectedValues ApplyFor(int seconds, CollectedValues input, bool hasLegacySeed)
    {
        for (var second = 1; second < seconds; second++)
        {
            _guard.Apply(input, hasLegacySeed);
        }

        return _guard.Apply(input, hasLegacySeed);
    }
}
