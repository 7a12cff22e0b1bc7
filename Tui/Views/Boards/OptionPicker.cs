using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Lets the user choose from a list, which is filtered by typing.</summary>
internal sealed class OptionPicker
{
    private const string All = "(all)";

    private readonly RowList<string> _list = new(static (a, b) => a == b);
    private readonly TableColumns _table = new(new Column("", 4, 60, 400, 0));
    private readonly string _title;
    private readonly IReadOnlyList<string> _options;
    private readonly List<string> _marked = [];
    private readonly bool _isMultiple;
    private readonly Action<List<string>?> _onClosed;

    /// <param name="onClosed">Receives the chosen options, an empty list for all of them, or null if the user canceled.</param>
    public OptionPicker(string title, IEnumerable<string> options, bool isMultiple, Action<List<string>?> onClosed)
    {
        _title = title;
        _options = isMultiple ? [All, .. options] : [.. options];
        _isMultiple = isMultiple;
        _onClosed = onClosed;
        _list.SetRows(_options);
    }

    /// <summary>Gets an option that the filter never hides.</summary>
    public string? Fallback { get; init; }

    public string Filter { get; private set; } = "";

    public void OnKey(Key key)
    {
        if (key == Key.Esc || (key == Key.Enter && _list.Selected is not null))
        {
            _onClosed(key == Key.Esc ? null : _marked.Count > 0 ? _marked : _isMultiple && _list.Selected == All ? [] : [_list.Selected!]);
        }
        else if (key == Key.Space && _isMultiple)
        {
            _marked.AddRange(_list.Selected is { } option and not All && !_marked.Remove(option) ? [option] : []);
        }
        else if (key == Key.Backspace || key.TypedRune is not null)
        {
            Filter = key == Key.Backspace ? Filter[..Math.Max(0, Filter.Length - 1)] : Filter + key.TypedRune;
            _list.SetRows([.. _options.Where(option => option == Fallback || option.Contains(Filter, StringComparison.OrdinalIgnoreCase))]);
            _list.Select(0);
        }
        else if (key == Key.CursorUp || key == Key.CursorDown || key == Key.PageUp || key == Key.PageDown)
        {
            _list.InvokeCommand(key == Key.CursorUp ? Command.Up
                : key == Key.CursorDown ? Command.Down
                : key == Key.PageUp ? Command.PageUp : Command.PageDown);
        }
    }

    public void Draw(Screen screen, Rect area, Theme theme)
    {
        var note = $"type to filter  {(_isMultiple ? "Space mark  " : "")}Enter choose";
        var inner = Panel.Draw(screen, area, theme, Filter.Length > 0 ? $"{_title}: {Filter}" : _title, note, highlighted: true);
        foreach (var (row, option) in _table.GetVisibleRows(screen, _table.Draw(screen, inner, theme), _list, theme))
        {
            var mark = !_isMultiple ? "" : _marked.Contains(option) ? "[x] " : "[ ] ";
            (row with { Position = _table[0] }).DrawText(mark + option, row.NameStyle);
        }
    }
}
