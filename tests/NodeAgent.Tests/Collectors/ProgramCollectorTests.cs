using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ProgramCollectorTests
{
    private const long Megabyte = 1_000_000;

    private readonly FakeSource _source = new();
    private readonly WatchList _watched = new();
    private readonly ProgramCollector _collector;
    private int _jobCount;

    public ProgramCollectorTests() => _collector = new ProgramCollector(_source, _watched);

    private List<string> Followed =>
        [.. _collector.Descriptors.Select(series => series.Attribute("program")).OfType<string>().Distinct()];

    private List<string> Users =>
        [.. _collector.Descriptors.Where(series => series.Name == UserMetrics.Cpu).Select(series => series.Attribute("user")!)];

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
        _source.Running.Remove(new ProgramId("gzip"));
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
        const int Seconds = 3 * 3600;
        var changes = 0;
        RunServices();
        foreach (var _ in Churn(Seconds, new Random(1)))
        {
            var before = _collector.Descriptors;
            Advance(10);
            changes += _collector.Descriptors == before ? 0 : 1;
            Assert.InRange(Followed.Count, 4, ProgramSelector.MaxPrograms);
            Assert.Superset(new HashSet<string> { "service-6", "service-7", "service-8", "service-9" }, Followed.ToHashSet());
        }

        Assert.InRange(changes, 10, ProgramSelector.MaxPrograms + (Seconds / ProgramCollector.DisplacementPeriodSeconds));
    }

    [Theory]
    [InlineData(20, 10, 0)]
    [InlineData(9000, 0, 0)]
    [InlineData(1, 0, 2)]
    [InlineData(1100, 0, 0)]
    public void A_growing_large_or_busy_program_has_a_series_within_two_minutes(long megabytes, long growthPerReading, double cores)
    {
        for (var seed = 0; seed < 8; seed++)
        {
            // Other programs have grown by far more in the last hour.
            var name = $"new-{seed}";
            RunServices();
            foreach (var step in Churn(600 + (10 * seed), new Random(seed)))
            {
                Run($"cache-{step % 3}", 100 + (5 * Math.Min(step, 40)));
                Advance(10);
            }

            foreach (var step in Churn(120, new Random(seed)))
            {
                Run(name, megabytes + (step * growthPerReading), cores);
                Advance(10);
            }

            Assert.Contains(name, Followed);
            _source.Running.Remove(new ProgramId(name));
        }
    }

    [Fact]
    public void A_program_with_an_open_alert_is_followed_even_if_it_is_small_or_has_exited()
    {
        RunServices();
        Run("small", 1, user: "ann");
        _watched.SetAlerting([new() { Program = "small", User = "ann" }, new() { Program = "exited" }, new() { User = "gone" }]);
        Advance(11);

        Assert.Equal((0, 1e6), GetValues("small", "ann"));
        Assert.Equal((double.NaN, double.NaN), GetValues("exited"));
        Assert.Equal((0, 0), GetUserValues("gone"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(UserMetrics.AllUsers)]
    public void An_open_alert_with_a_former_name_keeps_measuring_its_programs(string user)
    {
        const string Former = "invoice-service";
        Run("invoice-service-api", 100, cores: 1);
        Run("invoice-service-worker", 200, cores: 0.5, user: "ann");
        Run("other", 900, cores: 2);
        _source.Renamed.AddRange((Former, "invoice-service-api"), (Former, "invoice-service-api"), (Former, "invoice-service-worker"));
        _watched.SetAlerting([new() { Program = Former, User = user }]);
        Advance(11);
        Assert.Equal((1.5, 300e6), GetValues(Former));

        _source.Accuracy = MemoryAccuracy.Pending;
        Advance(10);
        Assert.Equal((1.5, double.NaN), GetValues(Former));

        _source.Running.Clear();
        Advance(20);
        Assert.Equal((double.NaN, double.NaN), GetValues(Former));

        _watched.SetAlerting([]);
        Advance(10);
        Assert.DoesNotContain(Former, Followed);
    }

    [Theory]
    [InlineData("", 3e6)]
    [InlineData(UserMetrics.AllUsers, double.NaN)]
    public void An_open_alert_without_a_user_counts_the_programs_of_people_once(string user, double expectedMemory)
    {
        Run("train.py", 1, user: "ann");
        Run("train.py", 2, user: "chen");
        _watched.SetAlerting([new() { Program = "train.py", User = user }]);
        Advance(11);

        Assert.Equal(expectedMemory, GetValues("train.py").Memory);
        Assert.Equal((1e6, 2e6), (GetValues("train.py", "ann").Memory, GetValues("train.py", "chen").Memory));
    }

    [Fact]
    public void The_memory_of_a_user_is_unknown_until_their_pool_has_been_measured()
    {
        Run("pool.py", 1800, user: "ann");
        Run("bash", 5, user: "chen");
        _source.Accuracy = MemoryAccuracy.Pending;
        Advance(11);
        Assert.Equal(((0, double.NaN), (0, 5e6)), (GetUserValues("ann"), GetUserValues("chen")));

        Run("pool.py", 200, user: "ann");
        _source.Accuracy = MemoryAccuracy.Measured;
        Advance(10);
        Assert.Equal((0, 200e6), GetUserValues("ann"));
    }

    [Fact]
    public void A_service_that_has_exited_is_not_replaced_by_the_program_of_a_person()
    {
        Run("sshd", 500);
        Run("sshd", 5, user: "ann");
        Advance(11);
        _watched.SetAlerting([new() { Program = "sshd" }]);
        _source.Running.Remove(new ProgramId("sshd"));
        Advance(30);

        Assert.Equal((double.NaN, double.NaN), GetValues("sshd"));
    }

    [Fact]
    public void A_former_name_in_a_rule_is_an_error_that_gives_the_new_name()
    {
        Run("node shop/index.js", 100);
        _source.Renamed.Add(("node-MainThread index.js", "node shop/index.js"));
        _watched.Update([], [], "node-MainThread index.js", "node*", "absent");
        _watched.SetAlerting([new() { Program = "node-MainThread index.js" }]);
        Advance(1);

        Assert.Equal(
            "program \"node-MainThread index.js\" (the name has changed; in the rule, use \"node shop/index.js\")",
            Assert.Single(_collector.Errors).Text);
        Assert.Equal(["node shop/index.js", "node-MainThread index.js"], Followed);

        _source.Renamed.Clear();
        _source.HiddenReason = "hidepid";
        Advance(20);
        Assert.Equal(["", "absent", "node-MainThread index.js"], _collector.Errors.Select(error => error.Subject).Order());

        _source.HiddenReason = null;
        _watched.Update([], [], "node shop/index.js");
        Advance(10);
        Assert.Empty(_collector.Errors);
    }

    [Fact]
    public void A_node_has_series_of_users_only_while_people_use_it()
    {
        Run("db", 200, cores: 1);
        Advance(11);
        Assert.Empty(Users);

        Run("train.py", 300, cores: 2, user: "ann");
        Run("train.py", 100, cores: 0.5, user: "chen");
        Run("bash", 5, user: "chen");
        Advance(10);
        Assert.Equal(["(others)", "(system)", "ann", "chen"], Users);
        Assert.Equal([(0, 0), (1, 200e6), (2, 300e6), (0.5, 105e6)], Users.Select(GetUserValues));

        Advance(5);
        _source.Running.Clear();
        Advance(5);
        Assert.Equal((1, 0), GetUserValues("ann"));
        Advance(3610);
        Assert.Empty(Users);
    }

    [Fact]
    public void People_beyond_the_limit_are_summed_until_they_displace_a_smaller_one()
    {
        const int People = UserSelector.MaxPeople + 10;
        foreach (var number in Enumerable.Range(0, People))
        {
            Run("bash", 10, cores: 0.01, user: $"user{number}");
        }

        Advance(61);
        Assert.Equal(UserSelector.MaxPeople + 2, Users.Count);
        Assert.Equal((0.1, 100e6), GetUserValues(UserMetrics.OtherPeople));

        Run("make", 10, cores: 4, user: "newcomer");
        Advance(10);
        Assert.Equal((4, 10e6), GetUserValues("newcomer"));
        Assert.Equal(UserSelector.MaxPeople + 2, Users.Count);
        Assert.Equal(4 + (People * 0.01), Users.Sum(user => GetUserValues(user).Cpu), 6);
    }

    [Fact]
    public void Memory_has_a_gap_until_it_is_measured_and_a_flag_if_it_cannot_be()
    {
        var flag = ProgramMetrics.DescribeMemoryEstimated("pool");
        Run("pool", 200);
        _source.Accuracy = MemoryAccuracy.Pending;
        Advance(1);
        Assert.Equal(double.NaN, GetValues("pool").Memory);
        Assert.DoesNotContain(flag, _collector.Descriptors);

        _source.Accuracy = MemoryAccuracy.Estimated;
        Advance(10);
        Assert.Equal((200e6, 1), (GetValues("pool").Memory, GetValue(flag)));

        _source.Accuracy = MemoryAccuracy.Measured;
        Advance(10);
        Assert.Equal(0, GetValue(flag));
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
        Assert.Equal(4 + 1 + NamedProgramSelector.MaxWildcardMatches, Followed.Count);
        Assert.Equal("worker-0", Assert.Single(_collector.Errors).Subject);

        _watched.Update([], []);
        Advance(10);
        Assert.Equal(4, Followed.Count);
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

    private void Run(string name, long megabytes, double cores = 0, string user = "") =>
        _source.Running[new ProgramId(name, user)] = new ProgramReading(new ProgramId(name, user), cores, megabytes * Megabyte);

    /// <summary>Starts a job before each reading, and keeps the last 90 running.</summary>
    private IEnumerable<int> Churn(int seconds, Random random)
    {
        for (var step = 0; step < seconds / 10; step++, _jobCount++)
        {
            _source.Running.Remove(new ProgramId($"job-{_jobCount - 90}"));
            Run($"job-{_jobCount}", random.Next(1, 100), cores: random.NextDouble());
            yield return step;
        }
    }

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

    private (double Cpu, double Memory) GetValues(string program, string user = "") =>
        (GetValue(ProgramMetrics.DescribeCpu(program, user)), GetValue(ProgramMetrics.DescribeMemory(program, user)));

    private (double Cpu, double Memory) GetUserValues(string user) =>
        (GetValue(UserMetrics.DescribeCpu(user)), GetValue(UserMetrics.DescribeMemory(user)));

    private double GetValue(MetricDescriptor series)
    {
        var values = new long[_collector.Descriptors.Length];
        _collector.Write(values);
        return series.ToDouble(values[_collector.Descriptors.IndexOf(series)]);
    }

    private sealed class FakeSource : IProgramSource
    {
        private ProgramReading[] _programs = [];

        public Dictionary<ProgramId, ProgramReading> Running { get; } = [];

        public List<(string Former, string Current)> Renamed { get; } = [];

        public MemoryAccuracy Accuracy { get; set; }

        public string? HiddenReason { get; set; }

        public long LastReadTick { get; set; } = -1;

        public ReadOnlySpan<ProgramReading> Programs => _programs;

        public IEnumerable<(string Former, string Current)> RenamedPrograms => Renamed;

        public void Scan() => _programs = [.. Running.Values];

        public ProgramMemory MeasureMemory(int index) => new(_programs[index].MemoryBytes!.Value, Accuracy);
    }
}
