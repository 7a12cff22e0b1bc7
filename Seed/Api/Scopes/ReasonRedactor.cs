using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Removes the names and counts of nodes outside a scope from the reasons that the seed generates.</summary>
/// <remarks>
/// Reasons are stored as text, so the patterns also cover the wording of earlier releases. A name is kept only if it is in the scope, which
/// also hides nodes that have since been renamed or removed.
/// </remarks>
internal static partial class ReasonRedactor
{
    private const string Name = @"(?<name>[^\s,;:()]+)";
    private const string NameList = $@"{Name}(?:, {Name})*(?: and \d+ more)?";

    /// <summary>Redacts the reason for the state of a node or check, or an alert text that includes such a reason.</summary>
    public static string Redact(string text, ScopeMatcher scope)
    {
        text = LocationListRegex().Replace(text, match => FormatLocations(match, scope));
        text = NodePhraseRegex().Replace(text, match => scope.ContainsNodeName(match.Groups["name"].Value) ? match.Value : "");
        text = SeedRegex().Replace(text, match => scope.ContainsNodeName(match.Groups["name"].Value) ? match.Value : "reporting");
        text = RenameRegex().Replace(text, match => scope.ContainsCheck(match.Groups["name"].Value) ? match.Value : "check removed");
        return NodeCountRegex().Replace(text, "");
    }

    private static string FormatLocations(Match match, ScopeMatcher scope)
    {
        var names = string.Join(", ", match.Groups["name"].Captures.Select(c => c.Value).Where(scope.ContainsNodeName));
        return names.Length == 0 ? "" : match.Value.EndsWith(')') ? $" (from {names})" : $" from {names}";
    }

    [GeneratedRegex($@" \(from {NameList}\)| from {NameList}(?=: )", RegexOptions.ExplicitCapture)]
    private static partial Regex LocationListRegex();

    [GeneratedRegex(
        $@"\b(?:node|its machine) {Name} is [a-z -]+; |\bmaintenance of {Name}; |(?<=no agent can (?:run this check|look): ){Name}: ",
        RegexOptions.ExplicitCapture)]
    private static partial Regex NodePhraseRegex();

    [GeneratedRegex($"(?:reporting to|its samples reach) seed {Name}", RegexOptions.ExplicitCapture)]
    private static partial Regex SeedRegex();

    [GeneratedRegex($"check renamed to {Name}|its check is called {Name} now", RegexOptions.ExplicitCapture)]
    private static partial Regex RenameRegex();

    [GeneratedRegex(
        @"; (?:OK|fine) from \d+ others?|(?<=\b(?:OK|fine)) from \d+ (?:location|place)s?"
            + @"|(?<=the seed appears to be isolated|the seed's own line is cut): [^;]*")]
    private static partial Regex NodeCountRegex();
}
