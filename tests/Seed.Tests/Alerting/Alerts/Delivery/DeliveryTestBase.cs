using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

/// <summary>Provides three receivers: "chat", the on-call service "pager", and "team" with the addresses "ann" and "bob".</summary>
public abstract class DeliveryTestBase
{
    private protected static readonly DeliveryResult Refused = DeliveryResult.Retry("connection refused");
    private protected static readonly DeliveryResult TimedOut = DeliveryResult.Retry("timed out") with { MayHaveArrived = true };
    private protected static readonly DeliveryResult Rejected = DeliveryResult.Rejected("400 bad request");

    private AlertScenario? _scenario;

    private protected AlertScenario Scenario => _scenario ?? throw new InvalidOperationException("Call Start first.");

    /// <summary>Gets the results of the failing recipients, by address or receiver name.</summary>
    private protected Dictionary<string, DeliveryResult?> Failing { get; } = [];

    private protected AlertInfo? FailureAlert =>
        Scenario.EngineState.OpenAlerts.Values.SingleOrDefault(alert => alert.Rule == Rule.ReceiverFailureRuleName);

    /// <summary>Routes receiver failure alerts to "audit" to keep them separate from the alerts under test.</summary>
    private protected static RuleSet CreateRules(string route, string extra = "", string definition = "", string[]? team = null)
    {
        var rules = AlertScenario.ParseRules($$"""
            receivers { chat.type = webhook, pager.type = pagerduty, team.type = email, audit.type = webhook }
            rules.away { state = [unreachable, down], severity = critical }
            flapping.fires = 100
            routes = [ { match.rule = receiver-broken, receivers = audit }, { {{route}} } ]
            {{extra}}
            """);
        Dictionary<string, FakeChannel> channels = new()
        {
            ["audit"] = new FakeChannel(),
            ["chat"] = new FakeChannel(),
            ["pager"] = new FakeChannel { TracksAlertState = true },
            ["team"] = new FakeChannel { Recipients = [.. team ?? ["ann", "bob"]] },
        };
        return rules with
        {
            Channels = new ReceiverSet(channels.ToImmutableSortedDictionary(
                c => c.Key, c => new Receiver(c.Key, definition, c.Value, TimeSpan.FromSeconds(30)))),
        };
    }

    private protected AlertScenario Start(string route, string extra = "")
    {
        _scenario = new AlertScenario(CreateRules(route, extra)).AddNodes("a", "b", "c", "d");
        _scenario.Respond = notification => Failing.GetValueOrDefault(GetName(notification), DeliveryResult.Delivered());
        return _scenario;
    }

    private protected AlertScenario Stop(params string[] nodes) => SetState(nodes, AvailabilityDown);

    private protected AlertScenario Recover(params string[] nodes) => SetState(nodes, AvailabilityUp);

    /// <summary>Returns what a recipient has accepted about nodes, such as "Firing a,b".</summary>
    private protected List<string> Received(string name) =>
    [
        .. from notification in Scenario.Delivered
           where GetName(notification) == name && notification.Alerts.Any(alert => alert.Rule != Rule.ReceiverFailureRuleName)
           select $"{notification.Kind} {string.Join(',', notification.Alerts.Select(alert => alert.Node))}",
    ];

    private protected List<AlertScenario.Attempt> AttemptsFor(string name) =>
        [.. Scenario.Attempts.Where(attempt => GetName(attempt.Notification) == name)];

    private protected IEnumerable<string> Deliveries(string alertId) => Scenario.GetView(alertId).Deliveries
        .Select(d => new[] { d.Receiver, string.Join(',', d.Recipients), $"{d.State}", d.Error })
        .Select(parts => string.Join(' ', parts.Where(part => part.Length > 0)));

    private protected ReceiverStatus GetStatus(string receiver) =>
        ReceiverStatusReader.Read(Scenario.EngineState, Scenario.Rules).Items.Single(status => status.Name == receiver);

    private static string GetName(Notification notification) =>
        notification.Recipient.Length > 0 ? notification.Recipient : notification.Receiver;

    private AlertScenario SetState(string[] nodes, AvailabilityState state)
    {
        foreach (var node in nodes)
        {
            Scenario.SetNodeState(node, state);
        }

        return Scenario.Advance(2);
    }
}
