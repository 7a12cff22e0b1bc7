using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Nodes;

internal sealed class ColumnChooser
{
    private List<(NodeColumn Column, bool On)> _entries = [];
    private readonly KeyMap _keyMap;
    private int _selectedIndex;

    public ColumnChooser() => _keyMap = new KeyMap
    {
        [Key.CursorUp] = _ => _selectedIndex = Math.Max(0, _selectedIndex - 1),
        [Key.CursorDown] = _ => _selectedIndex = Math.Min(_entries.Count - 1, _selectedIndex + 1),
        [Key.Home, Key.PageUp] = _ => _selectedIndex = 0,
        [Key.End, Key.PageDown] = _ => _selectedIndex = _entries.Count - 1,
        [Key.CursorLeft] = _ => MoveSelected(-1),
        [Key.CursorRight] = _ => MoveSelected(1),
        [Key.Esc, Key.Enter, 'q'] = _ => IsOpen = false,
        [' '] = _ => _entries[_selectedIndex] = _entries[_selectedIndex] with { On = !_entries[_selectedIndex].On },
        ['+'] = state =>
            state.ShowPrompt(new Prompt("metric", "system.disk.io{direction=read}") { OnSubmit = text => Insert(state, text) }),
        ['0'] = _ => _entries =
        [
            .. NodeColumn.DefaultColumns.Select(c => (c, true)),
            .. _entries.Where(entry => !NodeColumn.DefaultColumns.Contains(entry.Column)).Select(entry => (entry.Column, false)),
        ],
    };

    public bool IsOpen { get; private set; }

    public void Open(NodeList list)
    {
        var hiddenColumns = NodeColumn.DefaultColumns.Concat(NodeColumn.NumericColumns).Append(NodeColumn.Version)
            .Concat(PropertyColumn.All).Except(list.Columns);
        _entries = [.. list.Columns.Select(c => (c, true)), .. hiddenColumns.Select(c => (c, false))];
        IsOpen = true;
        _selectedIndex = 0;
    }

    public void OnKey(AppState state, Key key)
    {
        _keyMap.TryHandle(state, key);
        Apply(state);
    }

    public void Draw(Screen screen, Rect area, Theme theme)
    {
        var width = Math.Min(area.Width, 56);
        var height = Math.Min(area.Height, _entries.Count + 3);
        var box = new Rect(area.X + ((area.Width - width) / 2), area.Y + ((area.Height - height) / 2), width, height);
        screen.Fill(box, theme.IsMonochrome ? Rgb.Default : theme.Panel);
        var inner = Panel.Draw(screen, box, theme, "columns", "Esc close", highlighted: true);
        var rows = Math.Max(1, inner.Height - 1);
        var top = Math.Clamp(_selectedIndex - rows + 1, 0, Math.Max(0, _entries.Count - rows));
        for (var i = 0; i < rows && top + i < _entries.Count; i++)
        {
            var (column, isVisible) = _entries[top + i];
            var isSelected = top + i == _selectedIndex;
            var style = new Style(
                isVisible ? theme.Text : theme.Muted,
                isSelected ? theme.Selection : Rgb.Default,
                isSelected ? theme.SelectionAttributes : default);
            screen.Fill(
                new Rect(inner.X, inner.Y + i, inner.Width, 1),
                isSelected ? theme.Selection : theme.IsMonochrome ? Rgb.Default : theme.Panel,
                style.Attributes);
            var x = screen.DrawText(inner.X + 1, inner.Y + i, isVisible ? "[x] " : "[ ] ", style);
            screen.DrawField(x, inner.Y + i, column.Key, inner.Right - x - 1, isSelected ? style.Bold : style);
        }

        screen.DrawField(
            inner.X + 1,
            inner.Bottom - 1,
            $"Space toggle  {theme.LeftRightKeysLabel} move  + add metric  0 reset",
            inner.Width - 2,
            new Style(theme.Muted));
    }

    private string? Insert(AppState state, string name)
    {
        if (NodeColumn.Parse(name, out var error) is not { } column)
        {
            return error;
        }

        _entries.RemoveAll(entry => entry.Column.Key == column.Key);
        _entries.Insert(_entries.Count(entry => entry.On), (column, true));
        Apply(state);
        return null;
    }

    private void MoveSelected(int offset)
    {
        var targetIndex = Math.Clamp(_selectedIndex + offset, 0, _entries.Count - 1);
        (_entries[_selectedIndex], _entries[targetIndex]) = (_entries[targetIndex], _entries[_selectedIndex]);
        _selectedIndex = targetIndex;
    }

    private void Apply(AppState state)
    {
        var visibleColumns = _entries.Where(entry => entry.On).Select(entry => entry.Column).ToArray();
        if (!visibleColumns.SequenceEqual(state.Nodes.Columns))
        {
            state.Nodes.Columns = visibleColumns;
        }
    }
}
