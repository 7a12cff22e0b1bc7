namespace ClusterMonitor.Tui.Commands;

/// <summary>The <c>METRIC</c> argument. <c>Tui</c> does not expand shorthands, which would hide custom metrics from scripts.</summary>
internal static class MetricArgument
{
    public static string Describe(ProgramContext context, string description) => context.IsUnifiedCli
        ? $"{description}. Shorthands: {string.Join(", ", SummaryColumn.All.Select(column => column.FilterWord))}"
        : description;

    public static MetricSelector Parse(ProgramContext context, string metric, string[]? attributes) => context.IsUnifiedCli
        ? MetricSelectors.ParseWithShorthands(metric, attributes ?? [])
        : MetricSelectors.Parse(metric, attributes ?? []);
}
