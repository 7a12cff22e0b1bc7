using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>Replaces the variables in queries and titles. Unknown names are left as they are.</summary>
internal sealed partial class QueryTemplate
{
    /// <summary>The query engine extends the window further for a polled series, because only it knows the poll interval.</summary>
    private const long MinRateIntervalMs = 15_000;

    /// <summary>The same factor as in Grafana. It leaves two readings in the window if a poll fails or is late.</summary>
    private const int RateIntervalPolls = 4;

    /// <summary>Applies to a query that also uses the length of its window. It spans four scrapes at the default interval.</summary>
    private const long MinFixedRateIntervalMs = 60_000;

    /// <summary>The number of characters that variables can insert into all queries of a request.</summary>
    private const int MaxInsertedLength = 16 * PromQLLimits.MaxLength;

    private readonly Dictionary<string, (string Query, string Text)> _values = new(StringComparer.Ordinal);

    /// <summary>The single label values as regular expressions. A value from a fixed list can be a pattern itself.</summary>
    private readonly Dictionary<string, string> _escapedValues = new(StringComparer.Ordinal);
    private readonly long _rangeMs;
    private readonly long _stepMs;
    private long _insertedLength;

    public QueryTemplate(long rangeMs, long stepMs)
    {
        _rangeMs = rangeMs;
        _stepMs = stepMs;
        AddDuration("__interval", stepMs);
        AddDuration("__rate_interval", Math.Max(stepMs, MinRateIntervalMs));
        AddDuration("__range", rangeMs);

        void AddDuration(string name, long durationMs)
        {
            var seconds = Math.Max(1, durationMs / 1000);
            _values[name] = ($"{seconds}s", Durations.Format(durationMs));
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

    /// <summary>Returns a template with the same variables and another step.</summary>
    public QueryTemplate WithStep(long stepMs)
    {
        var template = new QueryTemplate(_rangeMs, stepMs);
        foreach (var (name, value) in _values)
        {
            template._values.TryAdd(name, value);
        }

        foreach (var (name, value) in _escapedValues)
        {
            template._escapedValues.Add(name, value);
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
        _values[variable.Name] = (value, selected.Count == 0 ? "all" : string.Join(", ", selected));
        if (variable is { IsMultiple: false, Label.Length: > 0 })
        {
            _escapedValues[variable.Name] = RegexSymbol().Replace(value, @"\$0");
        }
    }

    /// <exception cref="PromQLException">The values are too long for this query, or for all queries together.</exception>
    public string Expand(string query)
    {
        query = ExpandRateInterval(ExpandStepWindows(query));
        var rawStrings = StringLiteral().Matches(query).Where(match => match.ValueSpan[0] == '`').ToList();
        var patterns = PatternMatcher().Matches(query).ToList();
        var length = 0L;
        foreach (Match match in Reference().Matches(query))
        {
            length += FindValue(match)?.Length ?? 0;
            if (length > PromQLLimits.MaxLength || _insertedLength + length > MaxInsertedLength)
            {
                throw new PromQLException(
                    QueryErrorKind.BadData,
                    $"the values of the variables exceed {PromQLLimits.MaxLength >> 10} KiB in one query or {MaxInsertedLength >> 20} MiB "
                        + "in all queries; select fewer values, or set all = any");
            }
        }

        _insertedLength += length;
        return Reference().Replace(query, match => FindValue(match) ?? match.Value);

        string? FindValue(Match match)
        {
            var value = _escapedValues.TryGetValue(match.Groups["name"].Value, out var escaped) && IsInside(match, patterns)
                ? escaped
                : Find(match)?.Query;

            // A raw string has no escape sequences, except for those of the regular expression that it may contain.
            return value is null || IsInside(match, rawStrings) ? value?.Replace("`", @"\x60", StringComparison.Ordinal) : Quote(value);
        }

        static bool IsInside(Match match, List<Match> ranges) =>
            ranges.Exists(range => match.Index > range.Index && match.Index < range.Index + range.Length);

        static string Quote(string text) => text.AsSpan().ContainsAny("\\\"'\n")
            ? new StringBuilder(text).Replace(@"\", @"\\").Replace("\"", @"\x22").Replace("'", @"\x27").Replace("\n", @"\n").ToString()
            : text;
    }

    /// <summary>Expands a query whose step can be longer than that of the board, in which case it replaces <c>$__interval</c>.</summary>
    /// <exception cref="PromQLException">The values are too long for this query, or for all queries together.</exception>
    public string Expand(string query, long stepMs)
    {
        if (stepMs <= _stepMs)
        {
            return Expand(query);
        }

        var own = new QueryTemplate(0, stepMs);
        return Expand(Reference().Replace(own.ExpandStepWindows(query), match =>
            match.Groups["name"].Value is "__interval" or "__interval_s" or "__interval_ms" ? own.Expand(match.Value) : match.Value));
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

    [GeneratedRegex(@"[=!]~\s*(?:""[^""]*""|'[^']*'|`[^`]*`)", RegexOptions.NonBacktracking)]
    private static partial Regex PatternMatcher();

    [GeneratedRegex(@"""(?:[^""\\]|\\.)*""|'(?:[^'\\]|\\.)*'|`[^`]*`|#.*", RegexOptions.NonBacktracking)]
    private static partial Regex StringLiteral();

    [GeneratedRegex(@"\[\s*\$(?:__rate_interval|\{__rate_interval\})\s*\]")]
    private static partial Regex RateWindow();

    [GeneratedRegex(@"\[\s*\$(?:__interval|\{__interval\})\s*\]")]
    private static partial Regex StepWindow();

    private string ExpandStepWindows(string query) => StepWindow().Replace(query, $"[{_values["__interval"].Query}, polls=1]");

    private string ExpandRateInterval(string query)
    {
        var expanded = RateWindow().Replace(query, $"[{_values["__rate_interval"].Query}, polls={RateIntervalPolls}]");
        if (!expanded.Contains("__rate_interval", StringComparison.Ordinal))
        {
            return expanded;
        }

        var seconds = Math.Max(_stepMs, MinFixedRateIntervalMs) / 1000;
        return Reference().Replace(query, match => match.Groups["name"].Value switch
        {
            "__rate_interval" => $"{seconds}s",
            "__rate_interval_s" => $"{seconds}",
            "__rate_interval_ms" => $"{seconds * 1000}",
            _ => match.Value,
        });
    }

    private (string Query, string Text)? Find(Match match) => _values.TryGetValue(match.Groups["name"].Value, out var value) ? value : null;
}
