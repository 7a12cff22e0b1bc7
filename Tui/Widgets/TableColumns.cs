using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui;

/// <summary>The columns of a table: their positions, headings, and the cells of each row.</summary>
internal sealed class TableColumns(params Column[] columns)
{
    private readonly ColumnPosition[] _placed = new ColumnPosition[columns.Length];
    private readonly char[] _buffer = new char[Quantity.BufferSize];
    private int _headingY = -1;

    public ColumnPosition this[int column] => _placed[column];

    /// <summary>
    /// Places the columns and writes the headings into the first line, if there are any; that of the sort order is highlighted, with a mark
    /// of its direction if one is given. Returns the area of the rows.
    /// </summary>
    public Rect Draw(Screen screen, Rect area, Theme theme, int? sorted = null, char mark = '\0')
    {
        ColumnLayout.Place(columns, area.X + 1, area.Width - 2, _placed);
        if (Array.TrueForAll(columns, c => c.Title.Length == 0))
        {
            return area;
        }

        _headingY = area.Y;
        for (var i = 0; i < columns.Length; i++)
        {
            if (_placed[i] is { Shown: true } place)
            {
                var style = i == sorted ? new Style(theme.Accent).Bold : theme.Heading;
                var x = columns[i].RightAligned ? place.Right - columns[i].Title.Length : place.X;
                var end = screen.Text(x, area.Y, columns[i].Title, style, place.Width);
                if (i == sorted && mark != '\0')
                {
                    // Before a number, behind a text: where there is room.
                    screen.Put(columns[i].RightAligned ? x - 1 : end + 1, area.Y, mark, style);
                }
            }
        }

        return area.CutTop(1).Below;
    }

    /// <param name="list">It scrolls so that its selected row is in sight.</param>
    public IEnumerable<(TableCell Row, T Item)> Rows<T>(Screen screen, Rect area, RowList<T> list, Theme theme)
        where T : class
    {
        list.Place(area);
        var first = list.RowOffset;
        for (var i = 0; i < area.Height && first + i < list.Rows.Count; i++)
        {
            yield return (Row(screen, area, area.Y + i, first + i == list.SelectedIndex, theme), list.Rows[first + i]);
        }
    }

    /// <summary>The column whose heading is there; null: none.</summary>
    public int? HeadingAt(int x, int y)
    {
        var index = y == _headingY ? Array.FindIndex(_placed, p => p.Shown && x >= p.X - 1 && x <= p.Right) : -1;
        return index < 0 ? null : index;
    }

    /// <summary>The row on line <paramref name="y"/>; its cells differ by their <see cref="TableCell.Place"/> alone.</summary>
    public TableCell Row(Screen screen, Rect area, int y, bool isSelected, Theme theme)
    {
        var plain = new Style(
            theme.Text, isSelected ? theme.Selection : Rgb.Default, isSelected ? theme.SelectionAttributes : TextStyle.None);
        if (isSelected)
        {
            screen.Fill(new Rect(area.X, y, area.Width, 1), plain.Background, plain.Attributes);
        }

        return new TableCell(screen, default, y, plain, isSelected ? plain.Bold : plain, theme, _buffer);
    }
}

/// <summary>A cell of a table. Nothing is drawn where its column has no room.</summary>
/// <param name="Plain">Style of text, on the background of the selection if the row is selected.</param>
/// <param name="Name">Style of the row's name, which is highlighted in a selected row.</param>
internal readonly record struct TableCell(Screen Screen, ColumnPosition Place, int Y, Style Plain, Style Name, Theme Theme, char[] Buffer)
{
    public Style Muted => In(Theme.Muted);

    public Style In(uint colour) => Plain with { Foreground = colour };

    /// <summary>With its date, if it needs one and there is room.</summary>
    public ReadOnlySpan<char> When(long ms, Clock clock) => Place.Width >= 15 ? clock.Exact(ms, Buffer) : clock.TimeOfDay(ms, Buffer);

    /// <summary>From the left; what is too long ends in an ellipsis.</summary>
    public void Text(ReadOnlySpan<char> text, Style style) => Screen.Field(Place.X, Y, text, Place.Width, style);

    public void Number(ReadOnlySpan<char> text, Style style)
    {
        if (Place.Shown)
        {
            Screen.TextRight(Place.Right, Y, text, style);
        }
    }

    public void Number(int value, Style style)
    {
        value.TryFormat(Buffer, out var length, default, CultureInfo.InvariantCulture);
        Number(Buffer.AsSpan(0, length), style);
    }

    public void State(AvailabilityState state) => Word(Theme.StateGlyph(state), state.Word(), Theme.StateColour(state));

    /// <summary>A sign and a word in the same colour.</summary>
    public void Word(char sign, ReadOnlySpan<char> text, uint colour)
    {
        if (Place.Shown)
        {
            Screen.Put(Place.X, Y, sign, In(colour));
            Screen.Text(Place.X + 2, Y, text, In(colour), Place.Width - 2);
        }
    }
}
