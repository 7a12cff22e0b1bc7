using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Finds names and labels in rules and mutes that match no known node or check. These are warnings rather than errors because a node may
/// join later. Exclusion patterns are not validated.
/// </summary>
/// <param name="subjects">All known nodes and checks.</param>
internal sealed class UnmatchedNameFinder(RuleSet rules, IReadOnlyList<AlertSubject> subjects)
{
    private readonly Scope _nodeScope = new("node", [AlertSubject.Seed, .. subjects.Where(s => !s.IsCheck)]);
    private readonly Scope _checkScope = new("check", [.. subjects.Where(s => s.IsCheck)]);
    private readonly Scope _combinedScope = new("node or check", [AlertSubject.Seed, .. subjects]);

    /// <summary>Queries a running seed for its nodes and checks.</summary>
    /// <exception cref="UserError">The seed does not respond.</exception>
    public static async Task<UnmatchedNameFinder> ReadAsync(SeedLink link, RuleSet rules)
    {
        var fleet = new FleetState();
        await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
        return Create(rules, fleet, await link.GetChecksAsync().ConfigureAwait(false));
    }

    public static UnmatchedNameFinder Create(RuleSet rules, FleetState fleet, ChecksFrame checks)
    {
        return new UnmatchedNameFinder(
            rules,
            [
                .. fleet.Rows.Select(n =>
                    new AlertSubject(n.Id, n.Name, n.Identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal))),
                .. checks.Checks.Select(s =>
                    new AlertSubject(
                        AlertSubject.CheckPrefix + s.Name, s.Name, s.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal))),
                .. checks.Paused.Select(AlertSubject.ForPausedCheck),
            ]);
    }

    /// <summary>Returns one warning per unmatched name, prefixed with its key path in the rules file.</summary>
    public IEnumerable<string> FindInRules() =>
    [
        .. rules.Rules.SelectMany(FindIn),
        .. rules.Routes.SelectMany((route, i) => PrefixWithPath(
            $"routes[{i}].match",
            route.Labels.Keys.SelectMany(key => route.Labels.Find(key)!.Included.Select(p => ValidateAlertField(key, p))))),
        .. rules.MaintenanceSchedules.SelectMany(schedule => PrefixWithPath($"maintenance.{schedule.Name}.nodes", FindIn(schedule.Nodes))),
        .. PrefixWithPath("quota", rules.Quotas.Select(quota => _nodeScope.ValidateName(quota.Nodes))),
    ];

    public IEnumerable<string> FindIn(NodeSelector selector) => _combinedScope.ValidateSelector(selector);

    public IEnumerable<string> FindIn(SetMute mute) => mute.Labels
        .Concat([KeyValuePair.Create("rule", mute.Rule), KeyValuePair.Create("node", mute.Node)])
        .Where(field => field.Value.Length > 0)
        .Select(field => ValidateAlertField(field.Key, field.Value))
        .OfType<string>();

    private static IEnumerable<string> PrefixWithPath(string path, IEnumerable<string?> warnings) =>
        warnings.OfType<string>().Select(warning => $"{path}: {warning}");

    private IEnumerable<string> FindIn(Rule rule)
    {
        var path = $"rules.{HoconPath.Render([rule.Name])}";
        var scope = rule.Condition is CheckCondition ? _checkScope : _nodeScope;
        return PrefixWithPath($"{path}.nodes", scope.ValidateSelector(rule.Nodes))
            .Concat(rule.Overrides.SelectMany(o => PrefixWithPath($"{path}.overrides", scope.ValidateSelector(o.Nodes))));
    }

    /// <summary>Validates a pattern for a key of <see cref="AlertFields"/>.</summary>
    private string? ValidateAlertField(string key, string pattern)
    {
        if (key == "node")
        {
            return _combinedScope.ValidateName(pattern);
        }

        if (key == "rule")
        {
            var names = rules.Rules.Select(r => r.Name).Append(Rule.ReceiverFailureRuleName);
            return UnmatchedNameWarnings.ForRule(pattern, names);
        }

        return UnmatchedNameWarnings.ForAlertLabel(
            key,
            pattern,
            [.. _combinedScope.Subjects.Select(s => s.Labels), .. rules.Rules.Select(r => r.Labels)],
            rules.Rules.Select(r => r.Metric),
            rules.Rules.Any(r => r.Condition is QueryCondition));
    }

    private sealed record Scope(string SubjectKind, IReadOnlyList<AlertSubject> Subjects)
    {
        public string? ValidateName(string pattern) => UnmatchedNameWarnings.ForName(SubjectKind, pattern, Subjects.Select(s => s.Name));

        public IEnumerable<string> ValidateSelector(NodeSelector selector) =>
            UnmatchedNameWarnings.ForSelector(SubjectKind, selector, Subjects, s => s.Name, s => s.Labels);
    }
}
