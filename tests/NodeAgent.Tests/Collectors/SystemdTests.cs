using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class SystemdTests : IDisposable
{
    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;
    private const long BootTimeMs = 100 * HourMs;

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(BootTimeMs));
    private readonly FakeSystemd _systemd = new();
    private readonly WatchList _watched = new();
    private readonly JobRegistry _jobRegistry;
    private readonly SystemdWatcher _watch;
    private readonly UnitCollector _units;
    private readonly JobCollector _jobs;
    private long _tick;

    public SystemdTests()
    {
        _jobRegistry = new JobRegistry(null, _clock, Assert.Fail);
        _watch = new SystemdWatcher(_systemd, _jobRegistry, _clock);
        _units = new UnitCollector("systemd", _watch, _watched);
        _jobs = new JobCollector(_jobRegistry, _clock);
        _systemd.SetUnit("timers.target", "active");
        _clock.Advance(TimeSpan.FromHours(2));
    }

    private string JobState => Assert.Single(_jobRegistry.All).GetState(_clock.GetUtcNow().ToUnixTimeMilliseconds());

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
    public void Timer_has_series_only_when_its_job_fails()
    {
        AddBackupTimer();
        Assert.Equal(["systemd.units.failed=0"], CollectFor());
        Assert.Equal("good", JobState);

        FailBackupService("signal", 143);
        var series = CollectFor();
        Assert.Contains("systemd.units.failed=0", series);
        Assert.Contains("job.exit_code{job=backup}=143", series);
    }

    [Theory]
    [InlineData("exit-code", 0, "failed (1)")] // ExecStartPre= failed
    [InlineData("timeout", 0, "failed (1)")]
    [InlineData("success", 2, "good")] // SuccessExitStatus=2
    [InlineData("exec-condition", 0, "good")]
    public void Unit_result_determines_whether_a_run_failed(string result, int mainExitCode, string state)
    {
        AddBackupTimer();
        Service = Service with { Result = result, MainExitCode = mainExitCode };
        CollectFor();
        Assert.Equal(state, JobState);
    }

    [Theory]
    [InlineData(false, false, "failed (1)")]
    [InlineData(true, false, "good")]
    [InlineData(false, true, "running")]
    public void Trigger_without_a_run_is_a_failure_unless_skipped_or_queued(bool isSkipped, bool isQueued, string state)
    {
        AddBackupTimer();
        Service = new(default, default, "success", 0) { SkippedAtMonotonicMs = isSkipped ? 2 * HourMs : 0, HasJob = isQueued };
        CollectFor();
        Assert.Equal(state, JobState);
    }

    [Theory]
    [InlineData("active", "running", "running")]
    [InlineData("active", "elapsed", "good")]
    [InlineData("inactive", "dead", "stopped")]
    public void Timer_without_a_next_trigger_is_late_after_its_interval(string active, string subState, string state)
    {
        AddBackupTimer();
        _systemd.SetUnit("backup.timer", active, subState);
        Timer = Timer with { NextTrigger = default, StateChangedAtMonotonicMs = 110 * MinuteMs };
        Service = Service with { IsRunning = subState == "running" };
        CollectFor();
        Assert.Equal(state, JobState);

        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Contains(CollectFor(), c => c.StartsWith("job.overdue{job=backup}=") && !c.EndsWith("=0"));
        Assert.Equal("late", JobState);
    }

    [Fact]
    public void One_shot_timer_is_never_late()
    {
        AddBackupTimer();
        _systemd.SetUnit("backup.timer", "active", "elapsed");
        Timer = Timer with { NextTrigger = default, IntervalMs = null };
        _clock.Advance(TimeSpan.FromDays(30));
        CollectFor();
        Assert.Equal("good", JobState);
    }

    [Fact]
    public void Monotonic_timer_is_late_only_after_its_accuracy_window()
    {
        AddBackupTimer();
        Timer = Timer with { NextTrigger = new SystemdTime(0, HourMs), AccuracyMs = HourMs };
        CollectFor();
        Assert.Equal(("good", BootTimeMs + HourMs), (JobState, _jobRegistry.All.Single().Timer!.NextTriggerMs));
        CollectFor(300);
        Assert.Equal("late", JobState);
    }

    [Fact]
    public void Disabling_a_failing_timer_removes_its_job_and_series()
    {
        AddBackupTimer();
        FailBackupService("exit-code", 3);
        Assert.Contains("job.exit_code{job=backup}=3", CollectFor(20));

        _systemd.SetUnit("backup.timer", "inactive", "dead");
        Timer = Timer with { WantedBy = [] };
        Assert.Equal(["systemd.units.failed=0"], CollectFor(20));
        Assert.Empty(_jobRegistry.All);
    }

    [Fact]
    public void Failed_run_of_a_transient_timer_is_a_failed_unit()
    {
        AddBackupTimer();
        CollectFor(20);

        FailBackupService("exit-code", 3);
        _systemd.Unload("backup.timer");
        Assert.Contains("systemd.unit.failed{unit=backup.service}=1", CollectFor(20));
        Assert.Empty(_jobRegistry.All);
    }

    [Fact]
    public void Timer_skipped_by_a_condition_is_not_a_job()
    {
        AddBackupTimer();
        _systemd.SetUnit("backup.timer", "inactive", "dead");
        Timer = Timer with { IsSkipped = true };
        CollectFor();
        Assert.Empty(_jobRegistry.All);
    }

    [Fact]
    public void Podman_health_checks_are_neither_jobs_nor_failed_units()
    {
        var id = new string('a', 64);
        _systemd.SetUnit($"{id}-1f2e.timer", "active", "waiting");
        _systemd.SetUnit($"{id}-1f2e.service", "failed");
        Assert.Equal(["systemd.units.failed=0"], CollectFor());
        Assert.Empty(_jobRegistry.All);
    }

    [Fact]
    public void Exceeding_the_timer_limit_reports_an_error_and_leaves_room_for_reported_jobs()
    {
        for (var n = 0; n < 502; n++)
        {
            _systemd.SetUnit($"t{n}.timer", "active", "waiting");
            _systemd.Timers[$"t{n}.timer"] = new SystemdTimer($"t{n}.service", default, TimeAfterBoot(9 * HourMs));
        }

        CollectFor();
        Assert.Equal(["timers (limit of 500 exceeded by 2)"], _units.Errors.Select(e => e.Text));
        Assert.Null(_jobRegistry.Report("cron", false, 1, 1, ""));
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
    public void Calendar_interval_is_the_longest_gap_between_triggers(string expression, int? seconds) =>
        Assert.Equal(seconds * 1000L, CalendarIntervalEstimator.EstimateMaxIntervalMs(expression));

    [Fact]
    public void Reports_failed_units_and_units_referenced_by_rules()
    {
        _systemd.SetUnit("web.service", "active");
        _systemd.SetUnit("db.service", "failed");
        _watched.Update([], ["web.service", "gone.service"]);
        Assert.Equal(
            [
                "systemd.units.failed=1", "systemd.unit.failed{unit=db.service}=1", "systemd.unit.active{unit=web.service}=1",
                "systemd.unit.active{unit=gone.service}=0",
            ],
            CollectFor());

        _systemd.SetUnit("db.service", "active");
        _systemd.Unload("web.service");
        Assert.Equal(["0", "0", "0", "0"], CollectFor().Select(c => c.Split('=')[^1]));
    }

    [Theory]
    [InlineData("exit-code", 3, false, "exit code 3")]
    [InlineData("core-dump", 11, true, "killed by signal 11")]
    [InlineData("exit-code", 0, false, "a command other than its main process failed")]
    [InlineData("timeout", 15, true, "timed out")]
    [InlineData("start-limit-hit", 1, false, "started too often (exit code 1)")]
    public void Failed_service_has_a_reason_until_it_recovers(string result, int status, bool isSignal, string reason)
    {
        _systemd.SetUnit("app.service", "failed");
        _systemd.Exits["app.service"] = new ServiceExit(result, status, isSignal, 0);
        CollectFor();
        Assert.Contains(ReasonMetrics.ForUnit("app.service", ReasonMetrics.FailureFault, reason), _units.Descriptors);

        _systemd.SetUnit("app.service", "active");
        CollectFor();
        Assert.DoesNotContain(_units.Descriptors, series => series.Name == ReasonMetrics.UnitMetric);
    }

    [Fact]
    public void Exceeding_the_failed_unit_limit_reports_an_error()
    {
        for (var n = 0; n < 51; n++)
        {
            _systemd.SetUnit($"s{n}.service", "failed");
        }

        Assert.Contains("systemd.units.failed=51", CollectFor());
        Assert.Equal(["failed units (only the first 50 are reported by name)"], _units.Errors.Select(e => e.Text));
    }

    [Fact]
    public void Rule_can_reference_an_alias_or_a_timer_triggered_service()
    {
        AddBackupTimer();
        _systemd.SetUnit("backup.service", "active", "running");
        _systemd.SetUnit("ssh.service", "active", "running");
        _systemd.Aliases["sshd.service"] = "ssh.service";
        _watched.Update([], ["sshd.service", "backup.service"]);
        Assert.Equal(["systemd.unit.active{unit=sshd.service}=1", "systemd.unit.active{unit=backup.service}=1"], CollectFor()[1..]);
        Assert.Contains("ssh.service", _watched.MeasuredUnits.ToArray());
    }

    [Theory]
    [InlineData("auto-restart", 20, 0)]
    [InlineData("auto-restart-queued", 20, 0)]
    [InlineData("start", 20, 1)]
    [InlineData("start", 330, 0)]
    public void Activating_service_is_active_unless_it_awaits_a_restart_or_hangs(string subState, int seconds, int active)
    {
        _systemd.SetUnit("shop.service", "activating", subState);
        _watched.Update([], ["shop.service"]);
        Assert.Contains($"systemd.unit.active{{unit=shop.service}}={active}", CollectFor(seconds));
    }

    [Fact]
    public void Crash_count_resets_after_the_service_runs_for_ten_minutes()
    {
        _systemd.SetUnit("shop.service", "active", "running");
        for (var restarts = 41u; restarts <= 43; restarts++)
        {
            _systemd.Restart("shop.service", "exit-code", restarts);
        }

        Assert.Contains("systemd.unit.crashes{unit=shop.service}=3", CollectFor(12));

        _systemd.SetUnit("db.service", "activating", "auto-restart");
        _systemd.Restart("db.service", "signal", 1);
        _systemd.Restart("db.service", "signal", 2);
        Assert.Contains("systemd.unit.crashes{unit=db.service}=2", CollectFor(12));
        Assert.Contains("systemd.unit.crashes{unit=shop.service}=0", CollectFor(600));
    }

    [Fact]
    public void Clean_exits_and_manual_restarts_are_not_counted_as_crashes()
    {
        _systemd.SetUnit("worker.service", "active", "running");
        _systemd.SetUnit("java.service", "active", "running");
        for (var restarts = 1u; restarts <= 5; restarts++)
        {
            _systemd.Restart("worker.service", "success", restarts);
            _systemd.Signal("java.service", "exit-code", 0);
            _systemd.Signal("java.service", "success", 0);
        }

        Assert.Equal(["systemd.units.failed=0"], CollectFor());
    }

    [Fact]
    public void Reports_nothing_without_systemd_and_throws_when_systemd_fails()
    {
        _systemd.IsAvailable = false;
        Assert.Empty(CollectFor());

        _systemd.IsAvailable = true;
        _systemd.Fault = new IOException("broken pipe");
        Assert.Equal("failed to query systemd: broken pipe", Assert.Throws<IOException>(() => CollectFor()).Message);

        // CollectorSet disposes a failed collector and retries it later.
        _units.Dispose();
        _systemd.Fault = null;
        Assert.Equal(["systemd.units.failed=0"], CollectFor());
    }

    private static SystemdTime TimeAfterBoot(long sinceBootMs) => new(BootTimeMs + sinceBootMs, sinceBootMs);

    /// <summary>Adds an hourly timer whose service succeeded about 20 minutes ago.</summary>
    private void AddBackupTimer()
    {
        _systemd.SetUnit("backup.timer", "active", "waiting");
        _systemd.SetUnit("backup.service", "inactive", "dead");
        Timer = new("backup.service", TimeAfterBoot(100 * MinuteMs), new(BootTimeMs + (160 * MinuteMs), 0))
        {
            IntervalMs = HourMs,
            WantedBy = ["timers.target"],
        };
        Service = new(TimeAfterBoot(100 * MinuteMs), TimeAfterBoot(101 * MinuteMs), "success", 0);
    }

    private void FailBackupService(string result, int exitCode)
    {
        _systemd.SetUnit("backup.service", "failed", "failed");
        Service = Service with { Result = result, MainExitCode = exitCode };
    }

    /// <summary>Collects once per simulated second and returns the final samples as "series=value" strings.</summary>
    private string[] CollectFor(int seconds = 61)
    {
        ICollector[] collectors = [_units, _jobs];
        for (var second = 0; second < seconds; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            var tick = new CollectorTick(_tick++, TimeSpan.FromSeconds(1));
            foreach (var collector in collectors)
            {
                collector.Read(tick);
                Assert.True(_watch.PendingRefresh.Wait(TimeSpan.FromSeconds(10)));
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
