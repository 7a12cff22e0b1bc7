using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <param name="GroupKey">The grouping key. Alerts with the same key that fire together share one notification.</param>
/// <param name="RepeatIntervalMs">The reminder interval in milliseconds, or 0 to disable reminders.</param>
internal sealed record Destination(string GroupKey, ImmutableArray<EscalationStep> Steps, long RepeatIntervalMs);

internal static class AlertRouter
{
    private const string OwnerPlaceholder = "{owner}";

    public static IEnumerable<Destination> GetDestinations(AlertInfo alert, RuleSet rules)
    {
        var failedReceiver = AlertLifecycle.GetFailedReceiver(alert);
        var hasDestination = false;
        foreach (var route in rules.Routes)
        {
            if (!Matches(route, alert))
            {
                continue;
            }

            var steps = route.Steps.Select(s => s with { Receivers = ResolveReceivers(s, alert, rules, failedReceiver) })
                .ToImmutableArray();
            if (!steps[0].Receivers.IsEmpty)
            {
                hasDestination = true;
                yield return new Destination(GetGroupKey(alert, rules.Grouping, steps[0].Receivers), steps, route.RepeatIntervalMs);
            }
            else if (route.Steps[0].Receivers.Any(rules.PausedReceivers.Contains) && steps.Any(step => !step.Receivers.IsEmpty))
            {
                // Keep escalating even if the initial receivers are paused. The group key includes paused receivers so that it stays
                // stable.
                yield return new Destination(GetGroupKey(alert, rules.Grouping, route.Steps[0].Receivers), steps, route.RepeatIntervalMs);
            }

            if (!route.Continue)
            {
                break;
            }
        }

        if (!hasDestination && failedReceiver is not null
            && rules.Receivers.Keys.Where(r => r != failedReceiver).ToImmutableArray() is { IsEmpty: false } otherReceivers)
        {
            // A receiver failure must not go unnoticed, so fall back to all other receivers.
            yield return new Destination(
                GetGroupKey(alert, rules.Grouping, otherReceivers),
                [new EscalationStep(0, otherReceivers)],
                rules.Grouping.RepeatIntervalMs);
        }

        if (failedReceiver is not null && rules.Receivers.ContainsKey(failedReceiver) && rules.GetRecipients(failedReceiver).Length > 1)
        {
            // Notify the receiver's healthy recipients of its failing ones, because there may be no other receiver.
            yield return new Destination(
                GetGroupKey(alert, rules.Grouping, [failedReceiver]),
                [new EscalationStep(0, [failedReceiver])],
                rules.Grouping.RepeatIntervalMs);
        }
    }

    private static bool Matches(Route route, AlertInfo alert) =>
        route.Rule.Matches(alert.Rule)
        && (route.Severities.IsEmpty || route.Severities.Contains(alert.Severity))
        && route.Labels.Matches(key => AlertFields.GetValue(alert, key));

    private static ImmutableArray<string> ResolveReceivers(EscalationStep step, AlertInfo alert, RuleSet rules, string? failedReceiver)
    {
        var names = step.Receivers.Select(r => r == OwnerPlaceholder ? AlertFields.GetValue(alert, "owner") : r)
            .Where(rules.Receivers.ContainsKey).ToList();
        if (names.Count == 0 && step.Receivers.Contains(OwnerPlaceholder))
        {
            // Notify all receivers if the node has no known owner.
            names.AddRange(rules.Receivers.Keys);
        }

        return [.. names.Where(n => n != failedReceiver).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Failures that the seed itself may have caused form one group, regardless of the configured grouping.</summary>
    private static string GetGroupKey(AlertInfo alert, GroupingConfig grouping, ImmutableArray<string> receivers)
    {
        var values = alert.SeedImpairment.Length > 0
            ? [alert.SeedImpairment]
            : grouping.GroupBy.Select(key => key == "node" ? alert.NodeId : AlertFields.GetValue(alert, key));
        return string.Join('\n', values.Prepend(string.Join(',', receivers)));
    }
}
