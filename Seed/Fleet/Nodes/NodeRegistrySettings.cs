using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Configures node ingestion and storage.</summary>
/// <param name="SeedName">The name that identifies this seed to agents.</param>
/// <param name="SeedIncarnation">The ID of the current seed process.</param>
internal sealed record NodeRegistrySettings(string SeedName, ulong SeedIncarnation)
{
    /// <summary>The maximum number of unacknowledged blocks that an agent may send.</summary>
    public int MaxUnacknowledgedBlocks { get; init; } = 32;

    /// <summary>The block length that agents are asked to use.</summary>
    public int BlockSeconds { get; init; } = BlockLength.DefaultSeconds;

    /// <summary>Returns whether the seed is behind, in which case agents are asked for the longest blocks, which cost less.</summary>
    public Func<bool> IsSeedBehind { get; init; } = () => false;

    /// <summary>The window that is announced to agents. It holds the same number of samples for every block length.</summary>
    public int SendWindow => Math.Max(1, MaxUnacknowledgedBlocks * BlockLength.DefaultSeconds / BlockSeconds);

    /// <summary>Returns the retention period for full-resolution samples, which can change at run time.</summary>
    public Func<TimeSpan> GetRawRetention { get; init; } = () => TimeSpan.FromHours(24);

    /// <summary>
    /// The grace period after which expired blocks are deleted even if they have not been archived. This prevents an archive failure from
    /// filling the disk.
    /// </summary>
    public TimeSpan MaxArchiveLag { get; init; } = TimeSpan.Zero;

    /// <summary>
    /// The number of blocks between snapshots, which bounds the replay at startup. With the default block length, it covers ten minutes.
    /// </summary>
    public int BlocksPerSnapshot { get; init; } = 60;

    /// <summary>Returns the memory limit for the schemas of one node's unarchived blocks.</summary>
    public Func<long> GetMaxSchemaBytes { get; init; } = () => SeedMemory.HeapBytes / 4;

    /// <summary>The limit for the live tails of all nodes, which grow while the database is unavailable.</summary>
    public MemoryBudget TailBudget { get; init; } = new(() => SeedMemory.HeapBytes / 8);

    /// <summary>The limit for the uncommitted blocks of all devices and disconnected agents.</summary>
    public MemoryBudget PendingBlockBudget { get; init; } = new(() => SeedMemory.HeapBytes / 16);

    /// <summary>
    /// Returns the same instance until the scrape targets change. Returns null until they are loaded, so that agents keep their targets.
    /// </summary>
    public Func<ScrapeTargetSet?>? GetScrapeTargets { get; init; }

    /// <summary>Returns the address that agents should use for this seed, or an empty string if none has been announced.</summary>
    public Func<string> GetAnnouncedAddress { get; init; } = () => "";

    public LateSampleSignal LateSamples { get; init; } = new();

    /// <summary>The maximum time to delay the handshake response while waiting for journal recovery.</summary>
    public TimeSpan MaxHandshakeDelay { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The store for the events of agents, or null to ignore them.</summary>
    public NodeEventStore? Events { get; init; }

    /// <summary>The initial delay before a failed journal is reopened.</summary>
    public TimeSpan MinRetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum delay before a failed journal is reopened.</summary>
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Returns the time before which received blocks are deleted from the journal, even if they are not archived.</summary>
    public long GetJournalCutoffMs(ClockMonitor clock) =>
        clock.GetRetentionTimeMs() - (long)(GetRawRetention() + MaxArchiveLag).TotalMilliseconds;
}

/// <summary>The dependencies of the node registry.</summary>
/// <param name="Membership">The actor that admits agents and tracks availability.</param>
/// <param name="Fleet">The actor that publishes node summaries to dashboards.</param>
/// <param name="Journal">Reads blocks and archive rows for history queries.</param>
internal sealed record NodeRegistryDependencies(ICanTell Membership, ICanTell Fleet, INodeJournal Journal, ClockMonitor Clock)
{
    /// <summary>The actor that maintains the archive, or null if archiving is not driven by this registry.</summary>
    public required ICanTell? Archive { get; init; }

    /// <summary>The actor that evaluates alert rules on each sample.</summary>
    public required ICanTell Alerts { get; init; }

    /// <summary>The actor that evaluates check results reported by agents.</summary>
    public required ICanTell Checks { get; init; }

    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>The retired nodes, or null if history queries are not supported.</summary>
    public required RetiredNodeStore? RetiredNodes { get; init; }

    /// <summary>Creates a proxy for an aggregate that may run on another seed. Null if all aggregates run locally.</summary>
    public required Func<string, Props>? ProxyFactory { get; init; }
}

/// <summary>The dependencies of a <see cref="NodeAggregate"/>.</summary>
/// <param name="Fleet">The actor to notify when the node's history becomes readable.</param>
/// <param name="SampleSubscribers">The actors that receive each live sample.</param>
/// <param name="Checks">The actor that receives the check results reported by the agent.</param>
internal sealed record NodeAggregateDependencies(
    ICanTell Fleet, ImmutableArray<ICanTell> SampleSubscribers, ICanTell Checks, ClockMonitor Clock);

/// <summary>Sent by the registry to update the display name of a node.</summary>
internal sealed record SetNodeName(string Name);

/// <summary>Sent to the registry when a journal read or write fails. The aggregate retries automatically.</summary>
/// <param name="IsWriteFailure">True if a write failed; false if a read failed.</param>
/// <param name="Reason">A human-readable error message.</param>
internal sealed record NodeStorageFailed(string NodeId, bool IsWriteFailure, string Reason);

/// <summary>
/// Sent to the registry after journal recovery, and again with <paramref name="HasWritten"/> set after the first successful write.
/// </summary>
internal sealed record NodeStorageReady(string NodeId, bool HasWritten);
