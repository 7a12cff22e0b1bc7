using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Widgets;

/// <summary>Lays out the columns of a table, draws the headings and creates the cells for each row.</summary>
internal sealed class TableColumns(params Column[] columns)
{
    private readonly ColumnPosition[] _positions = new ColumnPosition[columns.Length];
    private readonly char[] _buffer = new char[Quantity.BufferSize];
    private int _headingY = -1;

    public ColumnPosition this[int column] => _positions[column];

    /// <summary>
    /// Makes room for the names around the visible rows, up to a third of the table. Scrolling never shrinks the column, which keeps the
    /// layout stable.
    /// </summary>
    public void FitNames<T>(int column, RowList<T> list, Rect area, Func<T, string> getName)
        where T : class
    {
        var width = columns[column].NameWidth;
        var end = Math.Min(list.Rows.Count, list.SelectedIndex + area.Height);
        for (var i = Math.Max(0, list.SelectedIndex - area.Height); i < end; i++)
        {
            width = Math.Max(width, DisplayWidth.GetTextWidth(getName(list.Rows[i])));
        }

        columns[column] = columns[column] with { NameWidth = Math.Min(width, area.Width / 3) };
    }

    public void Arrange(Rect area) => ColumnLayout.Arrange(columns, area.X + 1, area.Width - 2, _positions);

    /// <summary>
    /// Lays out the columns, draws the heading row if any column has a title, and returns the area for the rows. The sort column is
    /// highlighted, with an optional direction indicator.
    /// </summary>
    public Rect Draw(Screen screen, Rect area, Theme theme, int? sortColumn = null, char sortIndicator = '\0')
    {
        Arrange(area);
        if (Array.TrueForAll(columns, c => c.Title.Length == 0))
        {
            return area;
        }

        _headingY = area.Y;
        for (var i = 0; i < columns.Length; i++)
        {
            if (_positions[i] is { IsVisible: true } position)
            {
                var style = i == sortColumn ? new Style(theme.Accent).Bold : theme.HeadingStyle;
                var x = columns[i].RightAligned ? position.Right - columns[i].Title.Length : position.X;
                var end = screen.DrawText(x, area.Y, columns[i].Title, style, position.Width);
                if (i == sortColumn && sortIndicator != '\0')
                {
                    // Place the indicator on the side of the title that has free space.
                    screen.Put(columns[i].RightAligned ? x - 2 : end + 1, area.Y, sortIndicator, style);
                }
            }
        }

        return area.SplitTop(1).Below;
    }

    /// <param name="list">The list to display, which is scrolled to keep its selected row visible.</param>
    /// <param name="hasFocus">False to hide the selection because another list has it.</param>
    public IEnumerable<(TableCell Row, T Item)> GetVisibleRows<T>(
        Screen screen, Rect area, RowList<T> list, Theme theme, bool hasFocus = true)
        where T : class
    {
        list.SetBounds(area);
        var first = list.RowOffset;
        for (var i = 0; i < area.Height && first + i < list.Rows.Count; i++)
        {
            var row = BeginRow(screen, area, area.Y + i, hasFocus && first + i == list.SelectedIndex, theme);
            if (list.IsMarked(first + i))
            {
                row.DrawMark(area.X);
            }

            yield return (row, list.Rows[first + i]);
        }
    }

    /// <summary>Returns the index of the column whose heading is at the given position, or null if there is none.</summary>
    public int? GetHeadingAt(int x, int y)
    {
        var index = y == _headingY ? Array.FindIndex(_positions, p => p.IsVisible && x >= p.X - 1 && x <= p.Right) : -1;
        return index < 0 ? null : index;
    }

    /// <summary>
    /// Returns a template cell for the row at line <paramref name="y"/>. Callers set <see cref="TableCell.Position"/> for each column.
    /// </summary>
    public TableCell BeginRow(Screen screen, Rect area, int y, bool isSelected, Theme theme)
    {
        var textStyle = new Style(
            theme.Text, isSelected ? theme.Selection : Rgb.Default, isSelected ? theme.SelectionAttributes : TextStyle.None);
        if (isSelected)
        {
            screen.Fill(new Rect(area.X, y, area.Width, 1), textStyle.Background, textStyle.Attributes);
        }

        return new TableCell(screen, default, y, textStyle, isSelected ? textStyle.Bold : textStyle, theme, _buffer);
    }
}

/// <summary>A table cell. Drawing has no effect if the cell's column is hidden.</summary>
/// <param name="DefaultStyle">The default text style, which includes the selection background if the row is selected.</param>
/// <param name="NameStyle">The style for the row's name, which is bold if the row is selected.</param>
internal readonly record struct TableCell(
    Screen Screen, ColumnPosition Position, int Y, Style DefaultStyle, Style NameStyle, Theme Theme, char[] Buffer)
{
    public Style MutedStyle => GetStyle(Theme.Muted);

    /// <summary>Ignores the color in reverse video, where it would become the background of part of the selected row.</summary>
    public Style GetStyle(uint color) =>
        DefaultStyle.Attributes == TextStyle.Reverse ? DefaultStyle : DefaultStyle with { Foreground = color };

    /// <summary>Formats a timestamp, including the date if it is needed and the column is wide enough.</summary>
    public ReadOnlySpan<char> FormatTime(long timeMs, Clock clock) =>
        Position.Width >= 15 ? clock.FormatLongTime(timeMs, Buffer) : clock.FormatTimeOfDay(timeMs, Buffer);

    /// <summary>Draws left-aligned text, truncating it with an ellipsis if necessary.</summary>
    public void DrawText(ReadOnlySpan<char> text, Style style) => Screen.DrawField(Position.X, Y, text, Position.Width, style);

    /// <summary>Draws a name, keeping the part that distinguishes it from similar names.</summary>
    public void DrawName(string name, Style style) => DrawText(NameShortener.Shorten(name, Position.Width, Theme), style);

    public void DrawNumber(ReadOnlySpan<char> text, Style style)
    {
        if (Position.IsVisible)
        {
            Screen.DrawTextRight(Position.Right, Y, text, style);
        }
    }

    public void DrawMark(int x) => Screen.Put(x, Y, Theme.MarkGlyph, GetStyle(Theme.Accent).Bold);

    public void DrawNumber(int value, Style style)
    {
        value.TryFormat(Buffer, out var length, default, CultureInfo.InvariantCulture);
        DrawNumber(Buffer.AsSpan(0, length), style);
    }

    public void DrawState(AvailabilityState state) =>
        DrawLabel(Theme.GetStateGlyph(state), StateNames.Format(state), Theme.GetStateColor(state));

    /// <summary>Draws a glyph followed by a label in the same color.</summary>
    public void DrawLabel(char glyph, ReadOnlySpan<char> text, uint color)
    {
        if (Position.IsVisible)
        {
            Screen.Put(Position.X, Y, glyph, GetStyle(color));
            Screen.DrawText(Position.X + 2, Y, text, GetStyle(color), Position.Width - 2);
        }
    }
}
