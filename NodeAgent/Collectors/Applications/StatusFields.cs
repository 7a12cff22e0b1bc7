namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The named values of a status response.</summary>
internal sealed class StatusFields(Dictionary<string, string> values)
{
    public IEnumerable<KeyValuePair<string, string>> All => values;

    /// <summary>Parses lines in the format <c>key:value</c>, ignoring other lines and the whitespace around values.</summary>
    public static StatusFields Parse(ReadOnlySpan<char> text)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in text.EnumerateLines())
        {
            if (line.IndexOf(':') is > 0 and var colon)
            {
                values[line[..colon].ToString()] = line[(colon + 1)..].Trim().ToString();
            }
        }

        return new StatusFields(values);
    }

    /// <summary>Returns NaN unless the text is a finite number.</summary>
    public static double ParseNumber(ReadOnlySpan<char> text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) && double.IsFinite(value)
            ? value
            : double.NaN;

    public string? GetText(string key) => values.GetValueOrDefault(key);

    /// <summary>Returns NaN if the field is missing or not a number.</summary>
    public double GetNumber(string key) => ParseNumber(GetText(key));
}
