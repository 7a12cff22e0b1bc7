using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>The values that a rule's words may name.</summary>
internal static class AlertTemplateValues
{
    private const int MostNamed = 8;

    public static string? Of(string name, NodeConditions node, RuleInstance? check, ConditionState progress) => name switch
    {
        "node" => node.Face.Name,
        "rule" => progress.Rule.Name,
        "severity" => progress.Rule.Severity.Word(),
        "instance" => progress.Key.Instance,
        "state" => node.State.Word(),
        "reason" => node.Reason,
        "warning" when node.Warning is { Text.Length: > 0 } warning => warning.Text,
        "standing" => node.State is AvailabilityState.AvailabilityUp || node.Reason.Length == 0
            ? node.State.Word()
            : $"{node.State.Word()}: {node.Reason}",
        "collectors" => string.Join(", ", node.Collectors.Take(MostNamed)),
        "value" => Quantity.Say(progress.Value, check?.Target.Unit ?? ""),
        "limit" => progress.Rule.Condition.Limit is { } limit ? Quantity.Say(limit, check?.Target.Unit ?? "") : null,
        "trend" => check?.Trend?.Say(progress.Value, progress.Rule.Condition.Goal),
        _ => check?.Target.Attributes.FirstOrDefault(a => a.Key == name).Value
            ?? progress.Rule.Labels.GetValueOrDefault(name) ?? node.Face.Labels.GetValueOrDefault(name),
    };
}
