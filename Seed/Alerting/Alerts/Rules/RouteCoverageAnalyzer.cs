namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds alerts that match no route. A route without receivers counts as a match because it drops alerts intentionally.</summary>
internal static class RouteCoverageAnalyzer
{
    private const int MaxListedRules = 8;

    private enum Coverage
    {
        None,
        DependsOnLabels,
        Full,
    }

    /// <summary>
    /// Returns at most two warnings per severity. Returns none if no receivers are configured, because that case has a separate warning.
    /// </summary>
    public static IEnumerable<string> GetWarnings(RuleSet rules) =>
        FindGaps(rules).Select(gap => FormatWarning(gap.Key.Coverage, gap.Key.Severity, [.. gap]));

    /// <summary>Describes the alerts that match no route in a few words, most important first.</summary>
    public static IEnumerable<string> DescribeUnroutedAlerts(RuleSet rules) => FindGaps(rules).Select(gap =>
        gap.Key.Coverage == Coverage.DependsOnLabels
            ? "alerts that match no route: add a catch-all route"
            : $"{gap.Key.Severity.ToName()} alerts from {(gap.Count() == 1 ? gap.First() : $"{gap.Count()} rules")}: no route matches");

    private static IEnumerable<IGrouping<(Coverage Coverage, Severity Severity), string>> FindGaps(RuleSet rules) =>
        from rule in rules.Receivers.IsEmpty ? [] : rules.Rules
        from severity in rule.Overrides.Select(o => o.Severity ?? rule.Severity).Append(rule.Severity).Distinct()
        let coverage = rules.Routes.Select(route => GetCoverage(route, rule, severity)).DefaultIfEmpty(Coverage.None).Max()
        where coverage != Coverage.Full
        group rule.Name by (Coverage: coverage, Severity: severity) into gap
        orderby gap.Key.Coverage, gap.Key.Severity descending
        select gap;

    private static Coverage GetCoverage(Route route, Rule rule, Severity severity)
    {
        if (!route.Rule.Matches(rule.Name) || !(route.Severities.IsEmpty || route.Severities.Contains(severity)))
        {
            return Coverage.None;
        }

        // Only the rule's static labels are available here. Node and metric labels are added at evaluation time.
        return route.Labels.Keys
            .Select(key => !rule.Labels.TryGetValue(key, out var value) ? Coverage.DependsOnLabels
                : route.Labels.Find(key)!.Matches(value) ? Coverage.Full
                : Coverage.None)
            .DefaultIfEmpty(Coverage.Full)
            .Min();
    }

    private static string FormatWarning(Coverage coverage, Severity severity, List<string> names)
    {
        var listed = string.Join(", ", names.Take(MaxListedRules))
            + (names.Count > MaxListedRules ? $" and {names.Count - MaxListedRules} more" : "");
        var problem = coverage == Coverage.None
            ? "match no route, so no notification is sent"
            : "match a route only for some nodes or labels; no notification is sent for the others";
        return $"routes: {severity.ToName()} alerts from {listed} {problem}. "
            + "Add a catch-all route { receivers = NAME }, or { receivers = [] } to drop these alerts explicitly";
    }
}
