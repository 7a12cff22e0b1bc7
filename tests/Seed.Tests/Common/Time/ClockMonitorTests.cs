using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Common.Time;

public sealed class ClockMonitorTests : DataFolderTestBase
{
    private const long HourMs = TimeSpan.MillisecondsPerHour;

    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly long StartMs = Start.ToUnixTimeMilliseconds();
    private static readonly TimeSpan Jump = TimeSpan.FromDays(500);

    private readonly ManualTimeProvider _system = new(Start);
    private ClockMonitor _clock;
    private Func<DateTimeOffset?>? _getNtpTime;

    public ClockMonitorTests()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        _clock = ClockFile.Load(Folder, _system);
    }

    [Fact]
    public void Retention_resumes_after_a_day_of_run_time_across_restarts()
    {
        _getNtpTime = () => _system.GetUtcNow();
        Restart(Jump);
        Assert.Equal((Start + Jump, Start), (_clock.GetUtcNow(), _clock.GetRetentionTime()));
        _system.Advance(TimeSpan.FromHours(20));
        Restart(TimeSpan.Zero);
        Assert.Matches("offline for 500 days.*4 more hours", _clock.GetWarning());
        Assert.Equal(Start.AddHours(20), _clock.GetRetentionTime());

        _system.Advance(TimeSpan.FromHours(4));

        Assert.Equal((_system.GetUtcNow(), ""), (_clock.GetRetentionTime(), _clock.GetWarning()));
    }

    [Theory]
    [InlineData("seed", "", "until NTP or another host confirms")]
    [InlineData("seed a", "b", "report a different time")]
    [InlineData("a b", "c", "^$")]
    public void A_forward_jump_is_accepted_only_if_most_other_hosts_agree(string agreeing, string disagreeing, string warning)
    {
        Restart(Jump);
        _system.Advance(TimeSpan.FromDays(3));
        foreach (var host in agreeing.Split(' '))
        {
            _clock.RecordAgentTime(host, _system.GetUtcNow().ToUnixTimeMilliseconds());
        }

        if (disagreeing.Length > 0)
        {
            _clock.RecordAgentTime(disagreeing, Start.AddDays(3).ToUnixTimeMilliseconds());
        }

        Assert.Matches(warning, _clock.GetWarning());
        Assert.Equal(warning == "^$" ? _system.GetUtcNow() : Start.AddDays(3), _clock.GetRetentionTime());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_tier_catches_up_after_its_retention_period_unless_the_jump_is_contradicted(bool isContradicted)
    {
        _getNtpTime = () => isContradicted ? _system.GetUtcNow() - Jump : null;
        var configured = new ArchiveRetention(TimeSpan.FromDays(1), TimeSpan.FromDays(30), TimeSpan.FromDays(730));
        Restart(Jump);
        _system.Advance(TimeSpan.FromDays(2));
        var trustedMs = _clock.GetRetentionTimeMs();

        var retention = configured.RelativeTo(trustedMs, _clock);

        var rawTimeMs = isContradicted ? trustedMs : _system.GetUtcNow().ToUnixTimeMilliseconds();
        Assert.Equal(StartMs + (48 * HourMs), trustedMs);
        Assert.Equal(configured.GetRawCutoffMs(rawTimeMs), retention.GetRawCutoffMs(trustedMs));
        Assert.Equal((configured.Minutes, configured.Hours), (retention.Minutes, retention.Hours));
    }

    [Theory]
    [InlineData(1, null, true)]
    [InlineData(1, false, false)]
    [InlineData(100, null, false)]
    [InlineData(100, true, true)]
    public void A_backward_jump_is_accepted_if_it_is_confirmed_or_outlasts_the_initial_time(int ageHours, bool? ntpAgrees, bool isAccepted)
    {
        _getNtpTime = () => ntpAgrees is { } agrees ? _system.GetUtcNow() + (agrees ? TimeSpan.Zero : Jump) : null;
        _system.Advance(TimeSpan.FromHours(ageHours));
        Restart(-Jump);
        Assert.Equal(Start.AddHours(ageHours), _clock.GetUtcNow());

        _system.Advance(ClockMonitor.JumpTimeout);

        Assert.Equal(isAccepted, _clock.GetUtcNow() == _system.GetUtcNow());
    }

    [Fact]
    public void A_second_jump_has_its_own_timeout()
    {
        _getNtpTime = () => _system.GetUtcNow();
        Restart(TimeSpan.FromHours(1));
        Assert.Empty(_clock.GetWarning());
        _system.Advance(ClockMonitor.JumpTimeout);
        _system.AdjustWallClock(Jump);

        Assert.Equal(Start.AddHours(25), _clock.GetRetentionTime());
    }

    [Fact]
    public void A_large_backward_jump_is_ignored_across_restarts()
    {
        _system.Advance(TimeSpan.FromDays(4));
        Restart(-Jump);
        _system.Advance(TimeSpan.FromDays(3) - TimeSpan.FromMinutes(1));
        Restart(TimeSpan.FromMinutes(1));
        Assert.Equal((Start.AddDays(7), _system.GetUtcNow()), (_clock.GetUtcNow(), _clock.GetRetentionTime()));

        _system.AdjustWallClock(Jump);

        Assert.Equal((Start.AddDays(7), ""), (_clock.GetRetentionTime(), _clock.GetWarning()));
    }

    [Fact]
    public void A_small_backward_jump_is_accepted_when_the_clock_has_caught_up()
    {
        _system.Advance(TimeSpan.FromDays(1));
        Assert.Equal(Start.AddDays(1), _clock.GetUtcNow());
        _system.AdjustWallClock(TimeSpan.FromHours(-1));
        Assert.Equal(Start.AddDays(1), _clock.GetUtcNow());
        _system.Advance(TimeSpan.FromHours(1));
        Assert.Equal((Start.AddDays(1), ""), (_clock.GetUtcNow(), _clock.GetWarning()));
    }

    [Fact]
    public void The_correction_of_an_accepted_jump_applies_immediately()
    {
        _getNtpTime = () => _system.GetUtcNow();
        Restart(Jump);
        _system.Advance(ClockMonitor.JumpTimeout);
        Restart(-Jump);
        Assert.Equal((_system.GetUtcNow(), ""), (_clock.GetUtcNow(), _clock.GetWarning()));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{\"trusted_ms\":")]
    public void The_journal_substitutes_for_a_missing_or_corrupt_file(string? content)
    {
        File.WriteAllText(Folder.SeedDatabaseFile, "");
        File.SetLastWriteTimeUtc(Folder.SeedDatabaseFile, (Start - Jump).UtcDateTime);
        if (content is not null)
        {
            File.WriteAllText(Path.Combine(Folder.SeedDirectory, "clock.json"), content);
        }

        Assert.Equal(Start - Jump, ClockFile.Load(Folder, _system).GetRetentionTime());
    }

    [Fact]
    public void A_mute_applies_again_after_a_wrong_clock_at_startup()
    {
        Restart(Jump);
        var state = new AlertsState();
        var lifecycle = new AlertLifecycle(state, new AlertEventLog(state));
        var silence = new MuteInfo { Id = "s1", FromMs = StartMs, UntilMs = StartMs + HourMs, Set = new Attribution() };
        state.Apply(new MuteChanged { Mute = silence }, ClockReading.From(_clock));
        lifecycle.Tick(ClockReading.From(_clock));
        Assert.True(state.Mutes["s1"].IsExpired(ClockReading.From(_clock)));

        _system.AdjustWallClock(-Jump);

        Assert.True(lifecycle.Tick(ClockReading.From(_clock)));
        Assert.False(state.Mutes["s1"].IsExpired(ClockReading.From(_clock)));
    }

    [Fact]
    public void A_correction_after_a_restart_restores_the_times_of_alerts_and_manual_maintenance()
    {
        Restart(Jump);
        _system.Advance(TimeSpan.FromHours(1));
        var wrong = ClockReading.From(_clock);
        var alerts = new AlertsState();
        alerts.Apply(new AlertFired { Alert = new AlertInfo { Id = "a1", FiredMs = wrong.WallMs } }, wrong);
        var history = new AvailabilityHistory();
        history.MaintenanceWindows.Add(new MaintenanceSet { FromMs = wrong.WallMs, ToMs = wrong.WallMs + HourMs, User = "ann" });
        history.MaintenanceWindows.Add(new MaintenanceSet(history.MaintenanceWindows[0]) { User = "maintenance.weekly" });

        Restart(TimeSpan.FromMinutes(30) - Jump);
        var now = ClockReading.From(_clock);
        var correction = _clock.CreateCorrection(alerts.LatestTimeMs, now.WallMs, isRecovered: true);
        alerts.Apply(new AlertChanged { Correction = correction }, now);
        history.Correct(correction);

        Assert.Equal(StartMs + HourMs, alerts.OpenAlerts["a1"].FiredMs);
        Assert.Equal(StartMs + (2 * HourMs), Assert.Single(history.MaintenanceWindows).ToMs);
    }

    private void Restart(TimeSpan jump)
    {
        ClockFile.Save(Folder, _clock);
        _system.AdjustWallClock(jump);
        _clock = ClockFile.Load(Folder, _system, new ReferenceClocks(_system, "seed", _getNtpTime));
    }
}
