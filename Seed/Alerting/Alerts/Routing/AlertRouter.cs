using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <param name="AfterMs">The escalation delay, or 0 for the initial step.</param>
/// <param name="RepeatIntervalMs">The reminder interval in milliseconds, or 0 to disable reminders.</param>
internal sealed record DestinationStep(long AfterMs, ImmutableArray<string> Receivers, long RepeatIntervalMs);

/// <param name="GroupKey">Identifies the initial receivers and the values by which alerts are grouped. It is stored with the group.</param>
internal sealed record Destination(string GroupKey, ImmutableArray<DestinationStep> Steps)
{
    /// <summary>Identifies the escalation steps and reminder intervals. Alerts share a group only if their policies are equal.</summary>
    public string Policy => field ??=
        string.Join(';', Steps.Select(step => $"{step.AfterMs} {step.RepeatIntervalMs} {string.Join(',', step.Receivers)}"));
}

internal static class AlertRouter
{
    private const string OwnerPlaceholder = "{owner}";

    /// <summary>Returns one destination for each distinct set of initial receivers.</summary>
    public static List<Destination> GetDestinations(AlertInfo alert, RuleSet rules)
    {
        List<Destination> destinations = [];
        foreach (var destination in GetRouteDestinations(alert, rules))
        {
            var index = destinations.FindIndex(other => other.GroupKey == destination.GroupKey);
            if (index < 0)
            {
                destinations.Add(destination);
            }
            else
            {
                destinations[index] = Combine(destinations[index], destination);
            }
        }

        return destinations;
    }

    /// <summary>Returns why the routes send the first notification of an alert to nobody, or null if they notify somebody.</summary>
    public static AlertSuppression? ExplainMissingReceivers(AlertInfo alert, RuleSet rules)
    {
        if (FindPausedReceivers(alert, rules) is { Count: > 0 } paused)
        {
            return new AlertSuppression { Kind = MuteKinds.Paused, Reason = DelayReasons.FormatPause(paused) };
        }

        // Without any receiver, notifications are not in use. A receiver failure needs no route, because it has a fallback.
        var routes = GetMatchingRoutes(alert, rules).ToList();
        if (rules.Receivers.IsEmpty || ReceiverFailureAlerts.GetReceiver(alert) is not null
            || routes.Exists(route => !route.Steps[0].Receivers.IsEmpty))
        {
            return null;
        }

        var reason = routes is [.., { Continue: false } last] ? DelayReasons.FormatDrop(last.Name) : DelayReasons.NoRoute;
        return new AlertSuppression { Kind = MuteKinds.NotRouted, Reason = reason };
    }

    /// <summary>Returns the paused receivers of the alert's routes, or none if the first notification reaches somebody else.</summary>
    private static IReadOnlyList<string> FindPausedReceivers(AlertInfo alert, RuleSet rules)
    {
        if (rules.PausedReceivers.IsEmpty || GetRouteDestinations(alert, rules).Any(destination => !destination.Steps[0].Receivers.IsEmpty))
        {
            return [];
        }

        // If all receivers are paused, there is no default route.
        var names = rules.Routes.IsEmpty && rules.Receivers.IsEmpty
            ? rules.PausedReceivers
            : GetMatchingRoutes(alert, rules).SelectMany(route => route.Steps[0].Receivers).Where(rules.PausedReceivers.Contains);
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }

    private static IEnumerable<Route> GetMatchingRoutes(AlertInfo alert, RuleSet rules)
    {
        foreach (var route in rules.Routes.Where(route => Matches(route, alert)))
        {
            yield return route;
            if (!route.Continue)
            {
                yield break;
            }
        }
    }

    private static IEnumerable<Destination> GetRouteDestinations(AlertInfo alert, RuleSet rules)
    {
        var failedReceiver = ReceiverFailureAlerts.GetReceiver(alert);
        var hasDestination = false;
        foreach (var route in GetMatchingRoutes(alert, rules))
        {
            var steps = route.Steps
                .Select(s => new DestinationStep(s.AfterMs, ResolveReceivers(s, alert, rules, failedReceiver), route.RepeatIntervalMs))
                .ToImmutableArray();
            if (!steps[0].Receivers.IsEmpty)
            {
                hasDestination = true;
                yield return new Destination(GetGroupKey(alert, rules.Grouping, steps[0].Receivers), steps);
            }
            else if (route.Steps[0].Receivers.Any(rules.PausedReceivers.Contains) && steps.Any(step => !step.Receivers.IsEmpty))
            {
                // Keep escalating even if the initial receivers are paused. The group key includes paused receivers so that it stays
                // stable.
                yield return new Destination(GetGroupKey(alert, rules.Grouping, route.Steps[0].Receivers), steps);
            }
        }

        if (!hasDestination && failedReceiver is not null
            && rules.Receivers.Keys.Where(r => r != failedReceiver).ToImmutableArray() is { IsEmpty: false } otherReceivers)
        {
            // A receiver failure must not go unnoticed, so fall back to all other receivers.
            yield return CreateFallback(alert, rules.Grouping, otherReceivers);
        }

        if (failedReceiver is not null && rules.Receivers.ContainsKey(failedReceiver) && rules.GetRecipients(failedReceiver).Length > 1)
        {
            // Notify the receiver's healthy recipients of its failing ones, because there may be no other receiver.
            yield return CreateFallback(alert, rules.Grouping, [failedReceiver]);
        }
    }

    private static Destination CreateFallback(AlertInfo alert, GroupingConfig grouping, ImmutableArray<string> receivers) =>
        new(GetGroupKey(alert, grouping, receivers), [new DestinationStep(0, receivers, grouping.RepeatIntervalMs)]);

    /// <summary>Combines two routes with the same initial receivers, who get one notification and the more frequent reminders.</summary>
    private static Destination Combine(Destination first, Destination second)
    {
        long[] intervalsMs = [first.Steps[0].RepeatIntervalMs, second.Steps[0].RepeatIntervalMs];
        var initial = first.Steps[0] with { RepeatIntervalMs = intervalsMs.Where(intervalMs => intervalMs > 0).DefaultIfEmpty().Min() };
        var escalations = first.Steps.Skip(1).Concat(second.Steps.Skip(1)).OrderBy(step => step.AfterMs);
        return new Destination(first.GroupKey, [initial, .. escalations]);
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
