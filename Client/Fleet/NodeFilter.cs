using Hocon;

namespace ClusterMonitor.Client;

/// <summary>
/// Filters nodes by words that must all match. <c>web</c> is part of the name, address or system;
/// <c>rack=a7</c> a label (a trailing <c>*</c> matches any rest); <c>state:down</c> a state; <c>cpu&gt;80</c>, <c>mem&lt;50</c>,
/// <c>load&gt;4</c>, <c>rx&gt;10MB</c> numbers of the summary; a leading <c>!</c> negates a word.
/// </summary>
internal sealed class NodeFilter
{
    private readonly List<Func<FleetRow, bool>> _words = [];

    private NodeFilter(string text) => Text = text;

    public static NodeFilter None { get; } = new("");

    public string Text { get; }

    public static NodeFilter Parse(string text)
    {
        var filter = new NodeFilter(text);
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var inverted = word.Length > 1 && word[0] == '!';
            var test = Word(inverted ? word[1..] : word);
            filter._words.Add(inverted ? row => !test(row) : test);
        }

        return filter;
    }

    public bool Matches(FleetRow row)
    {
        foreach (var word in _words)
        {
            if (!word(row))
            {
                return false;
            }
        }

        return true;
    }

    private static Func<FleetRow, bool> Word(string word)
    {
        if (word.StartsWith("state:", StringComparison.OrdinalIgnoreCase))
        {
            var state = word[6..];
            return row => row.State.Word().StartsWith(state, StringComparison.OrdinalIgnoreCase);
        }

        return Comparison(word) ?? Label(word)
            ?? (row => Contains(row.Name, word) || Contains(row.Identity.Address, word) || Contains(row.Identity.Os, word));
    }

    private static Func<FleetRow, bool>? Label(string word)
    {
        var equals = word.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0)
        {
            return null;
        }

        var key = word[..equals];
        var value = word[(equals + 1)..];
        return value.EndsWith('*')
            ? row => row.Identity.Labels.TryGetValue(key, out var has) && has.StartsWith(value[..^1], StringComparison.OrdinalIgnoreCase)
            : row => row.Identity.Labels.TryGetValue(key, out var has) && has.Equals(value, StringComparison.OrdinalIgnoreCase);
    }

    private static Func<FleetRow, bool>? Comparison(string word)
    {
        var at = word.AsSpan().IndexOfAny('<', '>');
        if (at <= 0 || SummaryColumn.Find(word[..at]) is not { } column || !TryLimit(word[(at + 1)..], column.Unit, out var limit))
        {
            return null;
        }

        // An unknown value is neither more nor less.
        return word[at] == '>' ? row => row.ValueOf(column) > limit : row => row.ValueOf(column) < limit;
    }

    /// <summary>Shares are given in percent, rates as sizes such as <c>10MB</c>.</summary>
    private static bool TryLimit(string text, string unit, out double limit)
    {
        if (unit == "By/s")
        {
            var isSize = HoconUnits.TrySize(text, out var bytes);
            limit = bytes;
            return isSize;
        }

        var isNumber = double.TryParse(text.TrimEnd('%'), NumberStyles.Float, CultureInfo.InvariantCulture, out limit);
        limit = unit == "1" ? limit / 100 : limit;
        return isNumber;
    }

    private static bool Contains(string text, string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);
}
