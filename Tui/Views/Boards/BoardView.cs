using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.Processes;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Shows one board, also as a preview in another view. Only the panels on the screen are evaluated.</summary>
internal sealed class BoardView : IView
{
    private readonly HashSet<int> _toggledHeadings = [];
    private readonly List<BoardVariable> _selections = [];
    private readonly ChartCursor _cursor = new();
    private string _name = "fleet";
    private int _rangeIndex = ChartRange.All.Index().First(range => range.Item.Name == "1h").Index;
    private (string Node, string? Application)? _instance;
    private BoardFrame? _frame;
    private string _frameKey = "";
    private string _error = "";
    private List<PanelSlot> _slots = [];
    private int[] _visible = [];
    private int _selected;
    private int _scroll;
    private int _screenTop;
    private bool _isEnlarged;
    private OptionPicker? _picker;

    public BoardView() => Keys = new KeyMap
    {
        {
            "select a panel, or move the cursor of an enlarged chart",
            new KeyboardShortcut(
                "←→ ↑↓",
                "",
                0,
                (Key.CursorLeft, _ => Move(-1)),
                (Key.CursorRight, _ => Move(1)),
                (Key.CursorUp, _ => SelectRow(-1)),
                (Key.CursorDown, _ => SelectRow(1)))
        },
        { "enlarge the panel, or fold a heading", new KeyboardShortcut(Key.Enter, "enlarge", 1, _ => Activate()) },
        { "choose nodes or other variables", new KeyboardShortcut('v', "variables", 2, _ => ChooseVariable()) { ShortLabel = "vars" } },
        { "", KeyboardShortcut.ForZoom((_, offset) => ZoomTo(_rangeIndex + offset), 3) },
        {
            "show the processes at the cursor",
            new KeyboardShortcut('p', "processes", 4, state => Investigate(state, OpenProcesses)) { ShortLabel = "procs" }
        },
        {
            "show what changed before the cursor",
            new KeyboardShortcut('W', "what changed", 4, state => Investigate(state, (s, id) => ChangesView.Open(s, id, alert: null)))
            {
                ShortLabel = "changes",
            }
        },
        { "add a panel after this one", CreateEditKey('N', "add", 5, (_, item) => new PanelForm(item, _selected + 1, isNew: true)) },
        { "edit the panel", CreateEditKey('E', "edit", 6, (_, item) => HasPanels ? new PanelForm(item, _selected, false) : null) },
        { "remove the panel", CreateEditKey('D', "remove", 7, (_, item) => HasPanels ? PanelForm.Remove(item, _selected) : null) },
        {
            "move the panel up or down",
            CreateEditKey(',', "move up", 10, (state, item) => MovePanel(state, item, -1)),
            CreateEditKey('.', "move down", 11, (state, item) => MovePanel(state, item, 1))
        },
        {
            "create a link that shows the board on a wall screen",
            ConfigKeys.Create('S', "wall screen", 9, GetDefinitionName, (state, name) =>
                state.Form = new WallLinkForm(name, ChartRange.All[_rangeIndex].Name, _frame!.Variables))
        },
        { "", CommonKeys.CreateBackKey(() => _isEnlarged, () => _isEnlarged = false) },
    };

    public string Name => "board";

    public string ArgumentName => "NAME";

    public KeyMap Keys { get; }

    public bool CapturesAllKeys => _picker is not null;

    private BoardPanel? SelectedPanel => _frame?.Panels.ElementAtOrDefault(_selected);

    /// <summary>Gets the lines that the cursor moves along, or null if no chart is enlarged.</summary>
    private PanelData? CursorData =>
        _isEnlarged && SelectedPanel is { Type: BoardFormat.Line, Data: { Error: "", Series.Count: > 0 } data } ? data : null;

    /// <summary>Gets whether the seed has sent a board with panels.</summary>
    public bool HasPanels => _frame is { Panels.Count: > 0 };

    /// <summary>Opens the board of a device or an application.</summary>
    public static void Open(AppState state, string name, string node, string? application = null)
    {
        var view = state.Views.OfType<BoardView>().First();
        view.SelectInstance(name, node, application);
        view._isEnlarged = false;
        state.Show(view);
    }

    public static string FormatVariables(BoardFrame frame) => string.Join(
        "   ", frame.Variables.Select(v => $"{v.Name}: {string.Join(", ", v.Selected.DefaultIfEmpty(v.Multiple ? "all" : "none"))}"));

    public string GetTitle(AppState state) => _frame?.Board.Title ?? _name;

    public long? GetArrowStepMs(AppState state) => 0;

    public string? ApplyArgument(AppState state, string argument)
    {
        if (argument != _name || _instance is not null)
        {
            Reset(argument);
        }

        _isEnlarged = false;
        return null;
    }

    /// <summary>Selects the board of a device or an application.</summary>
    public void SelectInstance(string name, string node, string? application = null)
    {
        if (name != _name || _instance != (node, application))
        {
            Reset(name);
            _instance = (node, application);
            _selections.Add(new BoardVariable { Name = BoardFormat.NodeVariable, Selected = { node } });
            _selections.AddRange(application is null ? [] : [new() { Name = BoardFormat.ApplicationVariable, Selected = { application } }]);
        }
    }

    public void ZoomTo(int rangeIndex) => _rangeIndex = Math.Clamp(rangeIndex, 0, ChartRange.All.Count - 1);

    public bool IsReady(AppState state) =>
        _error.Length > 0 || (_frame is { } frame && _visible.All(i => frame.Panels[i].Data is not null));

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var name = _name;
        var instance = _instance;
        var toMs = state.Clock.ViewTimeMs;
        var query = new BoardQuery
        {
            Name = name,
            FromMs = toMs - (long)ChartRange.All[_rangeIndex].Span.TotalMilliseconds,
            ToMs = toMs,
            Points = BoardFormat.Points,
            Panels = { _visible },
            SkipsSlowPanels = true,
            Variables = { _selections },
        };
        var key = $"board {name} {_rangeIndex} {state.Clock.SelectedTimeMs} {state.CompletedCommandCount} {query.Variables}";
        yield return new SeedRequest($"{key} {query.Panels}", query, response => Apply((name, instance), key, response))
        {
            Interval = TimeSpan.FromMilliseconds(
                state.TimeTravel.IsActive && _frame is not { HasPendingPanels: true } ? 60_000 : _frame?.RefreshMs ?? 5_000),
            Timeout = _frame is null ? TimeSpan.FromSeconds(10) : PromQLResults.RequestTimeout,
            QueueName = Name,
        };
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
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        var (x, y) = (mouse.ScreenPosition.X, mouse.ScreenPosition.Y - _screenTop + _scroll);
        if (!mouse.IsLeftPress)
        {
            SelectRow(Math.Sign(mouse.WheelDelta));
        }
        else if (CursorData is { } data && _cursor.TryMoveTo(_frame!, data, x, mouse.ScreenPosition.Y))
        {
            return;
        }
        else if (_isEnlarged || _slots.Exists(slot => slot.Index == _selected && slot.Area.Contains(x, y)))
        {
            Activate();
        }
        else
        {
            _selected = _slots.Where(slot => slot.Area.Contains(x, y)).Select(slot => slot.Index).FirstOrDefault(_selected);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_picker is { } picker)
        {
            picker.Draw(screen, area, theme);
            return;
        }

        if (_frame is not { Panels.Count: > 0 } frame)
        {
            var text = _error.Length > 0 ? _error
                : _frame is null ? $"loading {theme.Ellipsis}"
                : _frame.Board.IsBuiltIn ? "no metrics have been reported"
                : state.IsOperator ? "this board has no panels; press N to add one" : "this board has no panels";
            _visible = [];
            Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, GetTitle(state)), text, theme);
            return;
        }

        if (!_isEnlarged)
        {
            _cursor.TimeMs = null;
        }

        var status = _error.Length > 0 ? $"not updated: {_error}"
            : CursorData is not null ? FormatCursor(state.Clock, theme)
            : $"last {ChartRange.All[_rangeIndex].Name}   {FormatVariables(frame)}";
        screen.DrawField(area.X + 1, area.Y, status, area.Width - 2, new Style(_error.Length > 0 ? theme.Error : theme.Muted));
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
        if (_frame is { Panels.Count: > 0 } frame)
        {
            DrawPanels(CreateRenderer(screen, state, theme), area, frame, showsSelection: false);
        }
        else
        {
            screen.DrawField(area.X + 1, area.Y, _error, area.Height > 0 ? area.Width - 2 : 0, new Style(theme.Error));
        }
    }

    private static void OpenProcesses(AppState state, string nodeId)
    {
        state.Nodes.Select(nodeId);
        state.Node.Open(nodeId);
        state.ShowView<ProcessesView>();
    }

    private void Reset(string name)
    {
        _name = name;
        _instance = null;
        _frame = null;
        _error = "";
        _visible = [];
        _selected = 0;
        _selections.Clear();
        _toggledHeadings.Clear();
    }

    private string FormatCursor(Clock clock, Theme theme) => _cursor.TimeMs is { } timeMs
        ? $"last {ChartRange.All[_rangeIndex].Name}   cursor at {clock.FormatTimestamp(timeMs, stackalloc char[Quantity.BufferSize])}"
        : $"last {ChartRange.All[_rangeIndex].Name}   {(theme.Tier == GlyphTier.Ascii ? "Left and Right" : "←→")} move the cursor";

    /// <summary>Opens a view at the time of the cursor. If the panel covers several nodes, the user chooses one.</summary>
    private void Investigate(AppState state, Action<AppState, string> open)
    {
        var variable = _frame?.Variables.FirstOrDefault(v => v.Name == BoardFormat.NodeVariable);
        List<string> nodes = SelectedPanel?.Data is { } data ? _cursor.RankNodes(_frame!, data) : [];
        if (nodes.Count == 0)
        {
            nodes = variable is null ? [.. state.LiveFleet.Rows.Select(row => row.Name)]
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
        var range = ChartRange.All[_rangeIndex];
        return new PanelRenderer(screen, theme, range.Span, endLabel) { IsStale = state.IsStale || _error.Length > 0 };
    }

    private void DrawPanels(PanelRenderer renderer, Rect area, BoardFrame frame, bool showsSelection)
    {
        const int MinPartialHeight = 5;
        _slots = BoardLayout.Arrange(frame.Panels, area.Width, IsFolded);
        var current = _slots.FindLast(slot => slot.Index <= _selected);
        _selected = current.Index;
        _screenTop = area.Y;
        _isEnlarged &= frame.Panels[_selected].Type != BoardFormat.Heading;

        // Scroll by whole rows, because a panel cannot be drawn without its top.
        _scroll = _slots.Select(slot => slot.Area.Y).FirstOrDefault(
            y => y >= Math.Min(_scroll, current.Area.Y) && y >= Math.Min(current.Area.Y, current.Area.Bottom - area.Height));
        List<PanelSlot> shown = _isEnlarged ? [current with { Area = area }] :
        [
            .. _slots.Where(slot => slot.Area.Y >= _scroll)
                .Where(slot => slot.Area.Y - _scroll + Math.Min(slot.Area.Height, MinPartialHeight) <= area.Height)
                .Select(slot => slot with { Area = slot.Area with { Y = area.Y + slot.Area.Y - _scroll } }),
        ];
        var indexes = shown.Select(slot => slot.Index).Where(index => frame.Panels[index].Type != BoardFormat.Heading);
        _visible = [.. indexes.Take(BoardFormat.MaxPanelsPerRequest)];
        foreach (var (index, slot) in shown)
        {
            var isSelected = showsSelection && index == _selected;
            var panel = CursorData is null ? frame.Panels[index] : _cursor.ApplyToLegend(frame, frame.Panels[index]);
            renderer.Draw(slot.SplitTop(area.Bottom - slot.Y).Top, panel, isSelected, IsFolded(index));
        }
    }

    /// <summary>Returns null for a generated board, which has no definition.</summary>
    private string? GetDefinitionName() => _frame?.Board is { Revision.Length: > 0 } board ? board.Name : null;

    private bool IsFolded(int index) => _frame!.Panels[index].Folded != _toggledHeadings.Contains(index);

    /// <param name="key">Identifies the range and variables. Panels that were not requested keep their data if it is unchanged.</param>
    private void Apply((string, (string, string?)?) source, string key, object response)
    {
        if (source != (_name, _instance))
        {
            return;
        }

        _error = response is BoardFrame ? "" : BoardsView.GetError(response);
        if (response is BoardFrame frame)
        {
            var previous = key == _frameKey && frame.Board.Revision == _frame?.Board.Revision ? _frame.Panels : [];
            foreach (var (panel, old) in frame.Panels.Zip(previous).Where(pair => pair.First.Title == pair.Second.Title))
            {
                panel.Data ??= old.Data;
            }

            _frame = frame;
            _frameKey = key;
            _visible = Array.FindAll(_visible, index => index < frame.Panels.Count);
        }
    }

    private void Move(int offset)
    {
        if (CursorData is { } data)
        {
            _cursor.Move(_frame!, data, offset);
        }
        else
        {
            Select(offset);
        }
    }

    private void Select(int offset) => _selected =
        _slots.Count == 0 ? 0 : _slots[Math.Clamp(_slots.FindIndex(s => s.Index == _selected) + offset, 0, _slots.Count - 1)].Index;

    private void SelectRow(int direction)
    {
        var current = _slots.Find(slot => slot.Index == _selected).Area;
        _selected = _slots.Where(slot => Math.Sign(slot.Area.Y - current.Y) == direction)
            .OrderBy(slot => Math.Abs(slot.Area.Y - current.Y)).ThenBy(slot => Math.Abs(slot.Area.X - current.X))
            .Select(slot => slot.Index).FirstOrDefault(_selected);
    }

    private void Activate()
    {
        if (SelectedPanel?.Type != BoardFormat.Heading)
        {
            _isEnlarged = !_isEnlarged;
        }
        else if (!_toggledHeadings.Remove(_selected))
        {
            _toggledHeadings.Add(_selected);
        }
    }

    private void ChooseVariable()
    {
        var variables = _frame?.Variables.ToList() ?? [];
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
                // The options of later variables can depend on this one.
                _selections.RemoveAll(selection => variables.FindIndex(v => v.Name == selection.Name) is var i && (i < 0 || i >= index));
                _selections.Add(new BoardVariable { Name = variables[index].Name, Selected = { values } });
            }
        });
    }

    private Form? MovePanel(AppState state, ConfigItem board, int offset)
    {
        var target = _selected + offset;
        if (target >= 0 && target < _frame!.Panels.Count)
        {
            state.Send(state.WithUser(PanelForm.Swap(board, _selected, target)), response =>
            {
                var isMoved = response is ConfigResult;
                if (isMoved && _name == board.Name)
                {
                    _selected = target;
                }

                state.Notice = (isMoved ? "Moved the panel" : EntryActions.GetError(response), isMoved);
            });
        }

        return null;
    }

    private KeyboardShortcut CreateEditKey(char key, string label, int position, Func<AppState, ConfigItem, Form?> createForm) =>
        ConfigKeys.Create(key, label, position, GetDefinitionName, (state, name) => ConfigEditor.Load(
            state, NewBoardForm.Kind, name, item => item.Source == ConfigItemSource.Default
                ? new MessageForm("Built-in board", "To change this board, copy it with c in the list of boards.")
                : item.Revision != _frame?.Board.Revision
                    ? new MessageForm("Board changed", "Someone else has changed this board. Try again.")
                : createForm(state, item))) with
        { IsVisible = _ => _frame?.Board.IsBuiltIn == false };
}
