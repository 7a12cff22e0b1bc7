using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.Processes;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Shows one board, also as a preview in another view. Only the panels on the screen are evaluated.</summary>
internal sealed class BoardView : IView
{
    private readonly ChartCursor _cursor = new();
    private BoardLoader _board = new("fleet");
    private BoardViewport _viewport = new();
    private int _rangeIndex = ChartRange.All.Index().First(range => range.Item.Name == "1h").Index;
    private OptionPicker? _picker;

    public BoardView() => Keys = new KeyMap
    {
        {
            "select, or move the cursor",
            new KeyboardShortcut(
                "←→",
                "",
                0,
                (Key.CursorLeft, _ => Move(-1)),
                (Key.CursorRight, _ => Move(1)),
                (Key.CursorUp, _ => _viewport.SelectRow(-1)),
                (Key.CursorDown, _ => _viewport.SelectRow(1)))
        },
        { "enlarge, or fold a heading", new KeyboardShortcut(Key.Enter, "enlarge", 1, _ => _viewport.Activate()) },
        { "choose nodes or variables", new KeyboardShortcut('/', "variables", 2, _ => ChooseVariable()) },
        { "", KeyboardShortcut.ForZoom((_, offset) => ZoomTo(_rangeIndex + offset), 3) },
        {
            "show processes at the cursor",
            new KeyboardShortcut('p', "processes", 4, state => Investigate(state, OpenProcesses))
            {
                IsVisible = _ => !IsKubernetesBoard,
            }
        },
        {
            "show what changed before it",
            new KeyboardShortcut('W', "what changed", 4, state => Investigate(state, (s, id) => ChangesView.Open(s, id, alert: null)))
            {
                ShortLabel = "changes",
                IsVisible = _ => !IsKubernetesBoard,
            }
        },
        { "add a panel after this one", CreateEditKey('N', "add", 5, state => Editor.AddPanel(state)) },
        { "edit the panel", CreateEditKey('E', "edit", 6, state => Editor.EditPanel(state)) },
        { "remove the panel", CreateEditKey('D', "remove", 7, state => Editor.RemovePanel(state)) },
        { "move the panel up", CreateEditKey(KeyboardShortcut.PaletteOnly, "move up", 10, state => Editor.MovePanel(state, -1)) },
        { "move the panel down", CreateEditKey(KeyboardShortcut.PaletteOnly, "move down", 11, state => Editor.MovePanel(state, 1)) },
        {
            "create a link that shows the board on a wall screen",
            ConfigKeys.Create(KeyboardShortcut.PaletteOnly, "wall screen", 9, GetDefinitionName, (state, name) =>
                state.Form = new WallLinkForm(name, Range.Name, _board.Frame!.Variables))
        },
        { "", CommonKeys.CreateBackKey(() => _viewport.IsEnlarged, Shrink) },
    };

    public string Name => "board";

    public string ArgumentName => "NAME";

    public KeyMap Keys { get; }

    public bool CapturesAllKeys => _picker is not null;

    private BoardEditor Editor => new(_board, _viewport);

    private bool IsKubernetesBoard => _board.Source.Name == BoardFormat.KubernetesBoard;

    private ChartRange Range => ChartRange.All[_rangeIndex];

    /// <summary>Gets the lines that the cursor moves along, or null if no chart is enlarged.</summary>
    private PanelData? CursorData =>
        _viewport.IsEnlarged && _viewport.SelectedPanel is { Type: BoardFormat.Line, Data: { Error: "", Series.Count: > 0 } data }
            ? data
            : null;

    /// <summary>Gets whether the seed has sent a board with panels.</summary>
    public bool HasPanels => _board.Frame is { Panels.Count: > 0 };

    /// <summary>Opens the board of a device or an application.</summary>
    public static void Open(AppState state, string name, string node, string? application = null)
    {
        var view = state.Views.OfType<BoardView>().First();
        view.SelectInstance(name, node, application);
        view.Shrink();
        state.Show(view);
    }

    public static string FormatVariables(BoardFrame frame) => string.Join(
        "   ", frame.Variables.Select(v => $"{v.Name}: {string.Join(", ", v.Selected.DefaultIfEmpty(v.Multiple ? "all" : "none"))}"));

    public string GetTitle(AppState state) => _board.Frame?.Board.Title ?? _board.Source.Name;

    public long? GetArrowStepMs(AppState state) => 0;

    public string? ApplyArgument(AppState state, string argument)
    {
        SelectInstance(argument, node: null);
        Shrink();
        return null;
    }

    /// <summary>Selects a board, optionally for one device or application.</summary>
    public void SelectInstance(string name, string? node, string? application = null)
    {
        if (_board.Source != (name, node, application))
        {
            _board = new BoardLoader(name, node, application);
            _viewport = new BoardViewport();
        }
    }

    public void ZoomTo(int rangeIndex) => _rangeIndex = Math.Clamp(rangeIndex, 0, ChartRange.All.Count - 1);

    public bool IsReady(AppState state) =>
        _board.Error.Length > 0 || (_board.Frame is { } frame && _viewport.VisibleIndexes.All(i => frame.Panels[i].Data is not null));

    public string? GetChartedNodeId(AppState state) => "";

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var source = _board.Source;
        yield return _board.CreateRequest(state, Range, _viewport.VisibleIndexes, (key, response) =>
        {
            if (source == _board.Source)
            {
                _board.Apply(key, response);
                _viewport.SetPanels(_board.Frame?.Panels ?? []);
            }
        });
    }

    public void OnKey(AppState state, Key key)
    {
        if (_picker is { } picker)
        {
            picker.OnKey(key);
        }
        else
        {
            Keys.TryHandle(state, key);
            ResetHiddenCursor();
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        var (x, y) = (mouse.ScreenPosition.X, mouse.ScreenPosition.Y);
        if (!mouse.IsLeftPress)
        {
            _viewport.SelectRow(Math.Sign(mouse.WheelDelta));
        }
        else if (CursorData is not { } data || !_cursor.TryMoveTo(_board.Frame!, data, x, y))
        {
            _viewport.Click(x, y);
        }

        ResetHiddenCursor();
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_picker is { } picker)
        {
            picker.Draw(screen, area, theme);
            return;
        }

        if (_board.Frame is not { Panels.Count: > 0 } frame)
        {
            Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, GetTitle(state)), GetEmptyMessage(state, theme), theme);
            return;
        }

        var status = _board.Error.Length > 0 ? $"not updated: {_board.Error}"
            : CursorData is not null ? FormatCursor(state.Clock, theme)
            : $"last {Range.Name}   {FormatVariables(frame)}";
        screen.DrawField(area.X + 1, area.Y, status, area.Width - 2, new Style(_board.Error.Length > 0 ? theme.Error : theme.Muted));
        var body = area.SplitTop(1).Below;
        DrawPanels(CreateRenderer(screen, state, theme), body, frame, showsSelection: true);
        if (CursorData is { } lines)
        {
            _cursor.Draw(screen, body, frame, lines, theme);
        }
    }

    /// <summary>Draws the first panels without a selection, or nothing if the board has none.</summary>
    public void DrawPreview(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_board.Frame is { Panels.Count: > 0 } frame)
        {
            DrawPanels(CreateRenderer(screen, state, theme), area, frame, showsSelection: false);
        }
        else
        {
            screen.DrawField(area.X + 1, area.Y, _board.Error, area.Height > 0 ? area.Width - 2 : 0, new Style(theme.Error));
        }
    }

    private static void OpenProcesses(AppState state, string nodeId)
    {
        state.Nodes.Select(nodeId);
        state.Node.Open(nodeId);
        state.ShowView<ProcessesView>();
    }

    private void Shrink()
    {
        _viewport.IsEnlarged = false;
        _cursor.TimeMs = null;
    }

    private void ResetHiddenCursor()
    {
        if (!_viewport.IsEnlarged)
        {
            _cursor.TimeMs = null;
        }
    }

    private string GetEmptyMessage(AppState state, Theme theme) => _board switch
    {
        { Error.Length: > 0 } => _board.Error,
        { Frame: null } => $"loading {theme.Ellipsis}",
        { Frame.Board.IsBuiltIn: true } => "no metrics have been reported",
        _ => state.IsOperator ? "this board has no panels; press N to add one" : "this board has no panels",
    };

    private string FormatCursor(Clock clock, Theme theme) => _cursor.TimeMs is { } timeMs
        ? $"last {Range.Name}   cursor at {clock.FormatTimestamp(timeMs, stackalloc char[Quantity.BufferSize])}"
        : $"last {Range.Name}   {(theme.Tier == GlyphTier.Ascii ? "Left and Right" : "←→")} move the cursor";

    /// <summary>Opens a view at the time of the cursor. If the panel covers several nodes, the user chooses one.</summary>
    private void Investigate(AppState state, Action<AppState, string> open)
    {
        if (IsKubernetesBoard)
        {
            state.Notice = ("this board shows a Kubernetes cluster, not a node", false);
            return;
        }

        var variable = _board.Frame?.Variables.FirstOrDefault(v => v.Name == BoardFormat.NodeVariable);
        List<string> nodes = _viewport.SelectedPanel?.Data is { } data ? _cursor.RankNodes(_board.Frame!, data) : [];
        if (nodes.Count == 0)
        {
            nodes = variable is null
                ? [.. state.LiveFleet.Rows.Select(row => row.Name)]
                : [.. variable.Selected.Count > 0 ? variable.Selected : variable.Options];
        }

        if (nodes.Count > 1)
        {
            _picker = new OptionPicker("node", nodes, isMultiple: false, OpenNode);
        }
        else
        {
            OpenNode(nodes);
        }

        void OpenNode(List<string>? chosen)
        {
            _picker = null;
            if (chosen is [var name] && state.LiveFleet.FindByName(name) is { } node)
            {
                state.SeekTo(_cursor.TimeMs ?? state.TimeTravel.SelectedTimeMs ?? long.MaxValue);
                open(state, node.Id);
            }
            else if (chosen is not null)
            {
                state.Notice = ("this panel does not belong to a monitored node", false);
            }
        }
    }

    private PanelRenderer CreateRenderer(Screen screen, AppState state, Theme theme)
    {
        var endLabel = state.Clock.SelectedTimeMs is { } timeMs
            ? state.Clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString()
            : "now";
        var span = _board.Frame is { ShortenedRangeMs: > 0 and var rangeMs } ? TimeSpan.FromMilliseconds(rangeMs) : Range.Span;
        return new PanelRenderer(screen, theme, span, endLabel)
        {
            IsStale = state.IsStale || _board.Error.Length > 0,
            Marks = (state.Marks.Items, state.Clock.ViewTimeMs),
        };
    }

    private void DrawPanels(PanelRenderer renderer, Rect area, BoardFrame frame, bool showsSelection)
    {
        foreach (var (index, slot) in _viewport.Arrange(area))
        {
            var isSelected = showsSelection && index == _viewport.SelectedIndex;
            var panel = CursorData is null ? frame.Panels[index] : _cursor.ApplyToLegend(frame, frame.Panels[index]);
            renderer.Draw(slot.SplitTop(area.Bottom - slot.Y).Top, panel, isSelected, _viewport.IsFolded(index));
        }
    }

    private void Move(int offset)
    {
        if (CursorData is { } data)
        {
            _cursor.Move(_board.Frame!, data, offset);
        }
        else
        {
            _viewport.SelectNext(offset);
        }
    }

    private void ChooseVariable()
    {
        var variables = _board.Frame?.Variables.ToList() ?? [];
        if (variables.Count > 1)
        {
            _picker = new OptionPicker("variable", variables.Select(v => v.Name), isMultiple: false, names =>
                _picker = names is [var name] ? CreatePicker(variables.FindIndex(v => v.Name == name)) : null);
        }
        else if (variables.Count == 1)
        {
            _picker = CreatePicker(0);
        }

        OptionPicker CreatePicker(int index) => new(variables[index].Name, variables[index].Options, variables[index].Multiple, values =>
        {
            _picker = null;
            if (values is not null)
            {
                _board.SetVariable(variables, index, values);
            }
        });
    }

    /// <summary>Returns null for a generated board, which has no definition.</summary>
    private string? GetDefinitionName() => _board.Frame?.Board is { Revision.Length: > 0 } board ? board.Name : null;

    private KeyboardShortcut CreateEditKey(Key key, string label, int position, Action<AppState> edit) =>
        ConfigKeys.Create(key, label, position, GetDefinitionName, (state, _) => edit(state)) with
        {
            IsVisible = _ => _board.Frame?.Board.IsBuiltIn == false,
        };
}
