using System.Collections;

namespace ClusterMonitor.Tui.Views;

/// <summary>A table in which each column has a layout and a callback that draws its cell.</summary>
internal sealed class ViewTable<T> : IEnumerable
    where T : class
{
    private readonly List<(Column Layout, Action<TableCell, T, AppState> Draw)> _columns = [];
    private readonly List<(int Column, Func<T, string> GetName)> _nameColumns = [];
    private TableColumns? _table;

    private TableColumns Table => _table ??= new TableColumns([.. _columns.Select(c => c.Layout)]);

    public ColumnPosition this[int column] => Table[column];

    public void Add(Column layout, Action<TableCell, T, AppState> draw) => _columns.Add((layout, draw));

    /// <summary>Adds a column that receives spare width first, until its names fit.</summary>
    public void Add(Column layout, Action<TableCell, T, AppState> draw, Func<T, string> getName)
    {
        _nameColumns.Add((_columns.Count, getName));
        Add(layout, draw);
    }

    public int? GetHeadingAt(Mouse mouse) => mouse.IsLeftPress ? Table.GetHeadingAt(mouse.ScreenPosition.X, mouse.ScreenPosition.Y) : null;

    public void Draw(
        Screen screen, Rect area, RowList<T> list, AppState state, Theme theme, int? sortColumn = null, char sortIndicator = '\0')
    {
        foreach (var (column, getName) in _nameColumns)
        {
            Table.FitNames(column, list, area, getName);
        }

        var rows = Table.Draw(screen, area, theme, sortColumn, sortIndicator);
        foreach (var (row, item) in Table.GetVisibleRows(screen, rows, list, theme))
        {
            DrawRow(row, item, state);
        }
    }

    /// <summary>Draws as many rows as fit in the area, without a selection.</summary>
    public void Draw(Screen screen, Rect area, IEnumerable<T> items, AppState state, Theme theme)
    {
        var rows = Table.Draw(screen, area, theme);
        foreach (var (i, item) in items.Take(rows.Height).Index())
        {
            DrawRow(Table.BeginRow(screen, rows, rows.Y + i, isSelected: false, theme), item, state);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => _columns.GetEnumerator();

    private void DrawRow(TableCell row, T item, AppState state)
    {
        for (var i = 0; i < _columns.Count; i++)
        {
            if (Table[i] is { IsVisible: true } position)
            {
                _columns[i].Draw(row with { Position = position }, item, state);
            }
        }
    }
}
