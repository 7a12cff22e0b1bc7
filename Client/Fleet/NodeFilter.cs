using Hocon;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Filters nodes by space-separated terms, all of which must match. <c>web</c> matches part of the name, address or OS. <c>rack=a7</c>
/// matches a label, with an optional trailing <c>*</c>. <c>state:down</c> matches a state. <c>cpu&gt;80</c> or <c>rx&gt;10MB</c> compares a
/// number. <c>version:1.2</c>, <c>os:debian</c>, <c>kernel:6.1</c> and <c>reboot:yes</c> match a property. A leading <c>!</c> negates a
/// term. Double quotes enclose spaces.
/// </summary>
internal sealed class NodeFilter
{
    private static readonly FilterFields<FleetRow> Fields = new(
        "node",
        ["up", "suspect", "unreachable", "down", "joining", "left", "maintenance", "unknown", FleetRow.RetiringState],
        "use state:, version:, os:, kernel:, reboot:yes, reboot:no, LABEL=VALUE, or < and > with "
            + $"{string.Join(", ", SummaryColumn.All.Select(column => column.FilterWord))}, cores, ram, full",
        static row => row.Identity.Labels.Keys)
    {
        IsComparable = static field => FindNumber(field) is not null,
        TextFields = ["os", "kernel", "reboot"],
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
            static term => TryParseProperty(term) ?? TryParseComparison(term));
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

    private static Func<FleetRow, bool>? TryParseProperty(string term) => term.ToLowerInvariant().Split(':', 2) switch
    {
        ["version", var version] => row => MatchesVersion(row.Identity.AgentVersion, version),
        ["kernel", var version] => row => MatchesVersion(row.Identity.Kernel, version),
        ["os", var part] => row => Contains(row.Identity.Os, part),
        ["reboot", "yes"] => static row => row.IsRebootRequired is true,
        ["reboot", "no"] => static row => row.IsRebootRequired is false,
        _ => null,
    };

    /// <summary>Matches whole components, so that 1.2 matches 1.2.3 but not 1.20.0.</summary>
    private static bool MatchesVersion(string version, string pattern)
    {
        var prefix = pattern.AsSpan().TrimEnd("*.");
        return version.AsSpan().StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            && (prefix.IsEmpty || version.Length == prefix.Length || !char.IsAsciiDigit(version[prefix.Length]));
    }

    private static Func<FleetRow, bool>? TryParseComparison(string term)
    {
        var operatorIndex = term.AsSpan().IndexOfAny('<', '>');
        if (operatorIndex <= 0 || FindNumber(term[..operatorIndex]) is not var (getValue, unit)
            || !TryParseThreshold(term[(operatorIndex + 1)..], unit, out var threshold))
        {
            return null;
        }

        // Unknown values are NaN and match neither comparison.
        return term[operatorIndex] == '>' ? row => getValue(row) > threshold : row => getValue(row) < threshold;
    }

    private static (Func<FleetRow, double> GetValue, string Unit)? FindNumber(string field) => field.ToLowerInvariant() switch
    {
        "cores" => (NodeProperty.Cores.GetNumber!, ""),
        "ram" => (NodeProperty.Ram.GetNumber!, "By"),
        "full" => (NodeProperty.Full.GetNumber!, "s"),
        _ => SummaryColumn.Find(field) is { } column ? (row => row.GetValue(column), column.Unit) : null,
    };

    /// <summary>Parses a threshold. Ratios are specified in percent, and rates as sizes such as <c>10MB</c>.</summary>
    private static bool TryParseThreshold(string text, string unit, out double threshold)
    {
        if (unit is "By" or "By/s")
        {
            var isSize = HoconUnits.TrySize(text, out var bytes);
            threshold = bytes;

            // In "ram>16", the number is not meant as bytes.
            return isSize && (unit == "By/s" || bytes == 0 || char.IsAsciiLetter(text[^1]));
        }

        if (unit == "s")
        {
            // The web UI accepts the same units.
            threshold = 0;
            if (text is not [.., >= '0' and <= '9', 's' or 'm' or 'h' or 'd'] || !char.IsAsciiDigit(text[0])
                || !HoconUnits.TryDuration(text, out var duration))
            {
                return false;
            }

            threshold = duration.TotalSeconds;
            return true;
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
