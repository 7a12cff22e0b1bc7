namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats the warning for a pattern that matches none of the known values. Each method returns null if a value matches.</summary>
internal static class UnmatchedNameWarnings
{
    public static string? ForName(string subjectKind, string pattern, IEnumerable<string> names) =>
        Create($"no {subjectKind} matches \"{pattern}\"", pattern, names, NamePattern.MatchesHost);

    public static string? ForLabel(string subjectKind, string key, string pattern, IEnumerable<string> values) =>
        Create($"no {subjectKind} has the label {key}={pattern}", pattern, values, NamePattern.Matches);

    public static string? ForRule(string pattern, IEnumerable<string> names) =>
        Create($"no rule matches \"{pattern}\"", pattern, names, NamePattern.Matches);

    private static string? Create(string warning, string pattern, IEnumerable<string> values, Func<string, string, bool> matches) =>
        values.Any(value => matches(pattern, value))
            ? null
            : warning + SpellingSuggester.FormatHint(pattern, values.Where(v => v.Length > 0).Distinct());
}
