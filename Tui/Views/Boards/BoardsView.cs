using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Lists the stored boards, and the built-in boards that have data.</summary>
internal sealed class BoardsView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(30);

    private readonly RowList<BoardInfo> _list = new(static (a, b) => a.Name == b.Name);
    private readonly ViewTable<BoardInfo> _table = new()
    {
        { new("BOARD", 16, 32, 60, 0), (cell, board, _) => cell.DrawText(board.Title, cell.NameStyle) },
        { new("NAME", 10, 24, 40, 2), (cell, board, _) => cell.DrawText(board.Name, cell.MutedStyle) },
        { new("PANELS", 6, 6, 6, 3, RightAligned: true), (cell, board, _) => cell.DrawNumber(board.PanelCount, cell.MutedStyle) },
        { new("", 8, 8, 400, 1), (cell, board, _) => cell.DrawText(board.IsBuiltIn ? "built in" : board.Problem, cell.MutedStyle) },
    };

    private string? _error;

    public BoardsView() => Keys = new KeyMap
    {
        { "open the board", new KeyboardShortcut(Key.Enter, "open", 1, Open) },
        {
            "create an empty board",
            new KeyboardShortcut('N', "new", 2, static state => state.Form = new NewBoardForm(original: null)) { RequiresOperator = true }
        },
        {
            "copy the board", ConfigKeys.Create('c', "copy", 3, () => _list.Selected?.Name, static (state, name) =>
                ConfigEditor.Load(state, NewBoardForm.Kind, name, item => new NewBoardForm(item)))
        },
        {
            "delete the board",
            ConfigKeys.CreateDeleteKey(NewBoardForm.Kind, () => _list.Selected is { IsBuiltIn: false } board ? board.Name : null, 4)
        },
        {
            "create a link that shows the board on a wall screen",
            ConfigKeys.Create('S', "wall screen", 5, () => _list.Selected?.Name, static (s, name) => s.Form = new WallLinkForm(name))
        },
        { "", KeyboardShortcut.ForRowSelection(_ => _list), CommonKeys.Back },
    };

    public string Name => "boards";

    public KeyMap Keys { get; }

    /// <summary>A seed that does not know the request does not respond.</summary>
    public static string GetError(object response) =>
        (response as QueryRefused)?.Text ?? "no response from the seed; it may be too old to have boards";

    public bool IsReady(AppState state) => _error is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        new($"boards {state.CompletedCommandCount}", new BoardQuery(), response =>
        {
            _error = response is BoardFrame ? "" : GetError(response);
            _list.SetRows((response as BoardFrame)?.Boards ?? _list.Rows);
        })
        { Interval = PollInterval, Timeout = TimeSpan.FromSeconds(10) },
    ];

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, Name);
        if (_list.Selected is null)
        {
            Panel.DrawMessage(screen, inner, _error ?? $"loading {theme.Ellipsis}", theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        Panel.DrawFooter(screen, area, _error ?? "", theme.Warning, theme);
    }

    private void Open(AppState state)
    {
        if (_list.Selected is { } board)
        {
            var view = state.Views.OfType<BoardView>().First();
            view.ApplyArgument(state, board.Name);
            state.Show(view);
        }
    }
}
