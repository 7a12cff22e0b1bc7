using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;
using static ClusterMonitor.Seed.Api.Boards.Explorer.ExplorerCatalog;

namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <param name="Function">The name that users choose, such as <c>average</c>.</param>
/// <param name="By">The labels that are kept.</param>
internal sealed record Combination(string Function, ImmutableArray<string> By)
{
    public const string Each = "each";

    public static readonly string[] Functions = ["sum", "average", "max", "min"];

    /// <exception cref="UsageError">The text is invalid.</exception>
    public static Combination Parse(string text)
    {
        var words = ExplorerQueryBuilder.SplitTerms(text.Replace('(', ' ').Replace(')', ' '));

        // Keywords ignore case, as in PromQL, but label names do not.
        var labelsStart = Array.FindIndex(words, word => word.Equals("by", StringComparison.OrdinalIgnoreCase)) + 1;
        words = [.. words.Select((word, i) => i == 0 || i < labelsStart ? word.ToLowerInvariant() : word)];
        if (words is ["by", ..])
        {
            words = ["sum", .. words];
        }
        else if (words is ["avg", .. var rest])
        {
            words = ["average", .. rest];
        }

        return words switch
        {
            [] or [Each] => new(Each, []),
            [var function] when Functions.Contains(function) => new(function, []),
            [var function, "by", _, ..] when Functions.Contains(function) =>
                new(function, [.. words[2..].Select(ExplorerQueryBuilder.GetLabelName)]),
            _ => throw new UsageError(
                $"cannot combine by \"{FreeTextTruncator.Truncate(text)}\"; use each, sum, average, max or min, or for example sum by dc"),
        };
    }

    public override string ToString() => By.IsEmpty ? Function : $"{Function} by {string.Join(", ", By)}";
}

/// <summary>Converts the choices of the explorer to PromQL.</summary>
internal static partial class ExplorerQueryBuilder
{
    public const string Window = "$__rate_interval";

    public static string[] SplitTerms(string text) => text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Splits at the spaces and commas outside double quotes, so that <c>site="New York"</c> is one term.</summary>
    public static IEnumerable<string> SplitQuotedTerms(string text) => QuotedTerm().Matches(text).Select(match => match.Value);

    public static string GetLabelName(string key) => InvalidLabelCharacter().Replace(key, "_");

    /// <summary>Reads a name pattern, <c>LABEL=PATTERN</c> or <c>LABEL!=PATTERN</c>. An excluded pattern starts with <c>!</c>.</summary>
    /// <exception cref="UsageError">The term has no label before its equals sign.</exception>
    public static (string Label, string Pattern) ParseTerm(string term)
    {
        if (term.Split('=', 2, StringSplitOptions.TrimEntries) is not [var key, var value])
        {
            return (NodeLabel, term);
        }

        var label = key.Trim('!');
        return label.Length > 0
            ? (GetLabelName(label), (label == key ? "" : "!") + value.Trim('"', '\''))
            : throw new UsageError($"invalid term \"{FreeTextTruncator.Truncate(term)}\"; use a name such as web-*, or LABEL=VALUE");
    }

    /// <summary>Patterns for the same label are alternatives, and all labels must match, as in the node selector of a rule.</summary>
    /// <param name="ignoreNodeCase">Whether node names need a case-insensitive match, which makes the query harder to read.</param>
    /// <param name="averageGauges">Whether a step covers many samples, so that the last one would not represent it.</param>
    public static string Build(
        CatalogMetric metric,
        IEnumerable<(string Label, string Pattern)> terms,
        Combination combination,
        bool ignoreNodeCase = false,
        bool averageGauges = false)
    {
        var matchers = terms.Concat(metric.Attribute is var (key, value) ? [(key, value)] : []).Distinct()
            .GroupBy(term => (term.Item1, IsExcluded: term.Item2.StartsWith('!')), term => term.Item2.TrimStart('!'))
            .Select(g => FormatMatcher(g.Key.Item1, g.Key.IsExcluded, [.. g], ignoreNodeCase && g.Key.Item1 == NodeLabel))
            .ToList();
        var selector = matchers.Count == 0 ? metric.QueryName : $"{metric.QueryName}{{{string.Join(", ", matchers)}}}";
        var series = metric.IsCounter ? $"rate({selector}[{Window}])" : averageGauges ? $"avg_over_time({selector}[{Window}])" : selector;
        var function = combination.Function == "average" ? "avg" : combination.Function;
        return function == Combination.Each ? series
            : combination.By.IsEmpty ? $"{function}({series})"
            : $"{function} by ({string.Join(", ", combination.By)}) ({series})";
    }

    /// <summary>Returns the selector for a stored gauge, which no node has to report.</summary>
    public static string BuildSelector(string gauge, IEnumerable<(string Label, string Pattern)> terms) => Build(
        new CatalogMetric(gauge, gauge.Replace('.', '_'), IsCounter: false, Unit: "", Description: ""),
        terms,
        new Combination(Combination.Each, []),
        ignoreNodeCase: true);

    /// <summary>
    /// Returns the metric of an expression that only selects, smooths and aggregates one metric, and therefore keeps its unit.
    /// </summary>
    public static (string Name, bool IsRate)? FindSingleMetric(string expression)
    {
        var words = Token().Matches(Arguments().Replace(expression, " ")).Select(match => match.Value).ToList();
        var isRate = words.RemoveAll(word => word is "rate" or "irate") > 0;
        words.RemoveAll(word => word is "sum" or "avg" or "min" or "max" or "topk" or "bottomk" or "avg_over_time" or "min_over_time"
            or "max_over_time" or "last_over_time");
        return words is [var name] ? (name, isRate) : null;
    }

    private static string FormatMatcher(string label, bool isExcluded, List<string> patterns, bool ignoreCase)
    {
        if (patterns is [var only] && !ignoreCase && !only.AsSpan().ContainsAny('*', '?'))
        {
            return $"{label}{(isExcluded ? "!=" : "=")}{LabelSet.Quote(only)}";
        }

        var alternatives = patterns.Select(
            pattern => RegexSymbol().Replace(pattern, match => match.Value switch { "*" => ".*", "?" => ".", var other => $@"\{other}" }));
        return $"{label}{(isExcluded ? "!~" : "=~")}{LabelSet.Quote((ignoreCase ? "(?i)" : "") + string.Join('|', alternatives))}";
    }

    [GeneratedRegex("""(?:"[^"]*"?|[^\s,"])+""", RegexOptions.NonBacktracking)]
    private static partial Regex QuotedTerm();

    [GeneratedRegex("^[0-9]|[^A-Za-z0-9_]")]
    private static partial Regex InvalidLabelCharacter();

    [GeneratedRegex(@"[\\.+*?()|\[\]{}^$]")]
    private static partial Regex RegexSymbol();

    /// <summary>Matches label matchers, windows, groupings, offsets and the count of <c>topk</c>.</summary>
    [GeneratedRegex(@"\{[^}]*\}|\[[^\]]*\]|\b(by|without)\s*\([^)]*\)|\boffset\s+\w+|\(\s*\d+\s*,", RegexOptions.NonBacktracking)]
    private static partial Regex Arguments();

    [GeneratedRegex(@"[\w:]+|[^\s()]")]
    private static partial Regex Token();
}
