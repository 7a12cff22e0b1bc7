using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class SystemdTests : IDisposable
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const long Boot = 100 * Hour;

    private readonly TestClock _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Boot));
    private readonly FakeSystemd _systemd = new();
    private readonly WatchedCommands _watched = new();
    private readonly JobRegistry _book;
    private readonly SystemdWatch _watch;
    private readonly UnitCollector _units;
    private readonly JobCollector _jobs;
    private long _tick;

    public SystemdTests()
    {
        _book = new JobRegistry(null, _clock, Assert.Fail);
        _watch = new SystemdWatch(_systemd, _book, _clock);
        _units = new UnitCollector("systemd", _watch, _watched);
        _jobs = new JobCollector(_book, _clock);
        _systemd.Set("timers.target", "active");
        _clock.Advance(TimeSpan.FromHours(2));
    }

    private string State => Assert.Single(_book.All).State(_clock.GetUtcNow().ToUnixTimeMilliseconds());

    private SystemdTimer Timer
    {
        get => _systemd.Timers["backup.timer"];
        set => _systemd.Timers["backup.timer"] = value;
    }

    private TriggeredUnit Service
    {
        get => _systemd.Services["backup.service"];
        set => _systemd.Services["backup.service"] = value;
    }

    public void Dispose() => _units.Dispose();

    [Fact]
    public void Timers_have_columns_only_when_they_fail()
    {
        AddBackup();
        Assert.Equal(["systemd.units.failed=0"], Run());
        Assert.Equal("good", State);

        Fail("signal", 143);
        var columns = Run();
        Assert.Contains("systemd.units.failed=0", columns);
        Assert.Contains("job.exit_code{job=backup}=143", columns);
    }

    [Theory]
    [InlineData("exit-code", 0, "failed (1)")] // ExecStartPre=
    [InlineData("timeout", 0, "failed (1)")]
    [InlineData("success", 2, "good")] // SuccessExitStatus=2
    [InlineData("exec-condition", 0, "good")]
    public void The_result_decides_whether_a_run_failed(string result, int mainExitCode, string state)
    {
        AddBackup();
        Service = Service with { Result = result, MainExitCode = mainExitCode };
        Run();
        Assert.Equal(state, State);
    }

    [Theory]
    [InlineData(false, false, "failed (1)")]
    [InlineData(true, false, "good")]
    [InlineData(false, true, "running")]
    public void A_trigger_that_starts_nothing_fails_unless_it_is_skipped_or_queued(bool isSkipped, bool isQueued, string state)
    {
        AddBackup();
        Service = new(default, default, "success", 0) { SkippedMonotonicMs = isSkipped ? 2 * Hour : 0, HasJob = isQueued };
        Run();
        Assert.Equal(state, State);
    }

    [Theory]
    [InlineData("active", "running", "running")]
    [InlineData("active", "elapsed", "good")]
    [InlineData("inactive", "dead", "stopped")]
    public void A_timer_without_a_next_trigger_is_late_after_its_interval(string active, string subState, string state)
    {
        AddBackup();
        _systemd.Set("backup.timer", active, subState);
        Timer = Timer with { Next = default, ChangedMonotonicMs = 110 * Minute };
        Service = Service with { IsRunning = subState == "running" };
        Run();
        Assert.Equal(state, State);

        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Contains(Run(), c => c.StartsWith("job.overdue{job=backup}=") && !c.EndsWith("=0"));
        Assert.Equal("late", State);
    }

    [Fact]
    public void A_timer_that_does_not_repeat_is_never_late()
    {
        AddBackup();
        _systemd.Set("backup.timer", "active", "elapsed");
        Timer = Timer with { Next = default, IntervalMs = null };
        _clock.Advance(TimeSpan.FromDays(30));
        Run();
        Assert.Equal("good", State);
    }

    [Fact]
    public void A_monotonic_timer_is_late_only_after_its_accuracy()
    {
        AddBackup();
        Timer = Timer with { Next = new SystemdTime(0, Hour), AccuracyMs = Hour };
        Run();
        Assert.Equal(("good", Boot + Hour), (State, _book.All.Single().Timer!.NextMs));
        Run(300);
        Assert.Equal("late", State);
    }

    [Fact]
    public void Disabling_a_failing_timer_ends_its_alerts()
    {
        AddBackup();
        Fail("exit-code", 3);
        Assert.Contains("job.exit_code{job=backup}=3", Run(20));

        _systemd.Set("backup.timer", "inactive", "dead");
        Timer = Timer with { WantedBy = [] };
        Assert.Equal(["systemd.units.failed=0"], Run(20));
        Assert.Empty(_book.All);
    }

    [Fact]
    public void A_timer_that_a_condition_skips_is_no_job()
    {
        AddBackup();
        _systemd.Set("backup.timer", "inactive", "dead");
        Timer = Timer with { IsSkipped = true };
        Run();
        Assert.Empty(_book.All);
    }

    [Fact]
    public void Podman_health_checks_are_neither_jobs_nor_failed_units()
    {
        var id = new string('a', 64);
        _systemd.Set($"{id}-1f2e.timer", "active", "waiting");
        _systemd.Set($"{id}-1f2e.service", "failed");
        Assert.Equal(["systemd.units.failed=0"], Run());
        Assert.Empty(_book.All);
    }

    [Fact]
    public void Timers_over_the_limit_are_a_fault_and_leave_room_for_reported_jobs()
    {
        for (var n = 0; n < 502; n++)
        {
            _systemd.Set($"t{n}.timer", "active", "waiting");
            _systemd.Timers[$"t{n}.timer"] = new SystemdTimer($"t{n}.service", default, At(9 * Hour));
        }

        Run();
        Assert.Equal(["timers (2 are over the limit of 500)"], _units.Faults);
        Assert.Null(_book.Report("cron", false, 1, 1, ""));
    }

    [Theory]
    [InlineData("*-*-* *:*:00/10", 10)]
    [InlineData("*-*-* *:00/25:00", 25 * 60)]
    [InlineData("*-*-* *:00:00", 3600)]
    [InlineData("*-*-* 06,18:00:00 UTC", 12 * 3600)]
    [InlineData("*-*-* 09..17:00/05:00", 16 * 3600)]
    [InlineData("*-*-* 00:00:00 America/Port-au-Prince", 86_400)]
    [InlineData("Mon..Fri *-*-* 03:00:00", 3 * 86_400)]
    [InlineData("Sun *-*-01..07 01:00:00", 35 * 86_400)]
    [InlineData("*-*-01,15 00:00:00", 17 * 86_400)]
    [InlineData("*-*~01 00:00:00", 31 * 86_400)]
    [InlineData("*-01,07-01 00:00:00", 186 * 86_400)]
    [InlineData("2030-01-01 00:00:00", null)]
    public void The_interval_of_a_calendar_expression_is_its_longest_gap(string expression, int? seconds) =>
        Assert.Equal(seconds * 1000L, CalendarInterval.MaxMs(expression));

    [Fact]
    public void A_failed_unit_is_named_and_one_that_a_rule_names_is_watched()
    {
        _systemd.Set("web.service", "active");
        _systemd.Set("db.service", "failed");
        _watched.Use([], ["web.service", "gone.service"]);
        Assert.Equal(
            [
                "systemd.units.failed=1", "systemd.unit.failed{unit=db.service}=1", "systemd.unit.active{unit=web.service}=1",
                "systemd.unit.active{unit=gone.service}=0",
            ],
            Run());

        _systemd.Set("db.service", "active");
        _systemd.Unload("web.service");
        Assert.Equal(["0", "0", "0", "0"], Run().Select(c => c.Split('=')[^1]));
    }

    [Fact]
    public void Failed_units_over_the_limit_are_a_fault()
    {
        for (var n = 0; n < 51; n++)
        {
            _systemd.Set($"s{n}.service", "failed");
        }

        Assert.Contains("systemd.units.failed=51", Run());
        Assert.Equal(["failed units (only the first 50 are reported by name)"], _units.Faults);
    }

    [Fact]
    public void A_rule_may_name_an_alias_or_a_service_that_a_timer_starts()
    {
        AddBackup();
        _systemd.Set("backup.service", "active", "running");
        _systemd.Set("ssh.service", "active", "running");
        _systemd.Aliases["sshd.service"] = "ssh.service";
        _watched.Use([], ["sshd.service", "backup.service"]);
        Assert.Equal(["systemd.unit.active{unit=sshd.service}=1", "systemd.unit.active{unit=backup.service}=1"], Run()[1..]);
        Assert.Contains("ssh.service", _watched.MeasuredUnits.ToArray());
    }

    [Theory]
    [InlineData("auto-restart", 20, 0)]
    [InlineData("auto-restart-queued", 20, 0)]
    [InlineData("start", 20, 1)]
    [InlineData("start", 330, 0)]
    public void An_activating_service_runs_unless_it_waits_for_a_restart_or_hangs(string subState, int seconds, int active)
    {
        _systemd.Set("shop.service", "activating", subState);
        _watched.Use([], ["shop.service"]);
        Assert.Contains($"systemd.unit.active{{unit=shop.service}}={active}", Run(seconds));
    }

    [Fact]
    public void Crashes_are_counted_until_the_service_has_run_for_ten_minutes()
    {
        _systemd.Set("shop.service", "active", "running");
        for (var restarts = 41u; restarts <= 43; restarts++)
        {
            _systemd.Restart("shop.service", "exit-code", restarts);
        }

        Assert.Contains("systemd.unit.crashes{unit=shop.service}=3", Run(12));

        _systemd.Set("db.service", "activating", "auto-restart");
        _systemd.Restart("db.service", "signal", 1);
        _systemd.Restart("db.service", "signal", 2);
        Assert.Contains("systemd.unit.crashes{unit=db.service}=2", Run(12));
        Assert.Contains("systemd.unit.crashes{unit=shop.service}=0", Run(600));
    }

    [Fact]
    public void Clean_exits_and_manual_restarts_are_no_crashes()
    {
        _systemd.Set("worker.service", "active", "running");
        _systemd.Set("java.service", "active", "running");
        for (var restarts = 1u; restarts <= 5; restarts++)
        {
            _systemd.Restart("worker.service", "success", restarts);
            _systemd.Signal("java.service", "exit-code", 0);
            _systemd.Signal("java.service", "success", 0);
        }

        Assert.Equal(["systemd.units.failed=0"], Run());
    }

    [Fact]
    public void A_machine_without_systemd_has_no_columns_and_one_whose_systemd_fails_says_so()
    {
        _systemd.IsThere = false;
        Assert.Empty(Run());

        _systemd.IsThere = true;
        _systemd.Fault = new IOException("broken pipe");
        Assert.Equal("systemd does not answer: broken pipe", Assert.Throws<IOException>(() => Run()).Message);

        // CollectorSet disposes a failed collector and retries it later.
        _units.Dispose();
        _systemd.Fault = null;
        Assert.Equal(["systemd.units.failed=0"], Run());
    }

    private static SystemdTime At(long sinceBootMs) => new(Boot + sinceBootMs, sinceBootMs);

    /// <summary>An hourly timer whose service succeeded 20 minutes ago.</summary>
    private void AddBackup()
    {
        _systemd.Set("backup.timer", "active", "waiting");
        _systemd.Set("backup.service", "inactive", "dead");
        Timer = new("backup.service", At(100 * Minute), new(Boot + (160 * Minute), 0)) { IntervalMs = Hour, WantedBy = ["timers.target"] };
        Service = new(At(100 * Minute), At(101 * Minute), "success", 0);
    }

    private void Fail(string result, int exitCode)
    {
        _systemd.Set("backup.service", "failed", "failed");
        Service = Service with { Result = result, MainExitCode = exitCode };
    }

    /// <summary>Samples for some time and returns the columns with their values.</summary>
    private string[] Run(int seconds = 61)
    {
        ICollector[] collectors = [_units, _jobs];
        for (var second = 0; second < seconds; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            var tick = new CollectorTick(_tick++, TimeSpan.FromSeconds(1));
            foreach (var collector in collectors)
            {
                collector.Read(tick);
                Assert.True(_watch.Looking.Wait(TimeSpan.FromSeconds(10)));
            }
        }

        return [.. collectors.SelectMany(collector =>
        {
            var values = new long[collector.Descriptors.Length];
            collector.Write(values);
            return collector.Descriptors.Select((d, i) => $"{d}={values[i]}");
        })];
    }
}
