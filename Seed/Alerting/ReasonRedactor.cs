using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Alerting;

/// <summary>Redacts out-of-scope node names and node counts from stored reasons and alert texts.</summary>
/// <remarks>
/// Current check reasons are structured; see <see cref="Fleet.CheckReason"/>. The journal stores plain text, including text from earlier
/// releases, so the patterns must also match the older wording. Any name that is not currently in scope is redacted, including the
/// names of renamed and removed nodes.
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
