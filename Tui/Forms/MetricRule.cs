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

    private static KeyValuePair<string, HoconValue> Create(string key, string text) => new(key, FieldText.Quote(text));
}
