using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

/// <summary>Selects and formats application metrics.</summary>
internal static class ApplicationMetrics
{
    private const string ApplicationAttribute = "application";

    public static IEnumerable<MetricDto> Get(NodeDetail node, string application) => MetricDto.From(node)
        .Where(metric => metric.Attributes.GetValueOrDefault(ApplicationAttribute) == application)
        .OrderBy(metric => metric.Name, StringComparer.Ordinal);

    public static string FormatName(MetricDto metric) => string.Join(
        ' ', metric.Attributes.Where(a => a.Key != ApplicationAttribute).Select(a => $"{a.Key}={a.Value}").Prepend(metric.Name));

    public static string FormatValue(MetricDto metric)
    {
        if (metric.Value is not { } value)
        {
            return "-";
        }

        var unit = metric.Total is null ? KnownMetric.GetFormatUnit(metric.Name, metric.Unit)
            : metric.Unit == "s" ? "1"
            : $"{metric.Unit}/s";
        var text = unit is not ("1" or "By" or "By/s") && double.IsInteger(value) && Math.Abs(value) < 1e15
            ? value.ToString("F0", CultureInfo.InvariantCulture)
            : Quantity.Measure(value, unit, new char[Quantity.BufferSize]).ToString();
        return unit.EndsWith("/s", StringComparison.Ordinal) && !text.EndsWith("/s", StringComparison.Ordinal) ? $"{text}/s" : text;
    }
}
