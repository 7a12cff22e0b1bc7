namespace ClusterMonitor.Tui.Commands;

/// <summary>The <c>METRIC</c> argument, which accepts the shorthands of the summary columns.</summary>
internal static class MetricArgument
{
    public static string Describe(string description) =>
        $"{description}. Shorthands: {string.Join(", ", SummaryColumn.All.Select(column => column.FilterWord))}";

    public static MetricSelector Parse(string metric, string[]? attributes) =>
        MetricSelectors.ParseWithShorthands(metric, attributes ?? []);
}
