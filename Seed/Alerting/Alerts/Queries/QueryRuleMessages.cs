using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Queries;

/// <summary>The identity and availability of a node at the start of an evaluation round.</summary>
/// <param name="IsReporting">Whether samples are arriving, or null if the seed does not know the state of the node.</param>
/// <param name="StateSinceMs">The start of the current state, in Unix milliseconds.</param>
internal sealed record QueryNode(SeriesTarget Target, IReadOnlyDictionary<string, string> Labels, bool? IsReporting, long StateSinceMs)
{
    /// <summary>
    /// Whether the node is not expected to report, like a target that service discovery has removed in Prometheus. Its series have ended,
    /// but their samples count until they leave the range.
    /// </summary>
    public bool IsAbsent { get; init; }

    public bool MayHaveSamplesSince(long timeMs) => !IsAbsent || StateSinceMs >= timeMs;
}

internal sealed record QuerySamples(IReadOnlyList<NodeSampleReceived> Samples) : ISheddable
{
    object ISheddable.Source => typeof(QuerySamples);

    /// <summary>30 s at four batches per second. One rule can occupy the actor for 5 s.</summary>
    int ISheddable.MaxQueued => 120;

    long ISheddable.EstimatedBytes => Samples.Sum(sample => sample.EstimatedBytes);
}

/// <summary>Starts an evaluation of all query rules.</summary>
/// <param name="IsStarting">Whether agents may still be reconnecting after a restart or failover of the seed.</param>
/// <param name="TimeMs">The evaluation time in Unix milliseconds, which is a multiple of <see cref="IntervalMs"/>.</param>
internal sealed record QueryRound(IReadOnlyList<Rule> Rules, IReadOnlyList<QueryNode> Nodes, bool IsStarting, long TimeMs) : ISheddable
{
    public const long IntervalMs = 10_000;

    /// <summary>The time that samples have to arrive before their round starts.</summary>
    public const long DelayMs = 2_000;

    private const long BytesPerNode = 56;

    /// <summary>Gets a value indicating whether the seed kept its connections, so that offline nodes are not about to reconnect.</summary>
    public bool AreStatesCurrent { get; init; }

    object ISheddable.Source => typeof(QueryRound);

    /// <summary>30 s of the rounds that are repeated after a rule change.</summary>
    int ISheddable.MaxQueued => 15;

    long ISheddable.EstimatedBytes => Nodes.Count * BytesPerNode;

    /// <summary>Returns the evaluation time of the last round that is due.</summary>
    public static long GetTimeMs(long nowMs) => (nowMs - DelayMs) / IntervalMs * IntervalMs;
}

/// <summary>An input series, or all series of a node, whose current value is unknown.</summary>
/// <param name="LastValueMs">The time of the last known value, in Unix milliseconds.</param>
/// <param name="IsLoading">Whether the node has values, but its ranges are about to be filled from the history.</param>
internal readonly record struct InputGap(string NodeId, LabelSet Labels, long LastValueMs, bool IsLoading = false);

/// <param name="Series">The returned series with one value each, or null if the rule failed or is waiting for data.</param>
internal sealed record QueryRuleResult(Rule Rule, IReadOnlyList<Series>? Series)
{
    /// <summary>The evaluation time in Unix milliseconds, or null if the rule was not evaluated.</summary>
    public long? TimeMs { get; init; }

    public IReadOnlyList<InputGap> Gaps { get; init; } = [];

    /// <summary>The nodes as they were named in the round, which may have started before a rename.</summary>
    public IReadOnlyDictionary<string, SeriesTarget> TargetsByName { get; init; } = ImmutableDictionary<string, SeriesTarget>.Empty;

    /// <summary>The labels of the series that are missing from a count.</summary>
    public IReadOnlyList<LabelSet> Missing { get; init; } = [];

    /// <summary>The labels of the input series whose agents may be restarting.</summary>
    public IReadOnlyList<LabelSet> RestartingInputs { get; init; } = [];

    /// <summary>The names of the absent nodes that still have samples in a range. They raise no alerts of their own.</summary>
    public IReadOnlySet<string> AbsentNodes { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>The number of series that the expression has read.</summary>
    public int InputCount { get; init; }

    /// <summary>The first warning of the evaluation, or null if there is none.</summary>
    public string? Warning { get; init; }

    public string? Error { get; init; }
}
