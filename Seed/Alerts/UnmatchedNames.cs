using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Finds names and labels in rules and silences that match no known node or service. They are warnings, not errors, because a node may
/// join later. Patterns that exclude are not checked.
/// </summary>
/// <param name="subjects">All known nodes and services.</param>
internal sealed class UnmatchedNames(RuleSet rules, IReadOnlyList<AlertSubject> subjects)
{
    private readonly Scope _nodes = new("node", [AlertSubject.Seed, .. subjects.Where(s => !s.IsService)]);
    private readonly Scope _services = new("service", [.. subjects.Where(s => s.IsService)]);
    private readonly Scope _all = new("node or service", [AlertSubject.Seed, .. subjects]);

    /// <summary>Asks a running seed for its nodes and services.</summary>
    /// <exception cref="UserError">It does not answer.</exception>
    public static async Task<UnmatchedNames> ReadAsync(SeedLink link, RuleSet rules)
    {
        var fleet = new FleetState();
        await link.ReadAsync(fleet).ConfigureAwait(false);
        var checks = await link.AskAsync<ChecksFrame>(new ChecksPull()).ConfigureAwait(false);
        return new UnmatchedNames(
            rules,
            [
                .. fleet.Rows.Select(n =>
                    new AlertSubject(n.Id, n.Name, n.Identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal))),
                .. checks.Services.Select(s =>
                    new AlertSubject(AlertSubject.ServicePrefix + s.Name, s.Name, s.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal))),
            ]);
    }

    /// <summary>One line for each, which starts with its key in the rules file.</summary>
    public IEnumerable<string> InRules() =>
    [
        .. rules.Rules.SelectMany(In),
        .. rules.Routes.SelectMany((route, i) => At(
            $"routes[{i}].match", route.Labels.Keys.SelectMany(key => route.Labels.Of(key)!.Included.Select(p => OfAlertField(key, p))))),
        .. rules.Maintenance.SelectMany(plan => At($"maintenance.{plan.Name}.nodes", In(plan.Nodes))),
        .. At("quota", rules.Quotas.Select(quota => _nodes.OfName(quota.Nodes))),
    ];

    public IEnumerable<string> In(NodeSelector selector) => _all.Of(selector);

    public IEnumerable<string> In(SetSilence silence) => silence.Labels
        .Concat([KeyValuePair.Create("rule", silence.Rule), KeyValuePair.Create("node", silence.Node)])
        .Where(field => field.Value.Length > 0)
        .Select(field => OfAlertField(field.Key, field.Value))
        .OfType<string>();

    private static IEnumerable<string> At(string path, IEnumerable<string?> warnings) =>
        warnings.OfType<string>().Select(warning => $"{path}: {warning}");

    private static string? Unmatched(string warning, string pattern, IEnumerable<string> values, Func<string, string, bool> matches) =>
        values.Any(value => matches(pattern, value)) ? null : warning + DidYouMean.Hint(pattern, values.Where(v => v.Length > 0).Distinct());

    private static string? OfLabel(string noun, string key, string pattern, IEnumerable<string> values) =>
        Unmatched($"no {noun} has the label {key}={pattern}", pattern, values, NamePattern.Matches);

    private IEnumerable<string> In(Rule rule)
    {
        var path = $"rules.{HoconPath.Render([rule.Name])}";
        var scope = rule.Condition is ServiceCondition ? _services : _nodes;
        return At($"{path}.nodes", scope.Of(rule.Nodes)).Concat(rule.Overrides.SelectMany(o => At($"{path}.overrides", scope.Of(o.Nodes))));
    }

    /// <summary>For a key of <see cref="AlertFields"/>. Attributes are not checked: mounts and containers come and go.</summary>
    private string? OfAlertField(string key, string pattern)
    {
        if (key == "node")
        {
            return _all.OfName(pattern);
        }

        if (key == "rule")
        {
            var names = rules.Rules.Select(r => r.Name).Append(Rule.ReceiverBroken);
            return Unmatched($"no rule matches \"{pattern}\"", pattern, names, NamePattern.Matches);
        }

        var labels = _all.Subjects.Select(s => s.Labels).Concat(rules.Rules.Select(r => r.Labels)).ToList();

        // The attributes of custom metrics are not known here.
        var mayBeAttribute = key == AlertLifecycle.Receiver
            || KnownMetric.All.Values.Any(m => m.Attributes.Contains(key))
            || (!labels.Exists(l => l.ContainsKey(key))
                && rules.Rules.Any(r => r.Metric.Length > 0 && !KnownMetric.All.ContainsKey(r.Metric)));
        return mayBeAttribute ? null : OfLabel("node, service or rule", key, pattern, labels.Select(l => l.GetValueOrDefault(key, "")));
    }

    private sealed record Scope(string Noun, IReadOnlyList<AlertSubject> Subjects)
    {
        public string? OfName(string pattern) =>
            Unmatched($"no {Noun} matches \"{pattern}\"", pattern, Subjects.Select(s => s.Name), NamePattern.MatchesHost);

        public IEnumerable<string> Of(NodeSelector selector) => selector.Name.Included.Select(OfName)
            .Concat(
                from key in selector.Labels.Keys
                from pattern in selector.Labels.Of(key)!.Included
                select OfLabel(Noun, key, pattern, Subjects.Select(s => s.Labels.GetValueOrDefault(key, ""))))
            .OfType<string>();
    }
}
