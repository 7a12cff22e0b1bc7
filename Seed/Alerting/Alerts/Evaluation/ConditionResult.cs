using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>A condition transition, with the details needed to create or update an alert.</summary>
/// <param name="Attributes">The attributes of the series, such as the mount point.</param>
/// <param name="Unit">The unit of the value, or an empty string.</param>
/// <param name="Text">The rendered alert text, or an empty string if the transition has none.</param>
/// <param name="SinceMonotonicMs">The start of the current phase, in monotonic milliseconds.</param>
/// <param name="Reason">
/// The resolution reason for <see cref="ConditionTransition.Cleared"/> and <see cref="ConditionTransition.Removed"/>.
/// </param>
internal sealed record ConditionResult(
    ConditionState Condition,
    ConditionTransition Step,
    AlertSubject Node,
    ImmutableArray<KeyValuePair<string, string>> Attributes,
    string Unit,
    string Text,
    long SinceMonotonicMs,
    string Reason)
{
    public string SeedImpairment { get; init; } = "";

    public bool IsReportedFailure { get; init; }

    public string CheckTitle { get; init; } = "";

    /// <inheritdoc cref="CheckStatusChanged.FailingSinceMs"/>
    public long? FailingSinceMs { get; init; }

    /// <summary>Creates an alert without an ID.</summary>
    /// <param name="sinceMs">The time at which the condition became true, in Unix milliseconds.</param>
    public AlertInfo ToAlert(AlertState state, long sinceMs) => new()
    {
        Rule = Condition.Rule.Name,
        NodeId = Condition.Key.NodeId,
        Node = Node.Name,
        Instance = Condition.Key.Instance,
        Severity = Condition.Rule.Severity,
        State = state,
        Text = Text,
        SeedImpairment = SeedImpairment,
        IsReportedFailure = IsReportedFailure,
        CheckTitle = CheckTitle,
        Unit = Unit,
        Metric = Condition.Rule.Metric,
        IsQuery = Condition.Rule.Condition is QueryCondition,
        MachineId = Node.HostNodeId,
        SinceMs = Math.Min(sinceMs, FailingSinceMs ?? sinceMs),
        Labels = { Node.MergeLabels(Condition.Rule) },
        Attributes = { Attributes.ToDictionary() },
    };
}

internal sealed record AlertSubject(string Id, string Name, ImmutableSortedDictionary<string, string> Labels)
{
    /// <summary>The prefix that distinguishes check IDs from node IDs.</summary>
    public const string CheckPrefix = "service:";

    public bool IsCheck => Id.StartsWith(CheckPrefix, StringComparison.Ordinal);

    /// <summary>The ID of the node that hosts the checked service, or an empty string if unknown.</summary>
    public string HostNodeId { get; init; } = "";

    public static AlertSubject ForPausedCheck(PausedCheck check) =>
        new(CheckPrefix + check.Name, check.Name, check.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal));

    public static AlertSubject Seed { get; } = new(AlertKey.SeedNode, AlertKey.SeedNode, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Returns the labels for an alert. Rule labels override node labels.</summary>
    public ImmutableSortedDictionary<string, string> MergeLabels(Rule rule) => Labels.SetItems(rule.Labels);
}
