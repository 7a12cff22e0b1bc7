namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Creates the host collectors and the agent's self-monitoring collectors.</summary>
internal static class CollectorCatalog
{
    /// <param name="watchedCommands">The programs and units to count, or null for none.</param>
    /// <param name="runningSystem">The actor system of this process, or null if there is none.</param>
    /// <param name="additionalCollectors">
    /// Collectors that are shared with other agent components, such as checks, jobs and custom metrics.
    /// </param>
    public static ICollector[] CreateAll(
        IMachine machine,
        WatchList? watchedCommands = null,
        ActorSystemRegistry? runningSystem = null,
        IEnumerable<ICollector>? additionalCollectors = null) =>
    [
        .. machine.CreateCollectors(watchedCommands ?? new WatchList()),
        new LinkCollector(runningSystem ??= new ActorSystemRegistry()),
        new RoundTripCollector(runningSystem),
        .. additionalCollectors ?? [],
    ];
}
