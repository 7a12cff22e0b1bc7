using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Implements the syntax that <see cref="NodeFilter"/> and <see cref="CheckFilter"/> have in common.</summary>
internal sealed partial class FilterTerms<T>
{
    private const string StatePrefix = "state:";
    private const int MaxListedLabels = 10;

    private readonly List<Term> _terms = [];
    private readonly FilterFields<T> _fields;

    /// <param name="hasState">Returns whether the state of an item starts with a prefix.</param>
    /// <param name="getLabel">Returns the value of a label, or null if it is missing.</param>
    /// <param name="containsText">Returns whether an item matches a term without special syntax.</param>
    /// <param name="tryParse">Parses any additional kind of term, and returns null for other terms.</param>
    public FilterTerms(
        string text,
        FilterFields<T> fields,
        Func<T, string, bool> hasState,
        Func<T, string, string?> getLabel,
        Func<T, string, bool> containsText,
        Func<string, Func<T, bool>?>? tryParse = null)
    {
        _fields = fields;
        foreach (var term in TermRegex().Matches(text).Select(match => match.Value))
        {
            var isNegated = term.Length > 1 && term[0] == '!';
            var unquoted = QuotedRegex().Replace(
                isNegated ? term[1..] : term, match => match.Groups[1].Value.Replace("\"\"", "\"", StringComparison.Ordinal));
            var specialPredicate = tryParse?.Invoke(unquoted);
            _terms.Add(new Term(unquoted, specialPredicate ?? Parse(unquoted), isNegated, IsValid: specialPredicate is not null));
        }

        Func<T, bool> Parse(string term)
        {
            if (term.StartsWith(StatePrefix, StringComparison.OrdinalIgnoreCase))
            {
                var prefix = term[StatePrefix.Length..];
                return item => hasState(item, prefix);
            }

            return term.Split('=', 2) is [[_, ..] key, var pattern]
                ? item => getLabel(item, key) is { } value && MatchesValue(value, pattern)
                : item => containsText(item, term);
        }
    }

    public bool Matches(T item)
    {
        foreach (var term in _terms)
        {
            if (term.Predicate(item) == term.IsNegated)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Describes the first term that matches no item because it names an unknown field, state or label. Returns null if there is none. The
    /// web UI has the same rule in js/nodes/filter.js, and the tests compare the two.
    /// </summary>
    public string? FindError(IReadOnlyCollection<T> items) => _terms
        .Where(term => !term.IsValid && !items.Any(term.Predicate))
        .Select(term => DescribeError(term, items))
        .FirstOrDefault(error => error is not null);

    private string? DescribeError(Term term, IReadOnlyCollection<T> items)
    {
        if (FieldRegex().Match(term.Text) is not { Success: true } match)
        {
            var isFieldName = _fields.TextFields.Contains(term.Text, StringComparer.OrdinalIgnoreCase) || _fields.IsComparable(term.Text);
            return isFieldName ? $"the field \"{term.Text}\" needs a value; {_fields.Usage}" : null;
        }

        var (field, separator, value) = (match.Groups["field"].Value, match.Groups["separator"].Value, match.Groups["value"].Value);
        if (term.Text.StartsWith(StatePrefix, StringComparison.OrdinalIgnoreCase))
        {
            return _fields.States.Concat(_fields.StateAliases).Any(state => state.StartsWith(value, StringComparison.OrdinalIgnoreCase))
                ? null
                : $"unknown state \"{value}\"; the states are {string.Join(", ", _fields.States)}";
        }

        if (separator == "=")
        {
            // Excluding a label is useful even while no item has it.
            var keys = items.SelectMany(_fields.GetLabelKeys).Distinct().Order(StringComparer.Ordinal).ToList();
            var labels = string.Join(", ", keys.Take(MaxListedLabels)) + (keys.Count > MaxListedLabels ? " and more" : "");
            var isField = field is "state" or "status" or "version" || _fields.TextFields.Contains(field) || _fields.IsComparable(field);
            var hint = keys.Count == 0 || isField ? _fields.Usage : $"the labels are {labels}";
            return term.IsNegated || items.Count == 0 || keys.Contains(field)
                ? null
                : $"no {_fields.Noun} has the label \"{field}\"; {hint}";
        }

        if (_fields.TextFields.Contains(field))
        {
            return $"invalid term \"{term.Text}\"; {_fields.Usage}";
        }

        if (separator != ":" && _fields.IsComparable(field) && NumberRegex().IsMatch(value))
        {
            var unit = field.Equals(NodeProperty.Full.Key, StringComparison.OrdinalIgnoreCase) ? "h" : "GiB";
            return $"missing unit in \"{term.Text}\"; write it like {term.Text}{unit}";
        }

        return separator != ":" && _fields.IsComparable(field)
            ? $"invalid comparison \"{term.Text}\"; write it like cpu>80, rx<10MB, ram>8GiB or full<2d"
            : $"unknown field \"{field}\"; {_fields.Usage}";
    }

    private static bool MatchesValue(string value, string pattern) => pattern.EndsWith('*')
        ? value.AsSpan().StartsWith(pattern.AsSpan(..^1), StringComparison.OrdinalIgnoreCase)
        : value.Equals(pattern, StringComparison.OrdinalIgnoreCase);

    /// <summary>Host names with a port and URLs are text, so the field of a colon consists of letters and is not a URL scheme.</summary>
    [GeneratedRegex("^(?:(?<field>[A-Za-z_]+)(?<separator>:)(?!//)|(?<field>[^=<>:]+)(?<separator>[=<>]))(?<value>.*)$")]
    private static partial Regex FieldRegex();

    [GeneratedRegex(@"^[0-9]+(\.[0-9]+)?$")]
    private static partial Regex NumberRegex();

    /// <summary>The closing quote is optional, because a filter is applied while it is being typed.</summary>
    [GeneratedRegex("""(?:"[^"]*"?|[^\s"])+""")]
    private static partial Regex TermRegex();

    /// <summary>As in CSV, two quotes inside quotes represent one.</summary>
    [GeneratedRegex("\"((?:[^\"]|\"\")*)\"?")]
    private static partial Regex QuotedRegex();

    /// <param name="IsValid">True if the caller parsed the term, which is then not an error even if it matches nothing.</param>
    private sealed record Term(string Text, Func<T, bool> Predicate, bool IsNegated, bool IsValid);
}
