using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>The identity and availability of a node at the start of an evaluation round.</summary>
/// <param name="IsReporting">Whether samples are arriving, or null if the seed does not know the state of the node.</param>
/// <param name="StateSinceMs">The start of the current state, in Unix milliseconds.</param>
internal sealed record QueryNode(SeriesTarget Target, IReadOnlyDictionary<string, string> Labels, bool? IsReporting, long StateSinceMs);

/// <param name="NowMs">The current time, in Unix milliseconds.</param>
internal sealed record QuerySamples(IReadOnlyList<NodeSampleReceived> Samples, long NowMs);

/// <summary>Starts an evaluation of all query rules.</summary>
/// <param name="IsStarting">Whether agents may still be reconnecting after a restart or failover of the seed.</param>
internal sealed record QueryRound(IReadOnlyList<Rule> Rules, IReadOnlyList<QueryNode> Nodes, bool IsStarting, long NowMs);

/// <summary>An input series, or all series of a node, whose current value is unknown.</summary>
/// <param name="LastValueMs">The time of the last known value, in Unix milliseconds.</param>
/// <param name="IsLoading">Whether the node has values, but its ranges are about to be filled from the history.</param>
internal readonly record struct InputGap(string NodeId, LabelSet Labels, long LastValueMs, bool IsLoading = false);

/// <param name="Series">The returned series with one value each, or null if the rule failed or is waiting for data.</param>
internal sealed record QueryRuleResult(Rule Rule, IReadOnlyList<Series>? Series)
{
    public IReadOnlyList<InputGap> Gaps { get; init; } = [];

    /// <summary>The number of series that the expression has read.</summary>
    public int InputCount { get; init; }

    public string? Error { get; init; }
}

/// <summary>Asks for the stored samples of one input of the query rules.</summary>
internal sealed record InputRequest(RuleInput Input, SeriesSelector Selector, IReadOnlyList<SeriesTarget> Nodes, long TimeMs)
{
    /// <summary>The series that had no value on the live stream at the time of the request.</summary>
    public IReadOnlyList<InputGap> Gaps { get; init; } = [];
}

/// <param name="Data">The series, or null if the history could not be read.</param>
internal sealed record InputResponse(InputRequest Request, SeriesSet? Data, IReadOnlySet<string> UnreadNodeIds, string? Error = null);
