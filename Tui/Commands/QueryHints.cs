using System.Text.RegularExpressions;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Explains common mistakes in a PromQL expression.</summary>
internal static partial class QueryHints
{
    private const int MaxNames = 20;

    private static readonly string[] Keywords =
        ["and", "or", "unless", "atan2", "bool", "offset", "group_left", "group_right", "inf", "nan"];

    /// <summary>Returns text to append to the error, or an empty string.</summary>
    public static string FormatSyntaxHint(string expression, PromQLError error) =>
        error.HasPosition && PercentageRegex().IsMatch(expression[..Math.Min(error.Position, expression.Length)])
            ? "; % is the modulo operator, so write 80% as 0.8"
            : "";

    /// <summary>Returns a warning for each metric of a valid expression that no node reports.</summary>
    public static async Task<List<string>> FindUnknownMetricsAsync(PromQLRequest query, Func<PromQLRequest, Task<PromQLResult>> send)
    {
        List<string> names =
        [
            .. TokenRegex().Matches(query.Expression).Select(match => match.Groups["name"].Value)
                .Where(name => name.Length > 0 && !Keywords.Contains(name, StringComparer.OrdinalIgnoreCase))
                .Distinct().Take(MaxNames),
        ];
        if (names.Count == 0 || await ListNamesAsync(names).ConfigureAwait(false) is not { Error: null, Warnings.Count: 0 } known)
        {
            return [];
        }

        names.RemoveAll(known.Strings.Contains);
        if (names.Count == 0)
        {
            return [];
        }

        // The aliases of node_exporter are listed only if a pattern contains their prefix.
        var all = await ListNamesAsync(["{__name__=~'.+'}", "{__name__=~'node_.+'}"]).ConfigureAwait(false);
        return names.ConvertAll(name => all.Strings.Contains($"{name}_total")
            ? $"no node reports {name}; did you mean {name}_total?"
            : $"no node reports {name}{SpellingSuggester.FormatHint(name, all.Strings)}");

        Task<PromQLResult> ListNamesAsync(List<string> selectors) => send(new PromQLRequest
        {
            Operation = PromQLOperation.LabelValues,
            Label = "__name__",
            Selectors = { selectors },
            StartMs = query.StartMs,
            EndMs = query.EndMs,
        });
    }

    [GeneratedRegex(@"\d%\s*$")]
    private static partial Regex PercentageRegex();

    // Every alternative before the last skips words that are not metric names.
    [GeneratedRegex(
        """
        "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | `[^`]*` | \#.* | \[[^\]]*\] | \d[\w.]*
        | \w+\s*(?:=~|!~|=(?!=)|!=(?=\s*["'`]))
        | (?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)
        | \w+(?=\s*\(|\s+(?:by|without)\b)
        | (?<name>[a-z_:][\w:]*)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TokenRegex();
}
