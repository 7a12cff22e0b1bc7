using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ProgramCollectorTests
{
    private const long Megabyte = 1_000_000;

    private readonly FakeSource _source = new();
    private readonly WatchList _watched = new();
    private readonly ProgramCollector _collector;

    public ProgramCollectorTests() => _collector = new ProgramCollector(_source, _watched);

    private List<string> Followed => [.. _collector.Descriptors.Select(series => series.Attribute("program")!).Distinct()];

    [Fact]
    public void The_cpu_usage_is_unknown_at_first_and_then_the_mean_of_the_interval()
    {
        Run("db", 200, cores: 2);
        Advance(1);
        Assert.Equal((double.NaN, 200e6), GetValues("db"));

        Advance(5);
        Run("db", 300, cores: 1);
        Advance(5);
        Assert.Equal((1.5, 300e6), GetValues("db"));
    }

    [Fact]
    public void A_program_that_has_exited_has_a_gap_and_is_dropped_after_an_hour()
    {
        Run("db", 200);
        Advance(11);
        Assert.Equal((0, 200e6), GetValues("db"));

        _source.Running.Clear();
        Advance(10);
        Assert.Equal((double.NaN, double.NaN), GetValues("db"));

        Advance(3600);
        Assert.Empty(Followed);
    }

    [Fact]
    public void A_program_is_followed_after_it_leaves_the_top_but_a_brief_one_never_is()
    {
        RunServices();
        Advance(1);
        Run("backup", 1, cores: 1);
        Advance(40);
        Run("backup", 2);
        Run("gzip", 1, cores: 1);
        Advance(10);
        Run("gzip", 1);
        Advance(2 * 3600);

        Assert.Equal((0, 2e6), GetValues("backup"));
        Assert.DoesNotContain("gzip", Followed);
    }

    [Fact]
    public void A_small_program_is_followed_once_it_has_grown()
    {
        RunServices();
        for (var minute = 0; minute < 20; minute++)
        {
            Run("leak", 20 + minute);
            Advance(60);
        }

        Assert.Equal(39e6, GetValues("leak").Memory);
    }

    [Fact]
    public void Changing_names_stay_within_the_limits_and_do_not_displace_the_main_programs()
    {
        const int Seconds = 6 * 3600;
        var random = new Random(1);
        var names = new HashSet<string>();
        RunServices();
        for (var second = 0; second < Seconds; second += 10)
        {
            _source.Running.Remove($"job-{(second / 10) - 90}");
            Run($"job-{second / 10}", random.Next(1, 100), cores: random.NextDouble());
            Advance(10);
            names.UnionWith(Followed);
            Assert.InRange(Followed.Count, 5, ProgramSelector.MaxPrograms);
            Assert.Equal(5, Followed.Count(name => name.StartsWith("service", StringComparison.Ordinal)));
        }

        var maxNames = ProgramSelector.MaxPrograms + (Seconds / ProgramSelector.AdmissionPeriodSeconds);
        Assert.InRange(names.Count, maxNames / 2, maxNames);
    }

    [Fact]
    public void Named_programs_are_followed_even_if_wildcard_matches_exceed_their_limit()
    {
        RunServices();
        Run("cron", 1);
        for (var i = 0; i <= NamedProgramSelector.MaxWildcardMatches; i++)
        {
            Run($"worker-{i}", 2 + i);
        }

        _watched.Update([], [], "worker-*", "cron", "absent");
        Advance(1);
        Assert.Equal(1e6, GetValues("cron").Memory);
        Assert.Equal(5 + 1 + NamedProgramSelector.MaxWildcardMatches, Followed.Count);
        Assert.Equal("worker-0", Assert.Single(_collector.Errors).Subject);

        _watched.Update([], []);
        Advance(10);
        Assert.Equal(5, Followed.Count);
        Assert.Empty(_collector.Errors);
    }

    [Fact]
    public void A_failed_scan_is_an_error_and_leaves_the_cpu_usage_unknown()
    {
        Run("db", 200, cores: 1);
        Advance(15);

        Assert.Throws<IOException>(() => _collector.Read(new CollectorTick(15, TimeSpan.FromSeconds(1))));

        _source.LastReadTick += 60;
        Advance(1);
        Assert.Equal((double.NaN, 200e6), GetValues("db"));
    }

    [Fact]
    public void Programs_with_the_same_series_name_are_summed()
    {
        Run("a,b", 1);
        Run("a*b", 2);
        Run("kworker/0:1", 0, cores: 0.25);
        Run("kworker/u4:2", 0, cores: 0.25);
        Advance(41);

        Assert.Equal((0, 3e6), GetValues("a_b"));
        Assert.Equal((0.5, 0), GetValues("kworker"));
    }

    private void Run(string name, long megabytes, double cores = 0) =>
        _source.Running[name] = new ProcessSample(1, name, (int)(cores * 10_000), megabytes * Megabyte, 1);

    private void RunServices()
    {
        for (var i = 0; i < 10; i++)
        {
            Run($"service-{i}", 1000 + i);
        }
    }

    private void Advance(int seconds)
    {
        _source.Scan();
        for (var i = 0; i < seconds; i++)
        {
            _collector.Read(new CollectorTick(++_source.LastReadTick, TimeSpan.FromSeconds(1)));
        }
    }

    private (double Cpu, double Memory) GetValues(string program)
    {
        var values = new long[_collector.Descriptors.Length];
        _collector.Write(values);
        return (GetValue(ProgramMetrics.DescribeCpu(program)), GetValue(ProgramMetrics.DescribeMemory(program)));

        double GetValue(MetricDescriptor series) => series.ToDouble(values[_collector.Descriptors.IndexOf(series)]);
    }

    private sealed class FakeSource : IProgramSource
    {
        private ProcessSample[] _programs = [];

        public Dictionary<string, ProcessSample> Running { get; } = [];

        public long LastReadTick { get; set; } = -1;

        public ReadOnlySpan<ProcessSample> Programs => _programs;

        public void Scan() => _programs = [.. Running.Values];

        public long MeasureMemory(int index) => _programs[index].ResidentBytes;
    }
}
