using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Implements the syntax that <see cref="NodeFilter"/> and <see cref="CheckFilter"/> have in common.</summary>
internal sealed partial class FilterTerms<T>
{
    private const string StatePrefix = "state:";

    private readonly List<(Func<T, bool> Predicate, bool IsNegated)> _terms = [];

    /// <param name="hasState">Returns whether the state of an item starts with a prefix.</param>
    /// <param name="getLabel">Returns the value of a label, or null if it is missing.</param>
    /// <param name="containsText">Returns whether an item matches a term without special syntax.</param>
    /// <param name="tryParse">Parses any additional kind of term, and returns null for other terms.</param>
    public FilterTerms(
        string text,
        Func<T, string, bool> hasState,
        Func<T, string, string?> getLabel,
        Func<T, string, bool> containsText,
        Func<string, Func<T, bool>?>? tryParse = null)
    {
        foreach (var term in TermRegex().Matches(text).Select(match => match.Value))
        {
            var isNegated = term.Length > 1 && term[0] == '!';
            var unquoted = QuotedRegex().Replace(
                isNegated ? term[1..] : term, match => match.Groups[1].Value.Replace("\"\"", "\"", StringComparison.Ordinal));
            _terms.Add((Parse(unquoted), isNegated));
        }

        Func<T, bool> Parse(string term)
        {
            if (term.StartsWith(StatePrefix, StringComparison.OrdinalIgnoreCase))
            {
                var prefix = term[StatePrefix.Length..];
                return item => hasState(item, prefix);
            }

            return tryParse?.Invoke(term) ?? (term.Split('=', 2) is [[_, ..] key, var pattern]
                ? item => getLabel(item, key) is { } value && MatchesValue(value, pattern)
                : item => containsText(item, term));
        }
    }

    public bool Matches(T item)
    {
        foreach (var (predicate, isNegated) in _terms)
        {
            if (predicate(item) == isNegated)
            {
                return false;
            }
        }

        return true;
    }

    private static bool MatchesValue(string value, string pattern) => pattern.EndsWith('*')
        ? value.AsSpan().StartsWith(pattern.AsSpan(..^1), StringComparison.OrdinalIgnoreCase)
        : value.Equals(pattern, StringComparison.OrdinalIgnoreCase);

    /// <summary>The closing quote is optional, because a filter is applied while it is being typed.</summary>
    [GeneratedRegex("""(?:"[^"]*"?|[^\s"])+""")]
    private static partial Regex TermRegex();

    /// <summary>As in CSV, two quotes inside quotes represent one.</summary>
    [GeneratedRegex("\"((?:[^\"]|\"\")*)\"?")]
    private static partial Regex QuotedRegex();
}
