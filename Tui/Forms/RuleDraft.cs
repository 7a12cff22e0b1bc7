using ClusterMonitor.Tui.Fleet;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>An alert rule as entered in a form, which can be converted to a HOCON block.</summary>
internal sealed record RuleDraft
{
    private static readonly HoconOrigin Origin = new("rule", 1, 1);

    public required MetricSelection Metric { get; init; }

    /// <summary>Gets a value indicating whether the rule fires above the threshold rather than below it.</summary>
    public bool FiresAboveThreshold { get; init; } = true;

    /// <summary>Gets the threshold as entered, such as <c>90%</c>, <c>50MB</c> or <c>16</c>.</summary>
    public string Threshold { get; init; } = "";

    /// <summary>Gets the window of the moving average as entered, or an empty string to test single samples.</summary>
    public string Average { get; init; } = "";

    /// <summary>Gets how long the condition must hold before the alert fires, as entered.</summary>
    public string Duration { get; init; } = "1m";

    /// <summary>Gets the node name patterns and labels, separated by spaces or commas. <c>*</c> matches all nodes.</summary>
    public string NodePatterns { get; init; } = "*";

    public string Severity { get; init; } = "warning";

    /// <summary>Gets a generated rule name such as <c>cpu-above-90</c>.</summary>
    public string Name
    {
        get
        {
            var metric = Metric.Column?.FilterWord ?? Metric.Text.Split('{')[0].Replace("system.", "", StringComparison.Ordinal);
            var slugChars = $"{metric}-{(FiresAboveThreshold ? "above" : "below")}-{Threshold}".Select(c => char.IsAsciiLetterOrDigit(c)
                ? char.ToLowerInvariant(c)
                : '-');
            return string.Join('-', new string([.. slugChars]).Split('-', StringSplitOptions.RemoveEmptyEntries));
        }
    }

    public string ToHocon()
    {
        var fields = GetMetricFields();
        fields.Add(new(FiresAboveThreshold ? "above" : "below", CreateScalar(Threshold)));
        foreach (var (key, duration) in new[] { ("average", Average), ("for", Duration) }.Where(setting => setting.Item2.Length > 0))
        {
            fields.Add(new(key, CreateScalar(duration)));
        }

        fields.Add(new("severity", CreateScalar(Severity)));
        if (NodePatterns.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is not ([] or ["*"]) and var terms)
        {
            // Under "name", a label would be read as a name pattern.
            HoconValue nodes = CreateArray(terms);
            fields.Add(new("nodes", NodePatterns.Contains('=') ? nodes : new HoconObject([new("name", nodes)], Origin)));
        }

        fields.Add(
            new("text", CreateScalar($"{{node}}: {Metric.Title} is {{value}}, {(FiresAboveThreshold ? "above" : "below")} {{limit}}")));
        return new HoconObject(fields, Origin).ToHocon();
    }

    /// <summary>Returns the keys that select the metric: <c>metric</c>, and <c>attributes</c> and <c>sum</c> if they are needed.</summary>
    public List<KeyValuePair<string, HoconValue>> GetMetricFields()
    {
        var fields = new List<KeyValuePair<string, HoconValue>> { new("metric", CreateScalar(Metric.GetSelector().Metric)) };
        var (attributes, isSum) = GetSeriesFilter();
        if (attributes.Count > 0)
        {
            fields.Add(new("attributes", new HoconObject(attributes, Origin)));
        }

        if (isSum)
        {
            fields.Add(new("sum", CreateScalar("on")));
        }

        return fields;
    }

    /// <summary>Suggests a round threshold slightly above the current value.</summary>
    public static string SuggestThreshold(double value, string unit) => unit switch
    {
        "1" => value < 0.85 ? "90%" : "95%",
        "By/s" => FormatBytes(AreaChart.RoundUpAxisMax(Math.Max(value, 1_000_000) * 1.2)),
        _ => double.IsNaN(value) ? "" : AreaChart.RoundUpAxisMax(Math.Max(value, 1) * 1.2).ToString("0.##", CultureInfo.InvariantCulture),
    };

    private static string FormatBytes(double value) => value >= 1e9 ? $"{value / 1e9:0}GB" : $"{value / 1e6:0}MB";

    /// <summary>Selects the same series as the summary column so that the rule evaluates the value shown on screen.</summary>
    private (List<KeyValuePair<string, HoconValue>> Attributes, bool IsSum) GetSeriesFilter() => Metric.Column?.FilterWord switch
    {
        null =>
            ([.. Metric.GetSelector().Attributes
                .OrderBy(a => a.Key, StringComparer.Ordinal)
                .Select(a => new KeyValuePair<string, HoconValue>(a.Key, CreateScalar(a.Value)))], false),
        "disk" =>
            ([new(
                "type",
                CreateArray(
                    [
                        "!squashfs", "!iso9660", "!erofs", "!udf", "!cramfs", "!nfs*", "!cifs", "!smb*", "!9p", "!ceph", "!fuse.sshfs",
                    ]))], false),
        "rx" or "tx" => ([new("direction", CreateScalar(Metric.Column!.Attribute!.Value.Value)), new("device", CreateScalar("!lo"))], true),
        "read" or "write" => ([new("direction", CreateScalar(Metric.Column!.Attribute!.Value.Value))], true),
        _ => ([], false),
    };

    private static HoconScalar CreateScalar(string text) => new(text, quoted: true, Origin);

    private static HoconArray CreateArray(IEnumerable<string> values) => new([.. values.Select(CreateScalar)], Origin);
}
