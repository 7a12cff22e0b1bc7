using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Checks alerting invariants over random event sequences that include restarts and clock jumps.</summary>
[Slow]
public sealed class AlertPropertyTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          disk { metric = system.filesystem.utilization, above = 90%, clear = 85%, for = 3s, clear-for = 4s, inhibits { rules = errors, same = node } }
          errors { metric = system.network.errors, above = 1, for = 2s, clear-for = 2s }
          away { state = [unreachable, down], for = 4s, clear-for = 2s, severity = critical, inhibits { rules = "*" } }
        }
        flapping { fires = 3, within = 2m, stable-for = 30s }
        grouping { interval = 10s }
        routes = [ { receivers = ops, repeat = 0s, escalate = [ { after = 1m, receivers = boss } ] } ]
        """;

    private static readonly string[] NodeNames = ["a", "b", "c"];

    private static readonly Dictionary<string, Action<AlertScenario, string>> Operations = new()
    {
        ["fill the disk"] = (scenario, node) => scenario.SetDiskUsage(node, 0.95),
        ["free the disk"] = (scenario, node) => scenario.SetDiskUsage(node, 0.2),
        ["stop reporting disk usage"] = (scenario, node) => scenario.SetDiskUsage(node, double.NaN),
        ["count errors"] = (scenario, node) => scenario.AddNetworkErrors(node, 50),
        ["lose"] = (scenario, node) => scenario.SetNodeState(node, AvailabilityUnreachable),
        ["return"] = (scenario, node) => scenario.SetNodeState(node, AvailabilityUp),
        ["switch off"] = (scenario, node) => scenario.SetNodeState(node, AvailabilityExpectedOff),
        ["maintain"] = (scenario, node) => scenario.SetMaintenance(node, TimeSpan.FromSeconds(15)),
        ["acknowledge"] = (scenario, _) => scenario.Acknowledge(scenario.EngineState.OpenAlerts.Keys.FirstOrDefault("none")),
        ["silence"] = (scenario, node) => scenario.AddMute(TimeSpan.FromSeconds(25), node: node),
        ["set the clock back"] = (scenario, _) => scenario.StepClock(TimeSpan.FromHours(-3)),
        ["set the clock forward"] = (scenario, _) => scenario.StepClock(TimeSpan.FromHours(3)),
        ["restart"] = (scenario, _) => scenario.Restart(TimeSpan.Zero),
        ["restart from a snapshot"] = (scenario, _) => scenario.Restart(TimeSpan.Zero, snapshot: true),
    };

    [Fact]
    public void Only_fired_alerts_resolve_notifications_are_unique_and_mutes_expire_on_time()
    {
        var step = from operation in Gen.Elements(Operations.Keys.ToArray())
                   from node in Gen.Elements(NodeNames)
                   from seconds in Gen.Choose(1, 20)
                   select (Handler: operation, Node: node, Seconds: seconds);
        Prop.ForAll(Gen.NonEmptyListOf(step).ToArbitrary(), steps =>
        {
            var scenario = new AlertScenario(Rules).AddNodes(NodeNames).Advance(2);
            var mutedUntil = new Dictionary<string, long>();
            var elapsedMs = 0L;
            foreach (var (operation, node, seconds) in steps)
            {
                Operations[operation](scenario, node);
                mutedUntil.TryAdd("s" + scenario.EngineState.LastMuteNumber, elapsedMs + 25_000);
                scenario.Advance(seconds);
                elapsedMs += seconds * 1000L;
                AssertInvariants(scenario, mutedUntil, elapsedMs);
            }

            scenario.Advance(120);
            AssertInvariants(scenario, mutedUntil, elapsedMs + 120_000);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300));
    }

    private static void AssertInvariants(AlertScenario scenario, Dictionary<string, long> mutedUntil, long elapsedMs)
    {
        var fired = new HashSet<string>();
        foreach (var e in scenario.Journal)
        {
            if (e is AlertFired f)
            {
                Assert.True(fired.Add(f.Alert.Id), $"{f.Alert.Id} fired twice");
            }
            else if (e is AlertChanged { State: AlertState.Resolved } c)
            {
                Assert.Contains(c.Id, fired);
            }
        }

        foreach (var receiver in scenario.Notifications.GroupBy(p => p.Receiver))
        {
            var notified = new HashSet<string>();
            foreach (var notification in receiver)
            {
                var isFirstNotification = notification.Kind is (int)NotificationKind.Firing or (int)NotificationKind.Escalation;
                Assert.All(notification.Alerts, alert => Assert.True(
                    notified.Add(alert) == isFirstNotification,
                    $"{receiver.Key} received {(isFirstNotification ? "a duplicate notification" : "no initial notification")} for "
                        + $"{alert}"));
            }
        }

        Assert.Equal(scenario.Notifications.Count, scenario.Notifications.Select(p => p.Key).Distinct().Count());
        foreach (var (id, until) in mutedUntil)
        {
            Assert.False(elapsedMs > until + 500 && scenario.EngineState.Mutes.ContainsKey(id), $"silence {id} did not expire");
        }
    }
}
