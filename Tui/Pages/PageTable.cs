using System.Collections;

namespace ClusterMonitor.Tui;

/// <summary>A table of a page: each column has its place, and draws its cell of a row.</summary>
internal sealed class PageTable<T> : IEnumerable
    where T : class
{
    private readonly List<(Column Layout, Action<TableCell, T, AppState> Draw)> _columns = [];
    private TableColumns? _table;

    private TableColumns Table => _table ??= new TableColumns([.. _columns.Select(c => c.Layout)]);

    public ColumnPosition this[int column] => Table[column];

    public void Add(Column layout, Action<TableCell, T, AppState> draw) => _columns.Add((layout, draw));

    public int? HeadingAt(Mouse mouse) => mouse.IsPress ? Table.HeadingAt(mouse.ScreenPosition.X, mouse.ScreenPosition.Y) : null;

    public void Draw(Screen screen, Rect area, RowList<T> list, AppState state, Theme theme, int? sorted = null)
    {
        var rows = Table.Draw(screen, area, theme, sorted);
        foreach (var (row, item) in Table.Rows(screen, rows, list, theme))
        {
            DrawRow(row, item, state);
        }
    }

    /// <summary>As many rows as there is room for; none of them can be selected.</summary>
    public void Draw(Screen screen, Rect area, IEnumerable<T> items, AppState state, Theme theme)
    {
        var rows = Table.Draw(screen, area, theme);
        foreach (var (i, item) in items.Take(rows.Height).Index())
        {
            DrawRow(Table.Row(screen, rows, rows.Y + i, isSelected: false, theme), item, state);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => _columns.GetEnumerator();

    private void DrawRow(TableCell row, T item, AppState state)
    {
        for (var i = 0; i < _columns.Count; i++)
        {
            if (Table[i] is { Shown: true } place)
            {
                _columns[i].Draw(row with { Place = place }, item, state);
            }
        }
    }
}
