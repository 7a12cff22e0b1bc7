using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <param name="Group">Alerts of one group that start together are one message.</param>
/// <param name="RepeatMs">Interval of reminders; 0 = never.</param>
internal sealed record Destination(string Group, ImmutableArray<EscalationStep> Steps, long RepeatMs);

internal static class Router
{
    private const string Owner = "{owner}";

    public static IEnumerable<Destination> Of(AlertInfo alert, RuleSet rules)
    {
        var broken = alert.Rule == Rule.ReceiverBroken ? alert.Attributes.GetValueOrDefault("receiver") : null;
        var any = false;
        foreach (var route in rules.Routes)
        {
            if (!Fits(route, alert))
            {
                continue;
            }

            var steps = route.Steps.Select(s => s with { Receivers = Receivers(s, alert, rules, broken) }).ToImmutableArray();
            if (!steps[0].Receivers.IsEmpty)
            {
                any = true;
                yield return new Destination(GroupOf(alert, rules.Grouping, steps[0].Receivers), steps, route.RepeatMs);
            }

            if (!route.Continue)
            {
                break;
            }
        }

        if (!any && broken is not null && rules.Receivers.Keys.Where(r => r != broken).ToImmutableArray() is { IsEmpty: false } others)
        {
            // That nobody hears of the rest must be heard by somebody.
            yield return new Destination(GroupOf(alert, rules.Grouping, others), [new EscalationStep(0, others)], rules.Grouping.RepeatMs);
        }
    }

    private static bool Fits(Route route, AlertInfo alert) =>
        route.Rule.Fit(alert.Rule)
        && (route.Severities.IsEmpty || route.Severities.Contains(alert.Severity))
        && route.Labels.Fit(key => AlertFields.Of(alert, key));

    private static ImmutableArray<string> Receivers(EscalationStep step, AlertInfo alert, RuleSet rules, string? broken)
    {
        var names = step.Receivers.Select(r => r == Owner ? AlertFields.Of(alert, "owner") : r).Where(rules.Receivers.ContainsKey).ToList();
        if (names.Count == 0 && step.Receivers.Contains(Owner))
        {
            // A node whose owner nobody knows: better everybody than nobody.
            names.AddRange(rules.Receivers.Keys);
        }

        return [.. names.Where(n => n != broken).Distinct(StringComparer.Ordinal)];
    }

    private static string GroupOf(AlertInfo alert, GroupingConfig plan, ImmutableArray<string> receivers) =>
        string.Join(
            '\n', plan.By.Select(key => key == "node" ? alert.NodeId : AlertFields.Of(alert, key)).Prepend(string.Join(',', receivers)));
}
