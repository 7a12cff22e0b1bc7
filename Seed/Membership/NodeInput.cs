namespace ClusterMonitor.Seed.Membership;

/// <summary>Something that a seed learns about one node. What <see cref="NodeStateMachine"/> is fed with.</summary>
internal abstract record NodeInput
{
    private NodeInput()
    {
    }

    /// <summary>The agent's hello was accepted.</summary>
    internal sealed record Hello(ulong Incarnation) : NodeInput;

    /// <summary>A live sample arrived: first-hand evidence.</summary>
    internal sealed record Sample(ulong Incarnation) : NodeInput;

    /// <summary>Its link last brought something at <paramref name="AtMonoMs"/>.</summary>
    internal sealed record Heard(long AtMonoMs) : NodeInput;

    /// <summary>A link to it was opened.</summary>
    internal sealed record LinkOpened : NodeInput;

    /// <summary>The link to it broke; <paramref name="Detail"/> in an operator's words.</summary>
    internal sealed record LinkClosed(string Detail) : NodeInput;

    /// <summary>The agent ends, and said so.</summary>
    internal sealed record Goodbye : NodeInput;

    /// <summary>An operator announced an absence, by the wall clock; an end in the past ends it.</summary>
    internal sealed record Maintenance(long FromMs, long ToMs, string Why) : NodeInput;

    /// <summary>The seed itself was held up for a moment (stopped, starved): silence in that time is not the node's.</summary>
    internal sealed record WatchResumed(long HeldUpMs) : NodeInput;

    /// <summary>No seed was watching in this time (wall clock).</summary>
    internal sealed record SeedAbsent(long FromMs, long ToMs) : NodeInput;

    /// <summary>Seeds watched all the time, and another one of them judges from now on.</summary>
    internal sealed record TakenOver : NodeInput;

    /// <summary>
    /// Evidence of other seeds: <paramref name="By"/> gets its live samples, or (null) none does and <paramref name="Left"/> is
    /// true if one got its goodbye.
    /// </summary>
    internal sealed record Elsewhere(string? By, bool Left, ulong Incarnation) : NodeInput;

    /// <summary>Nothing new was heard; time has passed.</summary>
    internal sealed record Tick : NodeInput
    {
        /// <summary>The only one.</summary>
        public static Tick Now { get; } = new();
    }
}
