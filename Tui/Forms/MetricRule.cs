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

    /// <summary>Suggests about twice the current value, like <c>suggestThreshold</c> in the web UI.</summary>
    /// <param name="value">The current value, or NaN if it is unknown.</param>
    public static string SuggestThreshold(double value, string unit)
    {
        if (unit == "1")
        {
            return value < 0.85 ? "90%" : "95%";
        }

        var threshold = 2 * double.MaxNumber(value, 0);
        if (unit.StartsWith("By", StringComparison.Ordinal))
        {
            var (suffix, factor) = threshold < 1 << 30 ? ("MiB", 1 << 20) : ("GiB", 1 << 30);
            return FormatTwoDigits(Math.Max(1, threshold / factor)) + suffix;
        }

        return double.IsNaN(value) ? "" : FormatTwoDigits(threshold) + (unit == "s" ? "s" : "");
    }

    private static string FormatTwoDigits(double value)
    {
        var rounded = double.Parse(value.ToString("0.0e0", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        return rounded.ToString("0.############", CultureInfo.InvariantCulture);
    }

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
