using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Configuration.Renaming;

/// <summary>Finds and edits the matchers for node names in the text of a query, which can contain board variables.</summary>
internal static partial class NodeMatcher
{
    /// <summary>Returns whether each matcher accepts the name.</summary>
    public static IEnumerable<bool> Evaluate(string query, string name)
    {
        foreach (Match matcher in MatcherRegex().Matches(query))
        {
            var value = matcher.Groups["value"].Value.Replace(@"\\", @"\", StringComparison.Ordinal);
            var isNegated = matcher.Groups["operator"].Value[0] == '!';
            yield return (IsRegex(matcher) ? MatchesRegex(value, name) : value == name) != isNegated;
        }
    }

    /// <summary>Replaces a name that is the value of a matcher, or one of the alternatives of its regular expression.</summary>
    public static string Rename(string query, string oldName, string newName) => MatcherRegex().Replace(query, matcher =>
    {
        var value = matcher.Groups["value"];
        var renamed = value.Value == oldName ? newName : value.Value;
        if (IsRegex(matcher))
        {
            // Brackets escape a dot in every kind of string literal.
            var escaped = newName.Replace(".", "[.]", StringComparison.Ordinal);
            renamed = string.Join('|', value.Value.Split('|').Select(p => EscapedDotRegex().Replace(p, ".") == oldName ? escaped : p));
        }

        return query[matcher.Index..value.Index] + renamed + matcher.Groups["quote"].Value;
    });

    private static bool IsRegex(Match matcher) => matcher.Groups["operator"].Value[^1] == '~';

    private static bool MatchesRegex(string pattern, string name)
    {
        try
        {
            return Regex.IsMatch(name, $"^(?:{pattern})$", RegexOptions.NonBacktracking);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            // The pattern contains a variable, or the query is invalid and selects nothing.
            return false;
        }
    }

    [GeneratedRegex("""\b(?:node|instance)\s*(?<operator>=~|!~|!=|=)\s*(?<quote>["'`])(?<value>.*?)\k<quote>""")]
    private static partial Regex MatcherRegex();

    [GeneratedRegex(@"\\+\.|\[\.\]")]
    private static partial Regex EscapedDotRegex();
}
