using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>How nodes are kept.</summary>
/// <param name="SeedName">The name by which agents know this seed.</param>
/// <param name="SeedIncarnation">Tells this process of the seed from others.</param>
internal sealed record NodesSettings(string SeedName, ulong SeedIncarnation)
{
    /// <summary>Blocks that an agent may send ahead of the acks.</summary>
    public int Window { get; init; } = 32;

    /// <summary>How long samples are kept as they came.</summary>
    public TimeSpan KeepRaw { get; init; } = TimeSpan.FromHours(24);

    /// <summary>With a shared database: overrides <see cref="KeepRaw"/>, and may change while the seed runs.</summary>
    public Func<TimeSpan>? SharedKeepRaw { get; init; }

    /// <summary>
    /// Blocks that the archive has not taken this long after their time are deleted all the same, so that its faults can't fill the disk.
    /// </summary>
    public TimeSpan ArchiveLag { get; init; } = TimeSpan.Zero;

    /// <summary>
    /// After this many blocks the state is saved, and what is archived deleted: ten minutes. A seed that starts reads no more than these.
    /// </summary>
    public int SnapshotEvery { get; init; } = 60;

    /// <summary>An agent's hello is answered after this, even if the last stored block is not known yet.</summary>
    public TimeSpan GreetWithin { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>First pause before a journal that failed is opened again.</summary>
    public TimeSpan RetryFrom { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Longest such pause.</summary>
    public TimeSpan RetryTo { get; init; } = TimeSpan.FromSeconds(10);
}

/// <summary>Whom the registry and the aggregates talk to.</summary>
/// <param name="Membership">Decides whether an agent may stream, and who is available.</param>
/// <param name="Fleet">Shows the summaries of nodes to dashboards.</param>
/// <param name="Journal">Reads blocks and archive, for questions about history.</param>
internal sealed record NodesDependencies(ICanTell Membership, ICanTell Fleet, INodeJournal Journal, TimeProvider Clock)
{
    /// <summary>Keeps the archive; null where there is none.</summary>
    public ICanTell? Archive { get; init; }

    /// <summary>Evaluates the rules of alerts on each sample.</summary>
    public ICanTell Alerts { get; init; } = ActorRefs.Nobody;

    /// <summary>Judges what agents see of services.</summary>
    public ICanTell Checks { get; init; } = ActorRefs.Nobody;

    /// <summary>Makes the stand-in for an aggregate on another seed; null: all run here.</summary>
    public Func<string, Props>? StandIn { get; init; }
}

/// <summary>registry -> aggregate: what people call the node.</summary>
internal sealed record NodeNamed(string Name);

/// <summary>aggregate -> registry: the journal could not be read or written; it is tried again.</summary>
/// <param name="NodeId">The node whose journal failed.</param>
/// <param name="Writing">It failed at writing; else at reading.</param>
/// <param name="Why">In words for the operator.</param>
internal sealed record NodeFailed(string NodeId, bool Writing, string Why);

/// <summary>aggregate -> registry: the journal is read (or, with <paramref name="Wrote"/>, has written for the first time since).</summary>
internal sealed record NodeReady(string NodeId, bool Wrote);
