using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats warnings for patterns that match none of the known values.</summary>
internal static class UnmatchedNameWarnings
{
    public static string? ForName(string subjectKind, string pattern, IEnumerable<string> names) =>
        Create($"no {subjectKind} matches \"{pattern}\"", pattern, names, NamePattern.MatchesHost);

    public static string? ForLabel(string subjectKind, string key, string pattern, IEnumerable<string> values) =>
        Create($"no {subjectKind} has the label {key}={pattern}", pattern, values, NamePattern.Matches);

    /// <summary>
    /// Validates a label pattern of a route or mute. These patterns also match alert attributes, which are not validated because mounts
    /// and containers are transient.
    /// </summary>
    /// <param name="labels">The labels of each node, check and rule.</param>
    /// <param name="metrics">The metrics that the rules evaluate.</param>
    public static string? ForAlertLabel(
        string key, string pattern, List<IReadOnlyDictionary<string, string>> labels, IEnumerable<string> metrics, bool hasQueryRules)
    {
        // The attributes of custom metrics and of query results are unknown.
        var hasUnknownAttributes = hasQueryRules || metrics.Any(m => m.Length > 0 && !KnownMetric.All.ContainsKey(m));
        var mayBeAttribute = key == "receiver"
            || KnownMetric.All.Values.Any(m => m.Attributes.Contains(key))
            || (!labels.Exists(l => l.ContainsKey(key)) && hasUnknownAttributes);
        return mayBeAttribute ? null : ForLabel("node, check or rule", key, pattern, labels.Select(l => l.GetValueOrDefault(key, "")));
    }

    public static string? ForRule(string pattern, IEnumerable<string> names) =>
        Create($"no rule matches \"{pattern}\"", pattern, names, NamePattern.Matches);

    /// <summary>Returns a warning for each include pattern that matches no subject.</summary>
    public static IEnumerable<string> ForSelector<T>(
        string subjectKind,
        NodeSelector selector,
        IEnumerable<T> subjects,
        Func<T, string> getName,
        Func<T, IReadOnlyDictionary<string, string>> getLabels) =>
        selector.Name.Included.Select(pattern => ForName(subjectKind, pattern, subjects.Select(getName)))
            .Concat(
                from key in selector.Labels.Keys
                from pattern in selector.Labels.Find(key)!.Included
                where $"{key}={pattern}" != KubernetesSetup.ReaderLabel // A default rule selects it, even in a fleet without Kubernetes.
                select ForLabel(subjectKind, key, pattern, subjects.Select(s => getLabels(s).GetValueOrDefault(key, ""))))
            .OfType<string>();

    public static string? ForComponent(ComponentSource component, List<FleetRow> nodes, List<string> checks)
    {
        if (component.Check.Length + component.Node.Length == 0)
        {
            return nodes.Exists(NodeFilter.Parse(component.Nodes).Matches) ? null : $"no node matches \"{component.Nodes}\"";
        }

        var (noun, name, names, comparer) = component.Check.Length > 0
            ? ("check", component.Check, checks, StringComparer.Ordinal)
            : ("node", component.Node, nodes.ConvertAll(n => n.Name), StringComparer.OrdinalIgnoreCase);

        // Checks are named after their host by default, so a common mistake is to omit the domain.
        var qualifiedName = names.Find(n => n.StartsWith(name + ".", StringComparison.OrdinalIgnoreCase));
        return names.Contains(name, comparer) ? null
            : $"{noun} \"{name}\" not "
                + $"found{(qualifiedName is null ? SpellingSuggester.FormatHint(name, names) : $"; did you mean {qualifiedName}?")}";
    }

    private static string? Create(string warning, string pattern, IEnumerable<string> values, Func<string, string, bool> matches) =>
        values.Any(value => matches(pattern, value))
            ? null
            : warning + SpellingSuggester.FormatHint(pattern, values.Where(v => v.Length > 0).Distinct());
}
