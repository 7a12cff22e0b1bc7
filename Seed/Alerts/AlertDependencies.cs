using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Alerts;

/// <param name="Membership">Republishes all node statuses on request.</param>
/// <param name="History">The history used to backfill trends, or null to disable backfilling.</param>
/// <param name="GetDiskUsage">Returns the used fraction of the seed's data disk, from 0 to 1, or NaN if unknown.</param>
internal sealed record AlertDependencies(
    ICanTell Membership,
    ICanTell Nodes,
    ICanTell Fleet,
    ICanTell NotificationSender,
    INodeHistory? History,
    Rules.IRulesFile RulesFile,
    Func<double> GetDiskUsage,
    TimeProvider Clock)
{
    public ICanTell Peers { get; init; } = ActorRefs.Nobody;

    public JournalHealth Journal { get; init; } = new();

    /// <summary>The actor that generates scheduled reports.</summary>
    public ICanTell Reports { get; init; } = ActorRefs.Nobody;

    /// <summary>The actor that runs actions on nodes.</summary>
    public ICanTell Actions { get; init; } = ActorRefs.Nobody;

    /// <summary>Republishes the status of all checks on request.</summary>
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;
}
