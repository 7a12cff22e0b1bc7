using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>A step of a condition, with the details for people.</summary>
/// <param name="Attributes">Attributes of the metric's column, such as the mountpoint.</param>
/// <param name="Unit">Unit of the value; empty when there is none.</param>
/// <param name="Text">The rule's text; empty when it is not needed.</param>
/// <param name="SinceMonoMs">Start of the condition's phase, in milliseconds of the steady clock.</param>
/// <param name="Why">With <see cref="ConditionStep.Cleared"/> and <see cref="ConditionStep.Gone"/>: the reason for the end.</param>
internal sealed record ConditionResult(
    ConditionState Progress,
    ConditionStep Step,
    AlertSubject Node,
    ImmutableArray<KeyValuePair<string, string>> Attributes,
    string Unit,
    string Text,
    long SinceMonoMs,
    string Why)
{
    /// <summary>The alert about it, without an id.</summary>
    /// <param name="sinceMs">Start of the condition, Unix milliseconds.</param>
    public AlertInfo ToAlert(AlertState state, long sinceMs) => new()
    {
        Rule = Progress.Rule.Name,
        NodeId = Progress.Key.NodeId,
        Node = Node.Name,
        Instance = Progress.Key.Instance,
        Severity = Progress.Rule.Severity,
        State = state,
        Text = Text,
        Unit = Unit,
        Metric = Progress.Rule.Metric,
        MachineId = Node.MachineId,
        SinceMs = sinceMs,
        Labels = { Node.With(Progress.Rule) },
        Attributes = { Attributes.ToDictionary() },
    };
}

internal sealed record AlertSubject(string Id, string Name, ImmutableSortedDictionary<string, string> Labels)
{
    /// <summary>Precedes the name of a service in place of a node's id.</summary>
    public const string ServicePrefix = "service:";

    public bool IsService => Id.StartsWith(ServicePrefix, StringComparison.Ordinal);

    /// <summary>Id of the node that the service runs on; empty: unknown.</summary>
    public string MachineId { get; init; } = "";

    public static AlertSubject Seed { get; } = new(AlertKey.SeedNode, AlertKey.SeedNode, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>The labels of an alert: the rule's over the node's.</summary>
    public ImmutableSortedDictionary<string, string> With(Rule rule) => Labels.SetItems(rule.Labels);
}
