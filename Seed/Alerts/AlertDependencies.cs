using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts;

/// <param name="Membership">Publishes all standings again on request.</param>
/// <param name="History">History of all nodes, for the past of trends; null: trends start with the next samples.</param>
/// <param name="DiskUsed">Used share of the disk with the seed's data, 0 to 1; NaN = unknown.</param>
internal sealed record AlertDependencies(
    ICanTell Membership,
    ICanTell Nodes,
    ICanTell Fleet,
    ICanTell Pages,
    INodeHistory? History,
    Rules.IRulesFile File,
    Func<double> DiskUsed,
    TimeProvider Clock)
{
    public ICanTell Peers { get; init; } = ActorRefs.Nobody;

    public JournalHealth Journal { get; init; } = new();

    /// <summary>Writes the reports that are due.</summary>
    public ICanTell Reports { get; init; } = ActorRefs.Nobody;

    /// <summary>Acts on machines.</summary>
    public ICanTell Actions { get; init; } = ActorRefs.Nobody;

    /// <summary>Publishes the state of all services on request.</summary>
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;
}
