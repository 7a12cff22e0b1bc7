using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Derives the settings of a rule from a metric on the screen.</summary>
internal static class MetricRule
{
    /// <summary>Returns the keys that select the metric: <c>metric</c>, and <c>attributes</c> and <c>sum</c> if they are needed.</summary>
    public static List<KeyValuePair<string, HoconValue>> GetMetricFields(MetricSelection metric)
    {
        if (metric.Column is { } column)
        {
            return MetricShorthands.GetRuleFields(column);
        }

        var selector = metric.GetSelector();
        List<KeyValuePair<string, HoconValue>> fields = [Create("metric", selector.Metric)];
        if (selector.Attributes.Count > 0)
        {
            var attributes = selector.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => Create(a.Key, a.Value));
            fields.Add(new("attributes", new HoconObject([.. attributes], default)));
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

    private static KeyValuePair<string, HoconValue> Create(string key, string text) => new(key, FieldText.Quote(text));
}
