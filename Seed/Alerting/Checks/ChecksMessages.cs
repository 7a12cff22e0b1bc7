using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>The settings of <see cref="ChecksActor"/>.</summary>
/// <param name="SeedName">The observer name recorded in the evidence.</param>
/// <param name="LocalNodeName">The name of the node on the seed's host, or empty if the host is not monitored.</param>
internal sealed record ChecksSettings(string SeedName, ulong SeedIncarnation, string LocalNodeName)
{
    /// <summary>The start time of the process in Unix milliseconds if the actors have been restarted within it; otherwise, null.</summary>
    public long? ProcessStartMs { get; init; }

    /// <summary>Returns whether agents measure the latency to each other, which can change at run time.</summary>
    public Func<bool> IsMeshEnabled { get; init; } = () => true;

    /// <summary>The interval at which checks are assigned and time-based transitions are evaluated.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The interval at which the hash of the checks is reported to the other seeds.</summary>
    public TimeSpan HashReportInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The interval at which seed liveness is persisted. The recorded start of a seed outage is accurate to within this interval.
    /// </summary>
    public TimeSpan LivenessInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The delay before seed liveness is persisted after a state transition.</summary>
    public TimeSpan LivenessDelayAfterChange { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether another seed may be the leader, which assigns the URLs of push checks.</summary>
    public bool RequiresLeaderElection { get; init; }

    public PersistenceOptions Persistence { get; init; } = new();
}

/// <param name="Membership">The actor that republishes the status of all nodes on request.</param>
internal sealed record ChecksDependencies(
    ICanTell Membership,
    ICanTell Nodes,
    ICanTell Alerts,
    ICanTell Fleet,
    IAlertingConfigSource Config,
    ClockMonitor Clock)
{
    /// <summary>The actor that shares the check configuration hash with other seeds, or null if they share a database.</summary>
    public required ICanTell? Peers { get; init; }

    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>The unwritten events, which outlive the actor. If null, the actor has its own buffer.</summary>
    public PendingEventBuffer? PendingEvents { get; init; }

    /// <summary>The store that holds the state of push checks, or null if they are not evaluated.</summary>
    public ConfigStore? Store { get; init; }

    /// <inheritdoc cref="ChecksEngine.RemoteContacts"/>
    public RemoteContactTracker? RemoteContacts { get; init; }
}
