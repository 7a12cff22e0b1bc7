using ClusterMonitor.Seed.Alerting.Alerts.Merging;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Merging;

/// <summary>Two alert engines that share a history and then run apart.</summary>
internal sealed class MergeScenario
{
    public static readonly string[] Nodes = ["n1", "n2", "n3", "n4"];

    private const string Rules = AlertScenario.Receivers + """
        rules.away { state = [down], severity = critical }
        grouping { interval = 5s, repeat = 40s }
        flapping.fires = 100
        routes = [
          { match.node = n1, receivers = ops, escalate = [ { after = 15s, receivers = boss } ] }
          { receivers = ops }
        ]
        """;

    public AlertScenario Leader { get; } = new AlertScenario(Rules).AddNodes(Nodes);

    public AlertScenario Standby { get; } = new AlertScenario(Rules).AddNodes(Nodes);

    public static AlertsSnapshot Save(AlertScenario seed) => ((AlertsSnapshot)seed.EngineState.ToSnapshot(seed.Now)).Clone();

    public static AlertsSnapshot Merge(AlertsSnapshot primary, AlertsSnapshot other) => AlertsMerger.Merge(primary, other, _ => false);

    public MergeScenario OnBoth(Action<AlertScenario> step)
    {
        step(Leader);
        step(Standby);
        return this;
    }

    public MergeScenario Advance(double seconds) => OnBoth(seed => seed.Advance(seconds));

    /// <summary>Gives each seed its own IDs. Without this call, both continue with the same ones, as after a restore.</summary>
    public MergeScenario Split()
    {
        Leader.Ids = new IdSequence(SeedIndex: 0, SeedCount: 2);
        Standby.Ids = new IdSequence(SeedIndex: 1, SeedCount: 2);
        return this;
    }

    /// <summary>Continues the leader from the merged state.</summary>
    public AlertScenario Reconnect()
    {
        var merged = Merge(Save(Leader), Save(Standby));
        return Leader.Restart(TimeSpan.Zero, snapshot: true, convert: saved =>
        {
            foreach (var field in AlertsSnapshot.Descriptor.Fields.InDeclarationOrder())
            {
                field.Accessor.Clear(saved);
            }

            saved.MergeFrom(merged);
        });
    }
}
