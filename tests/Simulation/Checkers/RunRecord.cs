namespace ClusterMonitor.Simulation.Checkers;

/// <summary>An invariant that must hold in every run. Implementations must be registered in <see cref="CheckerCatalog"/>.</summary>
internal interface IChecker
{
    /// <summary>
    /// Returns a description of each violation. Called after all faults have ended and the fleet has had time to recover.
    /// </summary>
    IEnumerable<string> Check(RunRecord run);
}

internal static class CheckerCatalog
{
    public static IReadOnlyList<IChecker> All { get; } =
        [
            new SampleDurabilityChecker(), new TransitionContinuityChecker(), new FalseOutageChecker(), new ReportingNodeIsUpChecker(),
            new LiveSampleGapChecker(), new NotificationDeliveryChecker(), new CheckAvailabilityChecker(), new MissedOutageChecker(),
            new RecordedTimeChecker(),
        ];
}

internal sealed record RunRecord(IReadOnlyList<TraceEntry> Entries)
{
    /// <summary>The time allowed for recovery after a fault, which covers an actor system restart including backoff.</summary>
    private static readonly TimeSpan RecoveryPeriod = TimeSpan.FromSeconds(25);

    public IReadOnlyList<AgentRecord> Agents { get; init; } = [];

    /// <summary>All blocks in the seed's journal, in write order.</summary>
    public IReadOnlyList<BlockRecord> Blocks { get; init; } = [];

    /// <summary>All persisted node state transitions after clock corrections, in write order for each node.</summary>
    public IReadOnlyList<StateChanged> NodeTransitions { get; init; } = [];

    /// <summary>All persisted state transitions of the simulated check, in write order.</summary>
    public IReadOnlyList<StateChanged> CheckTransitions { get; init; } = [];

    public IReadOnlyList<FaultWindow> FaultWindows { get; init; } = [];

    /// <summary>The true time at which the run started, or null if the seed's clock is wrong at the end of the run.</summary>
    public DateTimeOffset? StartTime { get; init; }

    /// <summary>The simulated time at which the run ended.</summary>
    public TimeSpan EndTime { get; init; }

    /// <summary>
    /// Returns true if neither the host nor the seed was affected by a fault, or recovering from one, during the interval.
    /// </summary>
    public bool IsHealthy(string host, TimeSpan from, TimeSpan to) =>
        !FaultWindows.Any(t => (t.Host == host || t.Host == Fleet.SeedHost) && t.From <= to && t.To >= from - RecoveryPeriod);

    public bool HasActorCrash(TimeSpan from, TimeSpan to) =>
        FaultWindows.Any(t => t.Host == FaultWindow.Actors && t.From <= to && t.To >= from);
}

/// <summary>The final state of one agent process.</summary>
/// <param name="IsRunning">Whether the process is running at the end of the run.</param>
/// <param name="SampleCount">The number of samples collected. Samples are numbered from 1.</param>
/// <param name="AckedSequence">The highest acknowledged block sequence number.</param>
/// <param name="SealedSequence">The highest sealed block sequence number.</param>
internal sealed record AgentRecord(
    string Host, ulong Incarnation, bool IsRunning, long SampleCount, long AckedSequence, long SealedSequence);

/// <param name="Host">The host whose journal contains the block.</param>
/// <param name="Sequence">The sequence number assigned by the agent.</param>
/// <param name="SealedBySeed">Whether the seed built the block from live samples.</param>
internal sealed record BlockRecord(string Host, ulong Incarnation, long Sequence, bool SealedBySeed, IReadOnlyList<long> SampleNumbers);
