using Hocon;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Filters nodes by space-separated terms, all of which must match. <c>web</c> matches part of the name, address or OS. <c>rack=a7</c>
/// matches a label, with an optional trailing <c>*</c>. <c>state:down</c> matches a state. <c>cpu&gt;80</c> or <c>rx&gt;10MB</c> compares a
/// summary metric. <c>version:1.2</c> matches the agent's version. A leading <c>!</c> negates a term. Double quotes enclose spaces.
/// </summary>
internal sealed class NodeFilter
{
    private const string VersionPrefix = "version:";

    private static readonly FilterFields<FleetRow> Fields = new(
        "node",
        ["up", "suspect", "unreachable", "down", "joining", "left", "maintenance", "unknown", FleetRow.RetiringState],
        $"use state:, version:, LABEL=VALUE, or < and > with {string.Join(", ", SummaryColumn.All.Select(column => column.FilterWord))}",
        static row => row.Identity.Labels.Keys)
    {
        IsComparable = static field => SummaryColumn.Find(field) is not null,
    };

    private readonly FilterTerms<FleetRow> _terms;

    private NodeFilter(string text)
    {
        Text = text;
        _terms = new FilterTerms<FleetRow>(
            text,
            Fields,
            static (row, prefix) => row.StateKey.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
                || row.DisplayStateName.StartsWith(prefix, StringComparison.OrdinalIgnoreCase),
            static (row, key) => row.Identity.Labels.TryGetValue(key, out var value) ? value : null,
            MatchesText,
            static term => TryParseVersion(term) ?? TryParseComparison(term));
    }

    public static NodeFilter None { get; } = new("");

    public string Text { get; }

    public static NodeFilter Parse(string text) => new(text);

    public bool Matches(FleetRow row) => _terms.Matches(row);

    /// <inheritdoc cref="FilterTerms{T}.FindError"/>
    public string? FindError(IReadOnlyCollection<FleetRow> rows) => _terms.FindError(rows);

    private static bool MatchesText(FleetRow row, string term) =>
        Contains(row.Name, term) || Contains(row.Identity.Address, term) || Contains(row.Identity.Os, term)
        || (term.AsSpan().ContainsAny('*', '?') && NamePattern.MatchesHost(term, row.Name));

    /// <summary>Matches whole components, so that 1.2 matches 1.2.3 but not 1.20.0.</summary>
    private static Func<FleetRow, bool>? TryParseVersion(string term) =>
        term.StartsWith(VersionPrefix, StringComparison.OrdinalIgnoreCase) && term[VersionPrefix.Length..].TrimEnd('*', '.') is var prefix
            ? row => row.Identity.AgentVersion is var version && version.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
                && (prefix.Length == 0 || version.Length == prefix.Length || !char.IsAsciiDigit(version[prefix.Length]))
            : null;

    private static Func<FleetRow, bool>? TryParseComparison(string term)
    {
        var operatorIndex = term.AsSpan().IndexOfAny('<', '>');
        if (operatorIndex <= 0 || SummaryColumn.Find(term[..operatorIndex]) is not { } column
            || !TryParseThreshold(term[(operatorIndex + 1)..], column.Unit, out var threshold))
        {
            return null;
        }

        // Unknown values are NaN and match neither comparison.
        return term[operatorIndex] == '>' ? row => row.GetValue(column) > threshold : row => row.GetValue(column) < threshold;
    }

    /// <summary>Parses a threshold. Ratios are specified in percent, and rates as sizes such as <c>10MB</c>.</summary>
    private static bool TryParseThreshold(string text, string unit, out double threshold)
    {
        if (unit == "By/s")
        {
            var isSize = HoconUnits.TrySize(text, out var bytes);
            threshold = bytes;
            return isSize;
        }

        var isNumber = double.TryParse(text.TrimEnd('%'), NumberStyles.Float, CultureInfo.InvariantCulture, out threshold);
        if (unit == "1")
        {
            threshold /= 100;
        }

        return isNumber;
    }

    private static bool Contains(string text, string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);
}
