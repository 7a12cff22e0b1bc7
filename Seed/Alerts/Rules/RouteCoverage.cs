namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Finds alerts that match no route. A route without receivers counts as a match, because it drops alerts on purpose.</summary>
internal static class RouteCoverage
{
    private const int MaxListedRules = 8;

    private enum Coverage
    {
        None,
        DependsOnLabels,
        Full,
    }

    /// <summary>At most two warnings per severity. Empty without receivers, which has its own warning.</summary>
    public static IEnumerable<string> Warnings(RuleSet rules) => rules.Receivers.IsEmpty ? [] :
        from rule in rules.Rules
        from severity in rule.Overrides.Select(o => o.Severity ?? rule.Severity).Append(rule.Severity).Distinct()
        let coverage = rules.Routes.Select(route => CoverageOf(route, rule, severity)).DefaultIfEmpty(Coverage.None).Max()
        where coverage != Coverage.Full
        group rule.Name by (Coverage: coverage, Severity: severity) into gap
        orderby gap.Key.Coverage, gap.Key.Severity descending
        select Warning(gap.Key.Coverage, gap.Key.Severity, [.. gap]);

    private static Coverage CoverageOf(Route route, Rule rule, Severity severity)
    {
        if (!route.Rule.Fit(rule.Name) || !(route.Severities.IsEmpty || route.Severities.Contains(severity)))
        {
            return Coverage.None;
        }

        // Only the rule's own labels are known here; the others come from the node or the metric.
        return route.Labels.Keys
            .Select(key => !rule.Labels.TryGetValue(key, out var value) ? Coverage.DependsOnLabels
                : route.Labels.Of(key)!.Fit(value) ? Coverage.Full
                : Coverage.None)
            .DefaultIfEmpty(Coverage.Full)
            .Min();
    }

    private static string Warning(Coverage coverage, Severity severity, List<string> names)
    {
        var listed = string.Join(", ", names.Take(MaxListedRules))
            + (names.Count > MaxListedRules ? $" and {names.Count - MaxListedRules} more rules" : "");
        var problem = coverage == Coverage.None
            ? "match no route, so no notification is sent"
            : "match a route only for some nodes or labels; no notification is sent for the others";
        return $"routes: {severity.Word()} alerts of {listed} {problem}. "
            + "Add a last route { receivers = NAME }, or { receivers = [] } to drop them on purpose";
    }
}
