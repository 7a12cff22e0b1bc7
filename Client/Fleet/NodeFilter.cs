using Hocon;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Filters nodes by space-separated terms, all of which must match. <c>web</c> matches part of the name, address or OS. <c>rack=a7</c>
/// matches a label, with an optional trailing <c>*</c>. <c>state:down</c> matches a state. <c>cpu&gt;80</c> or <c>rx&gt;10MB</c> compares a
/// summary metric. A leading <c>!</c> negates a term.
/// </summary>
internal sealed class NodeFilter
{
    private readonly List<Func<FleetRow, bool>> _predicates = [];

    private NodeFilter(string text) => Text = text;

    public static NodeFilter None { get; } = new("");

    public string Text { get; }

    public static NodeFilter Parse(string text)
    {
        var filter = new NodeFilter(text);
        foreach (var term in text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var isNegated = term.Length > 1 && term[0] == '!';
            var predicate = ParseTerm(isNegated ? term[1..] : term);
            filter._predicates.Add(isNegated ? row => !predicate(row) : predicate);
        }

        return filter;
    }

    public bool Matches(FleetRow row)
    {
        foreach (var predicate in _predicates)
        {
            if (!predicate(row))
            {
                return false;
            }
        }

        return true;
    }

    private static Func<FleetRow, bool> ParseTerm(string term)
    {
        if (term.StartsWith("state:", StringComparison.OrdinalIgnoreCase))
        {
            var state = term[6..];
            return row => row.State.Word().StartsWith(state, StringComparison.OrdinalIgnoreCase);
        }

        return TryParseComparison(term) ?? TryParseLabel(term)
            ?? (row => Contains(row.Name, term) || Contains(row.Identity.Address, term) || Contains(row.Identity.Os, term));
    }

    private static Func<FleetRow, bool>? TryParseLabel(string term)
    {
        var separatorIndex = term.IndexOf('=', StringComparison.Ordinal);
        if (separatorIndex <= 0)
        {
            return null;
        }

        var key = term[..separatorIndex];
        var value = term[(separatorIndex + 1)..];
        return value.EndsWith('*')
            ? row =>
                row.Identity.Labels.TryGetValue(key, out var actual) && actual.StartsWith(value[..^1], StringComparison.OrdinalIgnoreCase)
            : row => row.Identity.Labels.TryGetValue(key, out var actual) && actual.Equals(value, StringComparison.OrdinalIgnoreCase);
    }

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
        threshold = unit == "1" ? threshold / 100 : threshold;
        return isNumber;
    }

    private static bool Contains(string text, string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);
}
