using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;
using Hocon;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>The rules and routes of a partition simulation. Every alert reaches the chat, and some reach other receivers.</summary>
internal sealed class PartitionConfig : IAlertingConfigSource
{
    public const string Chat = "chat";
    public const string Pager = "pager";
    public const string Check = "shop";

    private static readonly string[] Receivers = [Chat, Pager, "team"];

    /// <param name="flappingFires">The number of alerts within 30 minutes at which a subject is flapping.</param>
    /// <param name="createChannel">Creates the channel of a receiver.</param>
    public PartitionConfig(string groupBy, int flappingFires, Func<string, IChannel> createChannel)
    {
        var text = $$"""
            rules.node-unreachable { state = [unreachable, down], for = 10s, clear-for = 5s, severity = critical }
            rules.service-down { service = down, for = 5s, clear-for = 5s, severity = critical }
            grouping { by = [{{groupBy}}], interval = 10s, repeat = 90s }
            flapping.fires = {{flappingFires}}
            receivers { chat.type = webhook, pager.type = pagerduty, team.type = webhook }
            routes = [
              { match.node = a1, receivers = chat, escalate = [ { after = 30s, receivers = pager } ] }
              { match.node = a2, receivers = team, continue = on }
              { receivers = [chat, pager] }
            ]
            """;
        var channels = Receivers.ToImmutableSortedDictionary(
            name => name, name => new Receiver(name, "simulated", createChannel(name), TimeSpan.FromSeconds(30)));
        var rules = RuleSetReader.Read(HoconReader.Read(text, "rules.conf")) with { Channels = new ReceiverSet(channels) };
        var checks = new ChecksFile(Path.Combine(AppContext.BaseDirectory, "checks.conf"), _ => null, StaticConfigSource.Empty);
        Current = new AlertingConfig(new LoadedRules(rules, new(LastValid: null), []), checks.Read());
    }

    public AlertingConfig Current { get; }
}
