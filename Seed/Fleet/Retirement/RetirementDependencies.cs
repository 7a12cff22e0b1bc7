namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <param name="GetPool">Returns the pool recorded for a node's valid certificate, or null if there is none.</param>
/// <param name="GetRetireAfter">Returns the value of <c>monitor.cluster.retire-after</c>.</param>
/// <param name="GetPeerNames">Returns the other seeds that have their own database.</param>
internal sealed record RetirementDependencies(
    IRetirementService Check,
    Func<string, string?> GetPool,
    Func<TimeSpan> GetRetireAfter,
    Func<IEnumerable<string>> GetPeerNames);

/// <summary>Performs the I/O for retired nodes. Calls must not overlap.</summary>
internal interface IRetirementService
{
    Task SaveAsync(IReadOnlyList<(RetiredNode Node, NodeAvailability Availability)> nodes);

    /// <summary>Invalidates the certificates of newly retired nodes, and deletes expired history.</summary>
    /// <param name="activeNodeIds">The nodes that are not retired, even if they have a record.</param>
    Task<RetirementProgress> CleanUpAsync(IReadOnlySet<string> activeNodeIds);

    Task<NodeAvailability?> FindAvailabilityAsync(string nodeId);

    /// <summary>Deletes all data of the nodes that were last seen before their removal, and returns those nodes.</summary>
    Task<List<RetiredNode>> DeleteAsync(IReadOnlyList<NodeForgotten> removals);
}

/// <param name="Unarchived">The retired nodes that need their aggregate, because their journal has not been archived yet.</param>
/// <param name="Archived">The retired nodes whose journal has been archived since the last call.</param>
internal sealed record RetirementProgress(IReadOnlyList<RetiredNode> Unarchived, IReadOnlyList<RetiredNode> Archived);
