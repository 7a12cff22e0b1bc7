namespace ClusterMonitor.Seed.Membership;

/// <summary>All that is known about the availability of one node; the state follows from it.</summary>
internal sealed record NodeObservations
{
    /// <summary>For times on the steady clock: it has not happened.</summary>
    public const long Never = long.MinValue / 4;

    /// <summary>Stable id of the node.</summary>
    public required string NodeId { get; init; }

    /// <summary>The node's display name.</summary>
    public required string Name { get; init; }

    /// <summary>The process that speaks for it; 0 = none yet.</summary>
    public ulong Incarnation { get; init; }

    /// <summary>The displayed state; unspecified before the first transition.</summary>
    public AvailabilityState State { get; init; }

    /// <summary>Since when, by the wall clock.</summary>
    public long SinceMs { get; init; }

    /// <summary>Why, in an operator's words.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The state without regard to announced maintenance.</summary>
    public AvailabilityState Judged { get; init; }

    /// <summary>Why it is judged so.</summary>
    public string JudgedReason { get; init; } = "";

    /// <summary>Since when it is judged so, steady clock.</summary>
    public long JudgedMono { get; init; } = Never;

    /// <summary>When it last became suspect, steady clock.</summary>
    public long SuspectMono { get; init; } = Never;

    /// <summary>The agent sent a goodbye, and no hello since.</summary>
    public bool Goodbye { get; init; }

    /// <summary>
    /// The agent sent its goodbye to another seed while it was out of sight here. Any sign of life here disproves it: the agent may have
    /// left only that seed.
    /// </summary>
    public bool LeftElsewhere { get; init; }

    /// <summary>The link to its address as last heard of.</summary>
    public LinkState Link { get; init; }

    /// <summary>When the link broke, or the node went down in silence; <see cref="Never"/> once it has proved itself again.</summary>
    public long BrokenMono { get; init; } = Never;

    /// <summary>How it broke.</summary>
    public string LinkDetail { get; init; } = "";

    /// <summary>The last sign of life of any kind, steady clock.</summary>
    public long HeardMono { get; init; } = Never;

    /// <summary>The same, wall clock; 0 = never. Kept apart, as the clocks may drift over days.</summary>
    public long HeardMs { get; init; }

    /// <summary>The last live sample, steady clock.</summary>
    public long SampleMono { get; init; } = Never;

    /// <summary>The same, wall clock; 0 = never.</summary>
    public long SampleMs { get; init; }

    /// <summary>Another seed that its live samples reach; null = none.</summary>
    public string? SeenBy { get; init; }

    /// <summary>A sample came since it last had to prove itself: it is up, not joining.</summary>
    public bool Confirmed { get; init; }

    /// <summary>The next transition to up or joining names a new process as its reason.</summary>
    public bool Restarted { get; init; }

    /// <summary>
    /// Time of a hello after an absence of the node or the seed, while no sample has followed: until one does, the state from
    /// before still holds. Steady clock.
    /// </summary>
    public long ReturnedMono { get; init; } = Never;

    /// <summary>Known from before the seed's own absence, or from the seed that judged before, and not heard of since.</summary>
    public bool Awaited { get; init; }

    /// <summary>Since when a seed has watched without a pause, steady clock.</summary>
    public long WatchedSinceMono { get; init; } = Never;

    /// <summary>Announced absence, wall clock.</summary>
    public long MaintenanceFromMs { get; init; }

    /// <summary>End of the maintenance, wall clock; 0 = none announced.</summary>
    public long MaintenanceToMs { get; init; }

    /// <summary>Why the operator announced the maintenance.</summary>
    public string MaintenanceWhy { get; init; } = "";

    /// <summary>Is an absence announced for this instant of the wall clock?</summary>
    public bool InMaintenance(long wallMs) => wallMs >= MaintenanceFromMs && wallMs < MaintenanceToMs;

    /// <summary>Since when silence counts against it: its last sign of life, or the time the seed began to look.</summary>
    public long SilentSinceMono => Math.Max(HeardMono, WatchedSinceMono);

    /// <summary>
    /// Nothing interrupted the contact, so whatever comes from its address is from the process that introduced itself. After a break
    /// or an absence of the seed only a hello or a sample proves which process is there.
    /// </summary>
    public bool SameProcess => !Awaited && HeardMono != Never && BrokenMono == Never;

    /// <summary>
    /// It is back, but its first sample is still awaited. Only what is new to the fleet is joining: the moment between a hello and a
    /// sample is no state of its own for a node that is known, and counts as what it was before.
    /// </summary>
    public bool IsReturning(long monoMs, AvailabilityTiming timing) =>
        ReturnedMono != Never && (Judged == AvailabilityState.AvailabilityUnknown
            ? monoMs - WatchedSinceMono < timing.ReturnGraceMs
            : monoMs - ReturnedMono <= timing.OverdueMs);

    /// <summary>First-hand: it was heard of a moment ago.</summary>
    public bool IsAlive(long monoMs, AvailabilityTiming timing) => SameProcess && monoMs - SilentSinceMono <= timing.OverdueMs;
}
