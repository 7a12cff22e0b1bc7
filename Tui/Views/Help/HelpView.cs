namespace ClusterMonitor.Tui.Views.Help;

/// <summary>Shows one page of keys for the view below it, or the results of a search.</summary>
internal sealed class HelpView : IView
{
    private const string SearchHint = "type to search all keys, commands and symbols";

    private string _search = "";
    private int _scrollOffset;
    private int _height;

    public HelpView() => Keys = new KeyMap
    {
        { "", new KeyboardShortcut('/', "search", 1, state => BeginSearch(state, _search)) },
        { "", KeyboardShortcut.ForScrolling(Scroll, () => _height, 2) with { IsVisible = _ => _search.Length > 0 } },
        { "", CommonKeys.CreateBackKey(() => _search.Length > 0, () => SetSearch("")) },
    };

    public string Name => "help";

    public string ArgumentName => "TEXT";

    public bool ShowsAllByDefault => true;

    public KeyMap Keys { get; }

    public string? ApplyArgument(AppState state, string argument)
    {
        SetSearch(argument);
        return null;
    }

    public bool IgnoresSelectedTime(AppState state) => false;

    public bool IsReady(AppState state) => true;

    public void BeginSearch(AppState state, string text)
    {
        SetSearch(text);
        state.ShowPrompt(new Prompt("search", "such as mute, logs or symbols") { OnTextChanged = SetSearch }, text);
    }

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var subject = state.BackStack.Count > 0 ? state.BackStack[^1] : state.Views[0];
        var isSearching = _search.Length > 0;
        var sections = isSearching ? HelpContent.Search(_search, state, theme) : HelpContent.CreatePage(subject, state, theme);
        var layout = new HelpLayout(sections, area.Inner.Width - 2, theme);
        _height = area.Inner.Height;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, layout.RowCount - _height));
        var position = layout.RowCount > _height ? $"{_scrollOffset + 1}-{_scrollOffset + _height} of {layout.RowCount}" : "";
        var inner = Panel.Draw(screen, area, theme, isSearching ? $"help: {_search}" : $"keys in {subject.Name}", position);
        Panel.DrawFooter(screen, area, isSearching ? "" : SearchHint, theme.Text, theme);
        if (layout.RowCount == 0)
        {
            Panel.DrawMessage(screen, inner, "nothing matches the search", theme);
        }

        foreach (var span in layout.Spans)
        {
            var y = inner.Y + span.Row - _scrollOffset;
            var x = inner.X + 1 + span.Column;
            if (y >= inner.Y && y < inner.Bottom && x < inner.Right)
            {
                screen.DrawText(x, y, span.Text, span.Style, inner.Right - x);
            }
        }
    }

    private void SetSearch(string text)
    {
        _search = text.Trim();
        _scrollOffset = 0;
    }

    private void Scroll(int lineCount) => _scrollOffset = Math.Max(0, _scrollOffset + lineCount);
}
