namespace ClusterMonitor.Tui.Fleet;

/// <summary>A user-selected metric, either a summary column or any other metric that agents report.</summary>
/// <param name="Text">The text as entered, such as <c>cpu</c> or <c>system.disk.io{direction=read}</c>.</param>
internal sealed record MetricSelection(string Text, string Title, SummaryColumn? Column)
{
    public static MetricSelection FromColumn(SummaryColumn column) => new(column.FilterWord, column.HistoryTitle, column);

    /// <summary>Like <see cref="ParseAny"/>, but treats a name without a dot or an underscore as a misspelled short name.</summary>
    public static MetricSelection? Parse(string text, out string error)
    {
        var selection = ParseAny(text, out error);
        if (selection is { Column: null } && !text.AsSpan().ContainsAny('.', '_'))
        {
            error = $"unknown metric \"{text}\"; specify a short name such as cpu, or a name such as system.disk.io{{direction=read}}";
            return null;
        }

        return selection;
    }

    /// <param name="text">A short column name, or a metric name with optional attributes in braces.</param>
    /// <param name="error">The error message, or an empty string on success.</param>
    public static MetricSelection? ParseAny(string text, out string error)
    {
        error = "";
        if (SummaryColumn.Find(text) is { } column)
        {
            return FromColumn(column);
        }

        try
        {
            _ = MetricSelectors.Parse(text, []);
            return new MetricSelection(text, text, null);
        }
        catch (UsageError e)
        {
            error = e.Message;
            return null;
        }
    }

    public MetricSelector GetSelector() => Column?.Selector() ?? MetricSelectors.Parse(Text, []);
}
