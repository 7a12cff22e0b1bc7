using System.Collections.Immutable;
using ClusterMonitor.NodeAgent.Cli;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class SlowCounterTests : IDisposable
{
    private static readonly MetricDescriptor Requests = MetricDescriptor.Of("requests_total", "", MetricKind.Counter, 0);

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly FakeSlowCollector _source = new();
    private readonly CollectorSet _set;

    public SlowCounterTests() => _set = new CollectorSet([_source], _clock, _ => { });

    public void Dispose() => _set.Dispose();

    [Fact]
    public void Holds_the_rate_until_the_next_reading_and_keeps_the_total_exact()
    {
        Assert.All(ReportAndCollectRates(100, seconds: 5), rate => Assert.Equal(double.NaN, rate));
        Assert.All(ReportAndCollectRates(150, seconds: 60), rate => Assert.Equal(10, rate));
        Assert.All(ReportAndCollectRates(180, seconds: 5), rate => Assert.Equal(0.5, rate));
        Assert.All(ReportAndCollectRates(180, seconds: 5), rate => Assert.Equal(0, rate));
        Assert.Equal(180, _set.Collect().Values[0]);
    }

    [Fact]
    public void Counter_reset_yields_no_rate_and_the_rate_spans_a_failed_reading()
    {
        ReportAndCollectRates(100, seconds: 5);
        Assert.Equal([double.NaN], ReportAndCollectRates(20, seconds: 5).Distinct());
        Assert.Equal([double.NaN], ReportAndCollectRates(MetricValue.Missing, seconds: 5).Distinct());
        Assert.Equal([3], ReportAndCollectRates(50, seconds: 5).Distinct());
    }

    [Fact]
    public void Rate_is_positive_for_one_event_per_year()
    {
        ReportAndCollectRates(0, seconds: 1);
        _clock.Advance(TimeSpan.FromDays(365));
        Assert.True(ReportAndCollectRates(1, seconds: 1)[0] > 0);
    }

    [Fact]
    public void Schema_change_does_not_interrupt_the_rate()
    {
        ReportAndCollectRates(0, seconds: 5);
        ReportAndCollectRates(50, seconds: 5);
        _source.Descriptors = [MetricDescriptor.Of("queue", "", MetricKind.Gauge, 0), Requests];
        Assert.Equal([10], ReportAndCollectRates(100, seconds: 5).Distinct());
        Assert.Equal(3, _set.Schema.Count);
    }

    [Fact]
    public void Rate_of_a_pushed_counter_drops_to_zero_when_updates_stop()
    {
        _source.IsPushed = true;
        ReportAndCollectRates(0, seconds: 10);
        var rates = ReportAndCollectRates(100, seconds: 60);
        Assert.Equal([10], rates[..25].Distinct());
        Assert.Equal([0], rates[26..].Distinct());
    }

    [Fact]
    public void Counts_an_increase_when_the_reading_timestamp_is_unchanged()
    {
        ReportAndCollectRates(0, seconds: 5);
        _source.Total = 50;
        Assert.Equal(10, CollectNextRate());
    }

    [Fact]
    public void Sample_command_shows_the_held_rate_and_hides_the_rate_series()
    {
        ReportAndCollectRates(0, seconds: 5);
        ReportAndCollectRates(50, seconds: 2);
        var (before, now) = (_set.Collect(), _set.Collect());
        using var output = new StringWriter();
        var context = new ProgramContext(
            "NodeAgent", output, output, _clock, new Random(1), new Dictionary<string, string>(), TerminalStatus.None);
        SampleCommand.WriteTables(new CommandOutput(context), _clock.GetUtcNow(), before, now, 1);
        Assert.Contains("10.00 /s", output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(".rate", SampleCommand.FormatJson(_clock.GetUtcNow(), now), StringComparison.Ordinal);
    }

    private double[] ReportAndCollectRates(long total, int seconds)
    {
        (_source.Total, _source.ReadAtMs) = (total, _clock.GetUtcNow().ToUnixTimeMilliseconds());
        return [.. Enumerable.Range(0, seconds).Select(_ => CollectNextRate())];
    }

    private double CollectNextRate()
    {
        var (schema, values, _) = _set.Collect();
        _clock.Advance(TimeSpan.FromSeconds(1));
        var column = schema.Rates.Of(schema.IndexOf(Requests));
        return schema.Descriptors[column].ToDouble(values[column]);
    }

    private sealed class FakeSlowCollector : ICollector, ISlowCounterSource
    {
        public string Name => "slow";

        public ImmutableArray<MetricDescriptor> Descriptors { get; set; } = [Requests];

        public long Total { get; set; }

        public long ReadAtMs { get; set; }

        public bool IsPushed { get; set; }

        public void Read(in CollectorTick tick)
        {
        }

        public void Write(Span<long> values) => values.Fill(Total);

        public ReadingTime GetReadingTime(int column) => new(ReadAtMs, IsPushed);
    }
}
