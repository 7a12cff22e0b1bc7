namespace ClusterMonitor.Client.Fleet;

/// <summary>Implements the syntax that <see cref="NodeFilter"/> and <see cref="CheckFilter"/> have in common.</summary>
internal sealed class FilterTerms<T>
{
    private const string StatePrefix = "state:";

    private readonly List<(Func<T, bool> Predicate, bool IsNegated)> _terms = [];

    /// <param name="getLabel">Returns the value of a label, or null if it is missing.</param>
    /// <param name="containsText">Returns whether an item matches a term without special syntax.</param>
    /// <param name="tryParse">Parses any additional kind of term, and returns null for other terms.</param>
    public FilterTerms(
        string text,
        Func<T, string> getState,
        Func<T, string, string?> getLabel,
        Func<T, string, bool> containsText,
        Func<string, Func<T, bool>?>? tryParse = null)
    {
        foreach (var term in text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var isNegated = term.Length > 1 && term[0] == '!';
            _terms.Add((Parse(isNegated ? term[1..] : term), isNegated));
        }

        Func<T, bool> Parse(string term)
        {
            if (term.StartsWith(StatePrefix, StringComparison.OrdinalIgnoreCase))
            {
                return item => getState(item).AsSpan().StartsWith(term.AsSpan(StatePrefix.Length), StringComparison.OrdinalIgnoreCase);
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
}
