using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;
using Hocon;

namespace ClusterMonitor.Simulation.Programs;

/// <summary>Provides the simulation's checks, and rules that send a separate notification for each failed node or check.</summary>
internal sealed class SimulatedAlertingConfig : IAlertingConfigSource
{
    private const string RulesConfig =
        """
        rules.node-unreachable { state = [unreachable, down], for = 10s, clear-for = 5s, severity = critical, text = "{node} is {state}: {reason}" }
        rules.service-down { service = down, for = 5s, clear-for = 5s, severity = critical }
        grouping { by = [node], interval = 5s }
        flapping { fires = 100 }
        receivers.on-call { type = command, run = [true] }
        routes = [ { receivers = on-call } ]
        """;

    public SimulatedAlertingConfig(IChannel channel, Func<string, string?> environment)
    {
        var receiver = new Receiver("on-call", "simulated", channel, TimeSpan.FromSeconds(30));
        var rules = RuleSetReader.Read(HoconReader.Read(RulesConfig, "rules.conf")) with
        {
            Channels = new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add(receiver.Name, receiver)),
        };
        var checks = new ChecksFile(Path.Combine(AppContext.BaseDirectory, "checks.conf"), environment, StaticConfigSource.Empty);
        Current = new AlertingConfig(new LoadedRules(rules, new(LastValid: null), []), checks.Read());
    }

    public AlertingConfig Current { get; }
}
