using ClusterMonitor.Seed.Clustering.Replication;

namespace ClusterMonitor.Seed.Tests.Common.Health;

public sealed class MonitoringHealthTests
{
    private static readonly string[] Actors = [SeedPaths.Membership, SeedPaths.Alerts, SeedPaths.Checks, SeedPaths.Notifications];

    private readonly MonitoringHealth _health = new(() => TimeSpan.FromSeconds(60));
    private long _wallMs = 1_000_000;

    [Fact]
    public void A_slow_start_is_not_ready_but_never_fails()
    {
        _health.RecordStart(Actors);
        _health.RecordLoaded(SeedPaths.Checks);
        Run(seconds: 3600);

        Assert.Equal("monitoring is loading its state from the database (alerts, membership)", _health.GetProblem());
        Assert.False(_health.CanAnswerRequests);
        Assert.False(_health.IsDependable);
        Assert.True(_health.IsAlive);
    }

    [Fact]
    public void A_starting_seed_answers_when_all_state_is_loaded()
    {
        _health.RecordStart(Actors);
        _health.RecordLoaded(SeedPaths.Checks);
        _health.RecordLoaded(SeedPaths.Alerts);
        Run(seconds: 60);
        Assert.False(_health.CanAnswerAtStartup);

        _health.RecordLoaded(SeedPaths.Membership);
        Assert.True(_health.CanAnswerAtStartup);
    }

    [Fact]
    public void A_starting_seed_shows_its_nodes_if_the_alerts_do_not_load()
    {
        _health.RecordStart(Actors);
        Run(seconds: 60);
        _health.RecordLoaded(SeedPaths.Membership);
        Run(seconds: 2);
        Assert.False(_health.CanAnswerAtStartup);

        Run(seconds: 1);
        Assert.True(_health.CanAnswerAtStartup);
    }

    [Theory]
    [InlineData(SeedPaths.Notifications, 60)]
    [InlineData(MonitoringHealth.RuleEvaluation, 300)]
    public void A_stall_fails_readiness_then_the_watchdog_and_then_the_seed(string stalled, int timeoutSeconds)
    {
        Start();
        Run(seconds: 7, stalled);
        Assert.True(_health.IsDependable);

        Run(seconds: 1, stalled);
        Assert.Equal($"monitoring has stalled (no progress in {stalled})", _health.GetProblem());
        Assert.False(_health.IsDependable);
        Assert.True(_health.IsAlive);

        Run(timeoutSeconds - 9, stalled);
        Assert.False(_health.IsAlive);
        Assert.False(_health.Failed.IsCompleted);

        Run(seconds: 1, stalled);
        Assert.True(_health.Failed.IsCompleted);
    }

    [Fact]
    public void An_actor_that_blocks_the_restart_fails_the_seed()
    {
        Start();
        _health.RecordCrash(new InvalidOperationException());
        Run(seconds: 60, SeedPaths.Checks);

        Assert.True(_health.Failed.IsCompleted);
    }

    [Fact]
    public void Repeated_crashes_withhold_the_dead_mans_switch()
    {
        Start();
        _health.RecordCrash(new InvalidOperationException());
        Start();
        Assert.True(_health.IsDependable);

        _health.RecordCrash(new InvalidOperationException());
        Start();
        Run(seconds: 29);
        Assert.False(_health.IsDependable);

        Run(seconds: 1);
        Assert.True(_health.IsDependable);
    }

    [Fact]
    public void A_seed_that_has_handed_over_is_healthy()
    {
        Start();
        _health.RecordHandover();
        for (var i = 0; i < 600; i++)
        {
            _health.Tick(_wallMs);
        }

        Assert.Null(_health.GetProblem());
    }

    [Theory]
    [InlineData(590, false)]
    [InlineData(610, true)]
    public void A_seed_that_is_catching_up_has_ten_times_as_long_before_it_gives_up(int seconds, bool hasFailed)
    {
        Start();
        for (var i = 0; i < seconds; i++)
        {
            _health.Tick(_wallMs += 1000, isCatchingUp: true);
        }

        Assert.Equal(hasFailed, _health.Failed.IsCompleted);
    }

    [Fact]
    public void A_stalled_leader_stops_sending_and_ranks_below_its_standby_even_after_it_recovers()
    {
        const long StandbyStartMs = 2;
        var leadership = new SeedLeadership(_health, new ManualTimeProvider(DateTimeOffset.UnixEpoch));
        Start();
        leadership.RecordElection(hasWon: true, hasStandby: true, _health.Outage);
        Assert.True(leadership.IsLeader);

        Run(seconds: 8, SeedPaths.Alerts);
        Assert.False(leadership.IsLeader);
        Assert.True(SeedLeadership.GetRankMs(startedAtMs: 1, _health.Outage) > _wallMs);

        Run(seconds: 2);
        Assert.False(leadership.IsLeader);
        Assert.InRange(SeedLeadership.GetRankMs(startedAtMs: 1, _health.Outage), StandbyStartMs + 1, _wallMs);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_suspended_leader_stops_sending_only_if_it_had_a_standby(bool hasStandby)
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var leadership = new SeedLeadership(_health, clock);
        leadership.RecordElection(hasWon: true, hasStandby, leadership.Outage);

        clock.Advance(TimeSpan.FromSeconds(7));
        Assert.True(leadership.IsLeader);

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(!hasStandby, leadership.IsLeader);
    }

    private void Start()
    {
        _health.RecordStart(Actors);
        _health.RecordProgress(MonitoringHealth.RuleEvaluation);
        foreach (var actor in Actors)
        {
            _health.RecordLoaded(actor);
        }
    }

    private void Run(int seconds, string stalled = "")
    {
        for (var i = 0; i < seconds; i++)
        {
            _health.Tick(_wallMs += 1000);
            foreach (var activity in Actors.Append(MonitoringHealth.RuleEvaluation).Where(activity => activity != stalled))
            {
                _health.RecordProgress(activity);
            }
        }
    }
}
