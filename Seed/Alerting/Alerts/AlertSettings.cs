using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Alerts;

internal sealed record AlertSettings(ulong SeedIncarnation)
{
    /// <summary>Whether other seeds are known. If true, this seed sends no notifications until a leader is elected.</summary>
    public bool RequiresLeaderElection { get; init; }

    /// <summary>Returns the numbers that this seed may use in IDs and notification keys.</summary>
    public Func<IdSequence> GetIds { get; init; } = () => IdSequence.SingleSeed;

    /// <summary>Whether the monitoring actors have been restarted within the process, so that agents have stayed connected.</summary>
    public bool IsActorRestart { get; init; }

    /// <summary>
    /// Returns the base URL for links in notifications, with a trailing slash, or an empty string if none is configured. There is no
    /// default because a localhost link would point to the recipient's own host.
    /// </summary>
    public Func<string> GetExternalUrl { get; init; } = () => "";

    /// <summary>The interval at which deadlines are checked, which bounds how late a timed transition can occur.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The interval at which the rules file is checked for changes and the seed's own metrics are sampled.</summary>
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a notification or command response waits for the journal, and then for the data directory.</summary>
    public TimeSpan CommitTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a new leader waits for the state of the nodes and checks. An unreadable journal of either must not prevent alerting.
    /// </summary>
    public TimeSpan RepublishTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The persistence limits, sized for bursts of 10,000 alerts.</summary>
    public PersistenceOptions Persistence { get; init; } = new() { EventsPerSnapshot = 2_000 };
}
