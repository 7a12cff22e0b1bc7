using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <param name="Membership">The actor that republishes all node statuses on request.</param>
/// <param name="History">The historical data used to backfill trends, or null to disable backfilling.</param>
/// <param name="GetDiskUsage">Returns the used fraction of the seed's data disk, from 0 to 1, or NaN if unknown.</param>
internal sealed record AlertDependencies(
    ICanTell Membership,
    ICanTell Nodes,
    ICanTell Fleet,
    ICanTell NotificationSender,
    INodeHistory? History,
    IAlertingConfigSource Config,
    Func<double> GetDiskUsage,
    ClockMonitor Clock)
{
    /// <summary>The status that applies until the first <see cref="JournalStatusChanged"/> arrives.</summary>
    public required bool WasJournalFailing { get; init; }

    /// <summary>Provides the changes that notifications include, or null if there is no history.</summary>
    public required AlertChangesCache? Changes { get; init; }

    public required UnwrittenAlertStore Unwritten { get; init; }

    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>Returns whether the seed works well enough to send the dead man's switch.</summary>
    public required Func<bool> IsSeedHealthy { get; init; }

    /// <summary>Returns the problems that are derived from the configuration store, and therefore cover all seeds.</summary>
    public required Func<IReadOnlyList<SeedProblem>> GetStoredProblems { get; init; }

    /// <summary>Returns the scrape targets, or null until they are loaded.</summary>
    public Func<ScrapeTargetSet?> GetScrapeTargets { get; init; } = () => null;

    /// <summary>Reads the nodes that were retired after the specified time. Blocks on the database.</summary>
    public Func<long, IEnumerable<RetiredNode>> ListRetiredNodes { get; init; } = _ => [];

    /// <summary>The actor that generates scheduled reports.</summary>
    public required ICanTell Reports { get; init; }

    /// <summary>The actor that runs actions on nodes.</summary>
    public required ICanTell Actions { get; init; }

    /// <summary>The actor that republishes the status of all checks on request.</summary>
    public required ICanTell Checks { get; init; }
}
