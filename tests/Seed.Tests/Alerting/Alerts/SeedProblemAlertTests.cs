using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class SeedProblemAlertTests
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000), uptime: TimeSpan.FromHours(1));
    private readonly ClockMonitor _clock;
    private readonly SeedProblemRegistry _problems;
    private readonly AlertEngine _engine;
    private readonly SeedMonitor _monitor;

    public SeedProblemAlertTests()
    {
        _clock = new ClockMonitor(_time);
        _problems = TestProblems.Create(_clock);
        var nobody = ActorRefs.Nobody;
        var dependencies = new AlertDependencies(nobody, nobody, nobody, nobody, null, new AlertsTestKit.FakeRulesFile(""), () => 0, _clock)
        {
            WasJournalFailing = false,
            Changes = null,
            Unwritten = new FakeStateFile().OpenStore(),
            Problems = _problems,
            IsSeedHealthy = () => true,
            GetStoredProblems = () => [],
            Reports = nobody,
            Actions = nobody,
            Checks = nobody,
        };
        _engine = new AlertEngine(new AlertsState(), Now, TestFailureLog.Strict, new Random(1));
        _engine.Evaluator.SetRules(DefaultRules.RuleSet, Now);
        _monitor = new SeedMonitor(_engine, dependencies, Akka.Event.NoLogger.Instance);
    }

    private ClockReading Now => ClockReading.From(_clock);

    [Fact]
    public void The_default_rules_name_the_failing_node_and_the_cause()
    {
        _problems.Set(SeedProblemKind.Storage, "nodes", "web-1 and 2 other nodes: out of memory");
        _problems.Set(SeedProblemKind.History, "db-1", "db-1: corrupt", TimeSpan.FromMinutes(15));
        _problems.Set(SeedProblemKind.Notice, "advice", "upgrade seed b");

        Assert.Equal(
            [
                "the seed cannot store the samples of web-1 and 2 other nodes: out of memory",
                "the seed failed to read the history of db-1: corrupt",
            ],
            Run(seconds: 35).Select(alert => alert.Text).Order());

        _problems.Clear(SeedProblemKind.Storage);
        Assert.Empty(Run(seconds: 900));
    }

    [Fact]
    public void A_database_outage_raises_only_its_own_alert()
    {
        _problems.Set(SeedProblemKind.Storage, "nodes", "web-1: timeout");
        _problems.Set(SeedProblemKind.History, "web-1", "web-1: timeout");
        _problems.Set(SeedProblemKind.Persistence, "alert journal", "timeout");
        Run(seconds: 5);
        _monitor.Apply(new JournalStatusChanged("timeout"));
        Run(seconds: 300);
        _monitor.Apply(new JournalStatusChanged(null));
        Run(seconds: 10);
        _problems.Clear(SeedProblemKind.Persistence);
        _problems.Clear(SeedProblemKind.Storage);

        Assert.Empty(Run(seconds: 120));
        Assert.Equal("seed-database", Assert.Single(_engine.State.ResolvedAlerts).Rule);
    }

    [Fact]
    public void The_warning_states_a_database_error_once()
    {
        _problems.Set("alerts", new SeedProblem(SeedProblemKind.Persistence, "failed to persist alerts", "the disk is full"));
        _problems.Set("checks", new SeedProblem(SeedProblemKind.Persistence, "failed to persist checks", "the disk is full"));

        Assert.Equal("failed to persist alerts: the disk is full; failed to persist checks", _problems.GetWarning());
    }

    [Fact]
    public void Each_general_problem_has_a_warning_and_its_own_alert()
    {
        _problems.Set(SeedProblemKind.General, "heartbeat", "failed to send heartbeat");
        _problems.Set(SeedProblemKind.Persistence, "node retirement", "failed to retire nodes");

        Assert.Equal("failed to retire nodes; failed to send heartbeat", _problems.GetWarning());
        Assert.Equal(["seed-problem", "seed-problem"], Run(seconds: 65).Select(alert => alert.Rule));

        _problems.Set(SeedProblemKind.General, "heartbeat", "");
        Assert.Equal("seed problem: failed to retire nodes", Assert.Single(Run(seconds: 65)).Text);
    }

    [Fact]
    public void A_database_outage_does_not_resolve_an_open_alert()
    {
        _problems.Set(SeedProblemKind.Storage, "nodes", "web-1: out of memory");
        _problems.Set(SeedProblemKind.Persistence, "node retirement", "failed to retire nodes");
        Run(seconds: 65);
        _monitor.Apply(new JournalStatusChanged("timeout"));

        Assert.Equal(["seed-database", "seed-problem", "seed-storage"], Run(seconds: 300).Select(alert => alert.Rule).Order());
    }

    [Theory]
    [InlineData("write", "the seed cannot store the samples of web-1: out of memory (on seed b)")]
    [InlineData("read", "the seed failed to read the history of web-1: corrupt (on seed b)")]
    [InlineData("other", "seed problem: output bus: refused (on seed b)")]
    [InlineData("database", "the seed cannot store the samples of any node: the database is not writable (on seed b)")]
    public void The_leader_raises_an_alert_for_a_failure_on_a_standby_seed(string failure, string expected)
    {
        var standby = TestProblems.Create();
        switch (failure)
        {
            case "write":
                standby.Set(SeedProblemKind.Storage, "nodes", "web-1: out of memory");
                break;
            case "read":
                standby.Set(SeedProblemKind.History, "web-1", "web-1: corrupt");
                break;
            case "other":
                standby.Set(SeedProblemKind.General, "output bus", "output bus: refused");
                break;
            default:
                standby.Set(SeedProblemKind.Persistence, "alert journal", "disk full");
                break;
        }

        var heartbeat = new SeedHello { Name = "b" };
        PeerProblems.Write(heartbeat, standby, isDatabaseFailing: failure == "database");
        PeerProblems.Read(heartbeat, _problems);
        Assert.Equal(expected, Assert.Single(Run(seconds: 65)).Text);

        var reply = new SeedHello();
        PeerProblems.Write(reply, _problems, isDatabaseFailing: false);
        Assert.Equal(new SeedHello(), reply);

        PeerProblems.Read(new SeedHello { Name = "b" }, _problems);
        Assert.Empty(Run(seconds: 65));
    }

    [Fact]
    public void A_seed_that_stays_unreachable_raises_an_alert_that_survives_a_restart()
    {
        var peers = new UnreachablePeers(_problems, _clock);
        peers.Update(["b"]);
        Assert.Empty(Run(seconds: 240));

        peers.Update(["b"]);
        Assert.Contains("seed b is unreachable", Assert.Single(Run(seconds: 65)).Text, StringComparison.Ordinal);

        peers = new UnreachablePeers(_problems, _clock);
        peers.Update(["b"]);
        Assert.Single(Run(seconds: 230));

        peers.Update([]);
        Assert.Empty(Run(seconds: 65));
    }

    [Fact]
    public void A_stalled_standby_is_listed_before_other_problems()
    {
        _problems.Set(SeedProblemKind.General, "internal error", "an earlier error");

        Assert.Equal("monitoring is not running (on seed b); an earlier error", ReadHeartbeat(isStalled: true));
        Assert.Equal("an earlier error", ReadHeartbeat(isStalled: false));

        string ReadHeartbeat(bool isStalled)
        {
            var rankMs = SeedLeadership.GetRankMs(Now.WallMs, new MonitoringOutage(isStalled, LastEndMs: 0));
            PeerProblems.Read(new SeedHello { Name = "b", StartedMs = rankMs, TimeMs = Now.WallMs }, _problems);
            return _problems.GetWarning();
        }
    }

    [Theory]
    [InlineData(AvailabilityState.AvailabilityUp)]
    [InlineData(AvailabilityState.AvailabilityJoining)]
    public void A_connected_node_without_samples_raises_an_alert(AvailabilityState state)
    {
        var status = new NodeStatus { State = state, SinceMs = Now.WallMs };
        _engine.Apply(new NodeStatusChanged("n1", new NodeIdentity { Name = "web-1" }, status), Now);
        Run(seconds: 25);
        Assert.Empty(_problems.GetWarning());

        Assert.Contains("no samples are arriving from web-1,", Assert.Single(Run(seconds: 70)).Text, StringComparison.Ordinal);

        var schema = new MetricSchema([MetricDescriptor.Of("queue_length", "", MetricKind.Gauge, 0)]);
        _engine.Apply(NodeSampledFactory.Create("n1", schema, new Sample(Now.WallMs, [1], []), [], Now.WallMs), Now);
        Run(seconds: 1);
        Assert.Empty(_problems.GetWarning());
    }

    [Fact]
    public void A_node_without_samples_remains_a_problem_while_its_agent_reconnects()
    {
        Assert.NotEmpty(GetWarningAfter(AvailabilityUp, seconds: 35));
        Assert.NotEmpty(GetWarningAfter(AvailabilitySuspect, seconds: 1));
        Assert.NotEmpty(GetWarningAfter(AvailabilityUp, seconds: 1));
        Assert.Empty(GetWarningAfter(AvailabilityUnreachable, seconds: 1));
        Assert.Empty(GetWarningAfter(AvailabilityUp, seconds: 25));

        string GetWarningAfter(AvailabilityState state, int seconds)
        {
            var status = new NodeStatus { State = state, SinceMs = Now.WallMs };
            _engine.Apply(new NodeStatusChanged("n1", new NodeIdentity { Name = "web-1" }, status), Now);
            Run(seconds);
            return _problems.GetWarning();
        }
    }

    private IEnumerable<AlertInfo> Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _monitor.PollProblems(Now);
            _monitor.Sample(Now);
            _engine.Tick(Now);
        }

        return _engine.State.OpenAlerts.Values;
    }
}
