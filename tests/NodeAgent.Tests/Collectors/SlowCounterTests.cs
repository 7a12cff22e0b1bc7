using System.Collections.Immutable;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class SlowCounterTests : IDisposable
{
    private static readonly MetricDescriptor s_requests = MetricDescriptor.Of("requests_total", "", MetricKind.Counter, 0);

    private readonly TestClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly SlowSource _source = new();
    private readonly CollectorSet _set;

    public SlowCounterTests() => _set = new CollectorSet([_source], _clock, _ => { });

    public void Dispose() => _set.Dispose();

    [Fact]
    public void The_rate_between_two_readings_is_held_until_the_next_and_the_total_is_exact()
    {
        Assert.All(Report(100, seconds: 5), rate => Assert.Equal(double.NaN, rate));
        Assert.All(Report(150, seconds: 60), rate => Assert.Equal(10, rate));
        Assert.All(Report(180, seconds: 5), rate => Assert.Equal(0.5, rate));
        Assert.All(Report(180, seconds: 5), rate => Assert.Equal(0, rate));
        Assert.Equal(180, _set.Collect().Values[0]);
    }

    [Fact]
    public void A_reset_has_no_rate_and_a_failed_reading_is_bridged()
    {
        Report(100, seconds: 5);
        Assert.Equal([double.NaN], Report(20, seconds: 5).Distinct());
        Assert.Equal([double.NaN], Report(MetricValue.Missing, seconds: 5).Distinct());
        Assert.Equal([3], Report(50, seconds: 5).Distinct());
    }

    [Fact]
    public void One_event_in_a_year_has_a_rate_above_zero()
    {
        Report(0, seconds: 1);
        _clock.Advance(TimeSpan.FromDays(365));
        Assert.True(Report(1, seconds: 1)[0] > 0);
    }

    [Fact]
    public void A_schema_change_does_not_interrupt_the_rate()
    {
        Report(0, seconds: 5);
        Report(50, seconds: 5);
        _source.Descriptors = [MetricDescriptor.Of("queue", "", MetricKind.Gauge, 0), s_requests];
        Assert.Equal([10], Report(100, seconds: 5).Distinct());
        Assert.Equal(3, _set.Schema.Count);
    }

    [Fact]
    public void The_rate_of_a_pushed_counter_drops_to_zero_when_updates_stop()
    {
        _source.IsPushed = true;
        Report(0, seconds: 10);
        var rates = Report(100, seconds: 60);
        Assert.Equal([10], rates[..25].Distinct());
        Assert.Equal([0], rates[26..].Distinct());
    }

    [Fact]
    public void An_increase_counts_even_if_the_time_of_the_reading_stands_still()
    {
        Report(0, seconds: 5);
        _source.Total = 50;
        Assert.Equal(10, NextRate());
    }

    [Fact]
    public void The_sample_command_shows_the_held_rate_and_hides_its_column()
    {
        Report(0, seconds: 5);
        Report(50, seconds: 2);
        var (before, now) = (_set.Collect(), _set.Collect());
        Assert.Contains("10.00 /s", SampleCommand.Table(_clock.GetUtcNow(), before, now, 1), StringComparison.Ordinal);
        Assert.DoesNotContain(".rate", SampleCommand.Json(_clock.GetUtcNow(), now), StringComparison.Ordinal);
    }

    private double[] Report(long total, int seconds)
    {
        (_source.Total, _source.ReadAtMs) = (total, _clock.GetUtcNow().ToUnixTimeMilliseconds());
        return [.. Enumerable.Range(0, seconds).Select(_ => NextRate())];
    }

    private double NextRate()
    {
        var (schema, values, _) = _set.Collect();
        _clock.Advance(TimeSpan.FromSeconds(1));
        var column = schema.Rates.Of(schema.IndexOf(s_requests));
        return schema.Descriptors[column].ToDouble(values[column]);
    }

    private sealed class SlowSource : ICollector, ISlowCounters
    {
        public string Name => "slow";

        public ImmutableArray<MetricDescriptor> Descriptors { get; set; } = [s_requests];

        public long Total { get; set; }

        public long ReadAtMs { get; set; }

        public bool IsPushed { get; set; }

        public void Read(in CollectorTick tick)
        {
        }

        public void Write(Span<long> values) => values.Fill(Total);

        public ReadingTime ReadAt(int column) => new(ReadAtMs, IsPushed);
    }
}
