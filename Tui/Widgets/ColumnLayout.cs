namespace ClusterMonitor.Tui.Widgets;

/// <param name="MinWidth">The smallest usable width.</param>
/// <param name="PreferredWidth">The width that the column receives before any column grows beyond its own preferred width.</param>
/// <param name="MaxWidth">The largest useful width.</param>
/// <param name="Priority">
/// Columns with higher values are hidden first when space is limited. A column with priority 0 is never hidden.
/// </param>
/// <param name="MinTableWidth">The minimum table width at which the column is shown.</param>
internal readonly record struct Column(
    string Title, int MinWidth, int PreferredWidth, int MaxWidth, int Priority, bool RightAligned = false,
    int MinTableWidth = 0)
{
    /// <summary>Gets the width of the longest name in the column. Names receive spare width before anything else.</summary>
    public int NameWidth { get; init; }
}

/// <summary>The position of a table column. A width of zero means that the column is hidden.</summary>
internal readonly record struct ColumnPosition(int X, int Width)
{
    public bool IsVisible => Width > 0;

    public int Right => X + Width;
}

/// <summary>
/// Lays out table columns by hiding the least important ones until the rest fit and then distributing the remaining width.
/// </summary>
internal static class ColumnLayout
{
    private const int Gap = 2;

    public static void Arrange(ReadOnlySpan<Column> columns, int x, int width, Span<ColumnPosition> positions)
    {
        Span<int> widths = stackalloc int[columns.Length];
        for (var i = 0; i < columns.Length; i++)
        {
            widths[i] = width >= columns[i].MinTableWidth ? columns[i].MinWidth : 0;
        }

        while (GetRequiredWidth(widths) > width && TryHideColumn(columns, widths))
        {
        }

        Grow(columns, widths, width - GetRequiredWidth(widths), static c => Math.Min(c.NameWidth, c.MaxWidth));
        Grow(columns, widths, width - GetRequiredWidth(widths), static c => c.PreferredWidth);
        Grow(columns, widths, width - GetRequiredWidth(widths), static c => c.MaxWidth);
        for (var i = 0; i < columns.Length; i++)
        {
            positions[i] = new ColumnPosition(x, Math.Min(widths[i], Math.Max(0, width)));
            x += widths[i] > 0 ? widths[i] + Gap : 0;
        }
    }

    private static int GetRequiredWidth(ReadOnlySpan<int> widths)
    {
        int sum = 0, visibleCount = 0;
        foreach (var width in widths)
        {
            sum += width;
            visibleCount += width > 0 ? 1 : 0;
        }

        return sum + (Math.Max(0, visibleCount - 1) * Gap);
    }

    private static bool TryHideColumn(ReadOnlySpan<Column> columns, Span<int> widths)
    {
        var candidate = -1;
        for (var i = 0; i < columns.Length; i++)
        {
            if (widths[i] > 0 && columns[i].Priority > 0 && (candidate < 0 || columns[i].Priority > columns[candidate].Priority))
            {
                candidate = i;
            }
        }

        if (candidate >= 0)
        {
            widths[candidate] = 0;
        }

        return candidate >= 0;
    }

    /// <summary>Distributes the spare width round-robin, one cell at a time, up to each column's limit.</summary>
    private static void Grow(ReadOnlySpan<Column> columns, Span<int> widths, int spareWidth, Func<Column, int> getLimit)
    {
        for (var grown = true; spareWidth > 0 && grown;)
        {
            grown = false;
            for (var i = 0; i < columns.Length && spareWidth > 0; i++)
            {
                if (widths[i] > 0 && widths[i] < getLimit(columns[i]))
                {
                    widths[i]++;
                    spareWidth--;
                    grown = true;
                }
            }
        }
    }
}
