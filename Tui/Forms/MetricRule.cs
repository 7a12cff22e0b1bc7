using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Derives the settings of a rule from a metric on the screen.</summary>
internal static class MetricRule
{
    private static readonly string[] ExcludedFilesystems =
        ["!squashfs", "!iso9660", "!erofs", "!udf", "!cramfs", "!nfs*", "!cifs", "!smb*", "!9p", "!ceph", "!fuse.sshfs"];

    /// <summary>Returns the keys that select the metric: <c>metric</c>, and <c>attributes</c> and <c>sum</c> if they are needed.</summary>
    public static List<KeyValuePair<string, HoconValue>> GetMetricFields(MetricSelection metric)
    {
        var fields = new List<KeyValuePair<string, HoconValue>> { Create("metric", metric.GetSelector().Metric) };
        var (attributes, isSum) = GetSeriesFilter(metric);
        if (attributes.Count > 0)
        {
            fields.Add(new("attributes", new HoconObject(attributes, default)));
        }

        if (isSum)
        {
            fields.Add(Create("sum", "on"));
        }

        return fields;
    }

    /// <summary>Suggests a round threshold slightly above the current value.</summary>
    public static string SuggestThreshold(double value, string unit) => unit switch
    {
        "1" => value < 0.85 ? "90%" : "95%",
        "By/s" => FormatBytes(AreaChart.RoundUpAxisMax(double.MaxNumber(value, 1_000_000) * 1.2)),
        _ => double.IsNaN(value) ? "" : AreaChart.RoundUpAxisMax(Math.Max(value, 1) * 1.2).ToString("0.##", CultureInfo.InvariantCulture),
    };

    private static string FormatBytes(double value) => value >= 1e9 ? $"{value / 1e9:0}GB" : $"{value / 1e6:0}MB";

    /// <summary>Selects the same series as the summary column so that the rule evaluates the value shown on screen.</summary>
    private static (List<KeyValuePair<string, HoconValue>> Attributes, bool IsSum) GetSeriesFilter(MetricSelection metric) =>
        metric.Column?.FilterWord switch
        {
            null => (
                [.. metric.GetSelector().Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => Create(a.Key, a.Value))],
                false),
            "disk" => ([new("type", new HoconArray([.. ExcludedFilesystems.Select(FieldText.Quote)], default))], false),
            "rx" or "tx" => ([Create("direction", metric.Column!.Attribute!.Value.Value), Create("device", "!lo")], true),
            "read" or "write" => ([Create("direction", metric.Column!.Attribute!.Value.Value)], true),
            _ => ([], false),
        };

    private static KeyValuePair<string, HoconValue> Create(string key, string text) => new(key, FieldText.Quote(text));
}
