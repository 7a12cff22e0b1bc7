using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;
using Hocon;

namespace ClusterMonitor.Simulation.Delivery;

/// <summary>The editable receivers of a delivery simulation. All alerts go to all receivers.</summary>
internal sealed class DeliveryConfig : IAlertingConfigSource
{
    public static readonly TimeSpan GroupInterval = TimeSpan.FromSeconds(10);

    private readonly IReadOnlyList<SimulatedRecipient> _recipients;
    private readonly string _groupBy;
    private readonly Dictionary<string, int> _revisions = [];
    private readonly HashSet<string> _paused = [];

    public DeliveryConfig(IReadOnlyList<SimulatedRecipient> recipients, string groupBy)
    {
        _recipients = recipients;
        _groupBy = groupBy;
        Current = Read();
    }

    public AlertingConfig Current { get; private set; }

    public bool IsPaused(string receiver) => _paused.Contains(receiver);

    public void Edit(string receiver)
    {
        _revisions[receiver] = _revisions.GetValueOrDefault(receiver) + 1;
        Current = Read();
    }

    public void SetPaused(string receiver, bool isPaused)
    {
        if (isPaused ? _paused.Add(receiver) : _paused.Remove(receiver))
        {
            Current = Read();
        }
    }

    private AlertingConfig Read()
    {
        var text = $$"""
            rules.away { state = [down], severity = critical }
            grouping { by = [{{_groupBy}}], interval = {{GroupInterval.TotalSeconds}}s, repeat = 4m }
            flapping.fires = 100
            receivers { chat.type = webhook, pager.type = pagerduty, team.type = email }
            """;
        var channels = _recipients.GroupBy(recipient => recipient.Receiver)
            .Where(receiver => !IsPaused(receiver.Key))
            .ToImmutableSortedDictionary(
                receiver => receiver.Key,
                receiver => new Receiver(
                    receiver.Key,
                    $"{_revisions.GetValueOrDefault(receiver.Key)}",
                    new SimulatedChannel([.. receiver]),
                    Timeout.InfiniteTimeSpan));
        var rules = _paused.Aggregate(RuleSetReader.Read(HoconReader.Read(text, "rules.conf")), (set, name) => set.PauseReceiver(name));
        var loaded = new LoadedRules(rules with { Channels = new ReceiverSet(channels) }, new(LastValid: null), []);
        return new AlertingConfig(loaded, LoadedChecks.Empty);
    }
}
