using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Boards;

/// <summary>Replaces the variables in queries and titles. Unknown names are left as they are.</summary>
internal sealed partial class QueryTemplate
{
    /// <summary>Covers at least one poll of an application or scrape of an endpoint.</summary>
    private const long MinRateIntervalMs = 15_000;

    /// <summary>The number of characters that variables can insert into all queries of a request.</summary>
    private const int MaxInsertedLength = 16 * PromQLLimits.MaxLength;

    private readonly Dictionary<string, (string Query, string Text)> _values = new(StringComparer.Ordinal);

    /// <summary>The single label values as regular expressions. A value from a fixed list can be a pattern itself.</summary>
    private readonly Dictionary<string, string> _escapedValues = new(StringComparer.Ordinal);
    private long _insertedLength;

    public QueryTemplate(long rangeMs, long stepMs)
    {
        AddDuration("__interval", stepMs);
        AddDuration("__rate_interval", Math.Max(stepMs, MinRateIntervalMs));
        AddDuration("__range", rangeMs);

        void AddDuration(string name, long durationMs)
        {
            var seconds = Math.Max(1, durationMs / 1000);
            _values[name] = ($"{seconds}s", Durations.Say(durationMs));
            _values[$"{name}_s"] = ($"{seconds}", $"{seconds}");
            _values[$"{name}_ms"] = ($"{seconds * 1000}", $"{seconds * 1000}");
        }
    }

    /// <summary>Creates a template with a plausible value for each variable, so that queries can be validated.</summary>
    public static QueryTemplate CreateSamples(IEnumerable<VariableDefinition> variables)
    {
        var template = new QueryTemplate(3_600_000, 15_000);
        foreach (var variable in variables)
        {
            template.Add(variable, [variable.Default.Concat(variable.Values).FirstOrDefault("x")]);
        }

        return template;
    }

    /// <summary>A variable with several values becomes a regular expression. Values cannot end the string that contains them.</summary>
    /// <param name="selected">The selected values. If there are none, a variable with several values matches all of them.</param>
    public void Add(VariableDefinition variable, IReadOnlyList<string> selected)
    {
        var value = !variable.IsMultiple ? string.Concat(selected.Take(1))
            : selected.Count == 0 && variable.Values.IsEmpty ? (variable.All == "nonempty" ? ".+" : ".*")
            : string.Join('|', (selected.Count == 0 ? variable.Values : selected).Select(v => RegexSymbol().Replace(v, @"\$0")));
        _values[variable.Name] = (Quote(value), selected.Count == 0 ? "all" : string.Join(", ", selected));
        if (variable is { IsMultiple: false, Label.Length: > 0 })
        {
            _escapedValues[variable.Name] = Quote(RegexSymbol().Replace(value, @"\$0"));
        }

        static string Quote(string text) => new StringBuilder(text)
            .Replace(@"\", @"\\").Replace("\"", @"\x22").Replace("'", @"\x27").Replace("\n", @"\n").ToString();
    }

    /// <exception cref="PromQLException">The values are too long for this query, or for all queries together.</exception>
    public string Expand(string query)
    {
        var patterns = PatternMatcher().Matches(query).ToList();
        var length = Reference().Matches(query).Sum(match => (long)(FindValue(match)?.Length ?? 0));
        if (length > PromQLLimits.MaxLength || _insertedLength + length > MaxInsertedLength)
        {
            throw new PromQLException(
                QueryErrorKind.BadData,
                $"the values of the variables exceed {PromQLLimits.MaxLength >> 10} KiB in one query or {MaxInsertedLength >> 20} MiB "
                    + "in all queries; select fewer values, or set all = any");
        }

        _insertedLength += length;
        return Reference().Replace(query, match => FindValue(match) ?? match.Value);

        string? FindValue(Match match) => _escapedValues.TryGetValue(match.Groups["name"].Value, out var escaped)
            && patterns.Exists(pattern => match.Index > pattern.Index && match.Index < pattern.Index + pattern.Length)
            ? escaped
            : Find(match)?.Query;
    }

    /// <summary>Truncates each value, and omits the remaining ones once the text is too long to be shown.</summary>
    public string ExpandText(string text)
    {
        var length = 0;
        return Reference().Replace(text, match =>
        {
            var value = length < FreeTextTruncator.MaxLength ? FreeTextTruncator.Truncate(Find(match)?.Text ?? match.Value) : "";
            length += value.Length;
            return value;
        });
    }

    public IEnumerable<string> FindUnknownNames(string query) =>
        Reference().Matches(query).Where(match => Find(match) is null).Select(match => match.Value);

    [GeneratedRegex(@"\$(?:(?<name>[A-Za-z_][A-Za-z0-9_]*)|\{(?<name>[A-Za-z_][A-Za-z0-9_]*)(?::\w+)?\})")]
    private static partial Regex Reference();

    [GeneratedRegex(@"[\\.+*?()|\[\]{}^$]")]
    private static partial Regex RegexSymbol();

    [GeneratedRegex(@"[=!]~\s*(?:""[^""]*""|'[^']*')", RegexOptions.NonBacktracking)]
    private static partial Regex PatternMatcher();

    private (string Query, string Text)? Find(Match match) => _values.TryGetValue(match.Groups["name"].Value, out var value) ? value : null;
}
