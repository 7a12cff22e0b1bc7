using ClusterMonitor.NodeAgent.Collectors.Own;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsRig;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class CustomColumnsTests
{
    private readonly CustomMetricColumns _columns = new();

    [Fact]
    public void Labels_that_change_all_the_time_do_not_make_a_set_of_columns_each_minute()
    {
        var (sets, before, errors) = (0, _columns.Descriptors, new List<string>());
        for (var minute = 0; minute < 24 * 60; minute++)
        {
            errors = _columns.Take(minute * 60, [Parse($"jobs{{pid=\"{minute}\"}} 1\nsteady 2")]);
            sets += before == _columns.Descriptors ? 0 : 1;
            before = _columns.Descriptors;
        }

        Assert.InRange(sets, 100, (24 * 6) + 6);
        Assert.InRange(_columns.Descriptors.Length, 2, 62);
        Assert.Equal(["test (new series wait up to 10 minutes, as names or labels change too often)"], errors);
        Assert.Contains(_columns.Descriptors, d => d.Name == "steady");
    }

    [Fact]
    public void A_source_whose_labels_always_change_does_not_delay_a_new_source()
    {
        for (var run = 0; run < 20; run++)
        {
            _columns.Take(run * 5, [Parse(Series("noisy", 2500, run * 2500), "noisy")]);
        }

        Assert.Empty(_columns.Take(100, [Parse(Series("noisy", 2500, 100_000), "noisy"), Parse("backup_ok 1", "backup")]));
        Assert.Contains(_columns.Descriptors, d => d.Name == "backup_ok");
        Assert.Equal(SeriesBudget.Max.Series, _columns.Descriptors.Length);
    }

    [Fact]
    public void Sources_with_ever_new_names_are_limited_together()
    {
        var (sets, before) = (0, _columns.Descriptors);
        for (var tick = 0; tick < 3600; tick += 5)
        {
            _columns.Take(tick, [Parse($"job{tick} 1", $"job{tick}.prom")]);
            sets += before == _columns.Descriptors ? 0 : 1;
            before = _columns.Descriptors;
        }

        Assert.InRange(sets, 12, 24);
    }

    [Fact]
    public void A_value_keeps_its_decimals_and_a_column_that_is_gone_stays_for_an_hour()
    {
        Assert.Equal([1], Take(0, "a 1"));
        Assert.Equal([1.5, -0.000001], Take(60, "a 1.5\nb -1e-6"));
        Assert.Equal([2, double.NaN], Take(120, "a 2"));
        Assert.Equal([12345678901234, double.NaN], Take(180, "a 12345678901234.5"));
        Assert.Equal([1], Take(3800, "a 1"));
    }

    [Fact]
    public void The_scale_follows_the_value_in_both_directions()
    {
        double[] values = [2.3e-7, 1.4e-6, 1e19, 5, 0.25, 3e-11, -4e27, 1.7e9 + 0.5];
        foreach (var (index, value) in values.Index())
        {
            Assert.Equal(value, Take(index * 600, FormattableString.Invariant($"a {value}")).Single(), Math.Abs(value) * 1e-12);
        }
    }

    [Fact]
    public void A_value_out_of_range_is_reported()
    {
        Assert.StartsWith("test (a is out of range", Assert.Single(_columns.Take(0, [Parse("a 1e30\nb 1")])), StringComparison.Ordinal);
        Assert.Equal([double.NaN, 1], Values());
    }

    [Fact]
    public void A_new_type_or_unit_replaces_the_column()
    {
        Take(0, "orders 5");
        Assert.Equal([6], Take(5, "# TYPE orders counter\norders 6"));
        Assert.Equal([7], Take(10, "# TYPE orders counter\n# UNIT orders bytes\norders 7"));
        Assert.Equal((MetricKind.Counter, "By"), (_columns.Descriptors[0].Kind, _columns.Descriptors[0].Unit));
    }

    private double[] Take(long tick, string text)
    {
        Assert.Empty(_columns.Take(tick, [Parse(text)]));
        return Values();
    }

    private double[] Values()
    {
        var values = new long[_columns.Descriptors.Length];
        _columns.Write(values);
        return [.. _columns.Descriptors.Zip(values, (metric, stored) => metric.ToDouble(stored))];
    }
}
