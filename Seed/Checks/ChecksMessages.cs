using ClusterMonitor.Seed.Checks.Reading;
using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Checks;

/// <summary>How services are watched.</summary>
/// <param name="SeedName">The observer in the evidence.</param>
/// <param name="OwnNode">Name of the node on the seed's own machine; empty: it is not monitored.</param>
internal sealed record ChecksSettings(string SeedName, ulong SeedIncarnation, string OwnNode)
{
    /// <summary>Whether agents measure how far they are from each other.</summary>
    public bool Mesh { get; init; } = true;

    /// <summary>Interval for assigning checks, and for changes by time alone.</summary>
    public TimeSpan TickEvery { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Interval of checks for changes to the file.</summary>
    public TimeSpan ReadEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often it is written down that a seed watches: the most by which an absence can be misjudged.</summary>
    public TimeSpan WatchedEvery { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>After a change this is written down sooner.</summary>
    public TimeSpan WatchedAfterChange { get; init; } = TimeSpan.FromSeconds(1);

    public PersistenceOptions Pace { get; init; } = new();
}

/// <summary>The actors that checks use.</summary>
/// <param name="Membership">Publishes all standings on request.</param>
internal sealed record ChecksDependencies(
    ICanTell Membership,
    ICanTell Nodes,
    ICanTell Alerts,
    ICanTell Fleet,
    ChecksFile File,
    TimeProvider Clock)
{
    /// <summary>Tells other seeds which services are checked.</summary>
    public ICanTell Peers { get; init; } = ActorRefs.Nobody;
}
