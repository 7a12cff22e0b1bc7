using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class StorageAlertTests
{
    private readonly JournalHealth _health = new();
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000), uptime: TimeSpan.FromHours(1));
    private readonly AlertEngine _engine;
    private readonly SeedMonitor _monitor;

    public StorageAlertTests()
    {
        var nobody = ActorRefs.Nobody;
        var dependencies = new AlertDependencies(nobody, nobody, nobody, nobody, null, new AlertsTestKit.FakeRulesFile(""), () => 0, _clock)
        {
            Peers = null,
            Journal = _health,
            Changes = null,
            GetConfigProblems = () => [],
            Reports = nobody,
            Actions = nobody,
            Checks = nobody,
        };
        _engine = new AlertEngine(new AlertsState(), "", Now, TestFailureLog.Strict);
        _engine.Evaluator.SetRules(DefaultRules.RuleSet, Now);
        _monitor = new SeedMonitor(_engine, dependencies, Akka.Event.NoLogger.Instance);
    }

    private ClockReading Now => ClockReading.From(_clock);

    [Fact]
    public void The_default_rules_name_the_failing_node_and_the_cause()
    {
        _health.Nodes.WriteFailures = NodeFailureSummary.Create(3, "web-1", "out of memory");
        _health.Nodes.AddReadFailure("db-1", "corrupt", Now);

        Assert.Equal(
            [
                "the seed cannot store the samples of web-1 and 2 other nodes: out of memory",
                "the seed failed to read the history of db-1: corrupt",
            ],
            Run(seconds: 35).Select(alert => alert.Text).Order());

        _health.Nodes.WriteFailures = NodeFailureSummary.None;
        Assert.Empty(Run(seconds: 900));
    }

    [Fact]
    public void A_database_outage_raises_only_its_own_alert()
    {
        _health.Nodes.WriteFailures = NodeFailureSummary.Create(1, "web-1", "timeout");
        _health.Nodes.AddReadFailure("web-1", "timeout", Now);
        Run(seconds: 5);
        _health.Report("timeout");
        Run(seconds: 300);
        _health.Report(null);
        Run(seconds: 10);
        _health.Nodes.WriteFailures = NodeFailureSummary.None;

        Assert.Empty(Run(seconds: 120));
        Assert.Equal("seed-database", Assert.Single(_engine.State.ResolvedAlerts).Rule);
    }

    [Theory]
    [InlineData("write", "the seed cannot store the samples of web-1: out of memory (on standby seed b)")]
    [InlineData("read", "the seed failed to read the history of web-1: corrupt (on standby seed b)")]
    [InlineData("database", "the seed cannot store the samples of any node: the database is not writable (on standby seed b)")]
    public void The_leader_raises_an_alert_for_a_failure_on_a_standby_seed(string failure, string expected)
    {
        var standby = new JournalHealth();
        switch (failure)
        {
            case "write":
                standby.Nodes.WriteFailures = NodeFailureSummary.Create(1, "web-1", "out of memory");
                break;
            case "read":
                standby.Nodes.AddReadFailure("web-1", "corrupt", Now);
                break;
            default:
                standby.Report("disk full");
                break;
        }

        var heartbeat = new SeedHello { Name = "b" };
        standby.AddFailuresTo(heartbeat, Now);
        _health.Peers.Update(heartbeat, Now);
        Assert.Equal(expected, Assert.Single(Run(seconds: 35)).Text);

        _health.Peers.Update(new SeedHello { Name = "b" }, Now);
        Assert.Empty(Run(seconds: 65));
    }

    private IEnumerable<AlertInfo> Run(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _monitor.Sample(Now);
            _engine.Tick(Now);
        }

        return _engine.State.OpenAlerts.Values;
    }
}
