namespace ClusterMonitor.Tui.Fleet;

/// <summary>A user-selected metric, either a summary column or any other metric that agents report.</summary>
/// <param name="Text">The text as entered, such as <c>cpu</c> or <c>system.disk.io{direction=read}</c>.</param>
internal sealed record MetricSelection(string Text, string Title, SummaryColumn? Column)
{
    public static MetricSelection FromColumn(SummaryColumn column) => new(column.FilterWord, column.HistoryTitle, column);

    /// <param name="text">A short column name, or a metric name with optional attributes in braces.</param>
    /// <param name="error">The error message, or an empty string on success.</param>
    public static MetricSelection? Parse(string text, out string error)
    {
        error = "";
        if (SummaryColumn.Find(text) is { } column)
        {
            return FromColumn(column);
        }

        try
        {
            _ = MetricSelectors.Parse(text, []);
            // A name that contains a dot or an underscore is treated as a built-in or custom metric.
            error = text.AsSpan().ContainsAny('.', '_')
                ? ""
                : $"unknown column \"{text}\"; specify a column name or a metric such as system.disk.io{{direction=read}}";
        }
        catch (UsageError e)
        {
            error = e.Message;
        }

        return error.Length > 0 ? null : new MetricSelection(text, text, null);
    }

    public MetricSelector GetSelector() => Column?.Selector() ?? MetricSelectors.Parse(Text, []);
}
