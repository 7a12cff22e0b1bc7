using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Shows one board. Only the panels on the screen are evaluated.</summary>
internal sealed class BoardView : IView
{
    private readonly HashSet<int> _toggledHeadings = [];
    private readonly List<BoardVariable> _selections = [];
    private string _name = "fleet";
    private int _rangeIndex = ChartRange.All.Index().First(range => range.Item.Name == "1h").Index;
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
            "select a panel",
            new KeyboardShortcut(
                "←→ ↑↓",
                "",
                0,
                (Key.CursorLeft, _ => Select(-1)),
                (Key.CursorRight, _ => Select(1)),
                (Key.CursorUp, _ => SelectRow(-1)),
                (Key.CursorDown, _ => SelectRow(1)))
        },
        { "enlarge the panel, or fold a heading", new KeyboardShortcut(Key.Enter, "enlarge", 1, _ => Activate()) },
        { "choose nodes or other variables", new KeyboardShortcut('v', "variables", 2, _ => ChooseVariable()) { ShortLabel = "vars" } },
        { "", KeyboardShortcut.ForZoom((_, offset) => ZoomTo(_rangeIndex + offset), 3) },
        { "add a panel after this one", CreateEditKey('N', "add", 4, (item, _) => new PanelForm(item, _selected + 1, isNew: true)) },
        { "edit the panel", CreateEditKey('E', "edit", 5, (item, panel) => panel is null ? null : new PanelForm(item, _selected, false)) },
        { "remove the panel", CreateEditKey('D', "remove", 6, (item, panel) => panel is null ? null : PanelForm.Remove(item, _selected)) },
        {
            "create a link that shows the board on a wall screen",
            ConfigKeys.Create('S', "wall screen", 9, () => _frame?.Board.Name, (state, name) =>
                state.Form = new WallLinkForm(name, ChartRange.All[_rangeIndex].Name, _frame!.Variables))
        },
        { "", CommonKeys.CreateBackKey(() => _isEnlarged, () => _isEnlarged = false) },
    };

    public string Name => "board";

    public string ArgumentName => "NAME";

    public KeyMap Keys { get; }

    public bool CapturesAllKeys => _picker is not null;

    private BoardPanel? SelectedPanel => _frame?.Panels.ElementAtOrDefault(_selected);

    public static string FormatVariables(BoardFrame frame) => string.Join(
        "   ", frame.Variables.Select(v => $"{v.Name}: {string.Join(", ", v.Selected.DefaultIfEmpty(v.Multiple ? "all" : "none"))}"));

    public string GetTitle(AppState state) => _frame?.Board.Title ?? _name;

    public long? GetArrowStepMs(AppState state) => 0;

    public string? ApplyArgument(AppState state, string argument)
    {
        if (argument != _name)
        {
            _name = argument;
            _frame = null;
            _error = "";
            _visible = [];
            _selected = 0;
            _selections.Clear();
            _toggledHeadings.Clear();
        }

        _isEnlarged = false;
        return null;
    }

    public void ZoomTo(int rangeIndex) => _rangeIndex = Math.Clamp(rangeIndex, 0, ChartRange.All.Count - 1);

    public bool IsReady(AppState state) =>
        _error.Length > 0 || (_frame is { } frame && _visible.All(i => frame.Panels[i].Data is not null));

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var name = _name;
        var toMs = state.Clock.ViewTimeMs;
        var query = new BoardQuery
        {
            Name = name,
            FromMs = toMs - (long)ChartRange.All[_rangeIndex].Span.TotalMilliseconds,
            ToMs = toMs,
            Points = BoardFormat.Points,
            Panels = { _visible },
            Variables = { _selections },
        };
        var key = $"board {name} {_rangeIndex} {state.Clock.SelectedTimeMs} {state.CompletedCommandCount} {query.Variables}";
        yield return new SeedRequest($"{key} {query.Panels}", query, response => Apply(name, key, response))
        {
            Interval = TimeSpan.FromMilliseconds(state.TimeTravel.IsActive ? 60_000 : _frame?.RefreshMs ?? 5_000),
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
                : state.IsOperator ? "this board has no panels; press N to add one" : "this board has no panels";
            _visible = [];
            Panel.DrawMessage(screen, Panel.Draw(screen, area, theme, GetTitle(state)), text, theme);
            return;
        }

        var range = ChartRange.All[_rangeIndex];
        var status = _error.Length > 0 ? $"not updated: {_error}" : $"last {range.Name}   {FormatVariables(frame)}";
        screen.DrawField(area.X + 1, area.Y, status, area.Width - 2, new Style(_error.Length > 0 ? theme.Error : theme.Muted));
        var endLabel = state.Clock.SelectedTimeMs is { } timeMs
            ? state.Clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString()
            : "now";
        var renderer = new PanelRenderer(screen, theme, range.Span, endLabel) { IsStale = state.IsStale || _error.Length > 0 };
        DrawPanels(renderer, area.SplitTop(1).Below, frame);
    }

    private void DrawPanels(PanelRenderer renderer, Rect area, BoardFrame frame)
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
            renderer.Draw(slot.SplitTop(area.Bottom - slot.Y).Top, frame.Panels[index], index == _selected, IsFolded(index));
        }
    }

    private bool IsFolded(int index) => _frame!.Panels[index].Folded != _toggledHeadings.Contains(index);

    /// <param name="key">Identifies the range and variables. Panels that were not requested keep their data if it is unchanged.</param>
    private void Apply(string name, string key, object response)
    {
        if (name != _name)
        {
            return;
        }

        _error = response is BoardFrame ? "" : BoardsView.GetError(response);
        if (response is BoardFrame frame)
        {
            var previous = key == _frameKey && frame.Board.Revision == _frame?.Board.Revision ? _frame.Panels : [];
            foreach (var (panel, old) in frame.Panels.Zip(previous))
            {
                panel.Data ??= old.Data;
            }

            _frame = frame;
            _frameKey = key;
            _visible = Array.FindAll(_visible, index => index < frame.Panels.Count);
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

    private KeyboardShortcut CreateEditKey(char key, string label, int position, Func<ConfigItem, BoardPanel?, Form?> createForm) =>
        ConfigKeys.Create(key, label, position, () => _frame?.Board.Name, (state, name) => ConfigEditor.Load(
            state, NewBoardForm.Kind, name, item => item.Source == ConfigItemSource.Default
                ? new MessageForm("Built-in board", "To change this board, press Esc and then c to copy it.")
                : item.Revision != _frame?.Board.Revision
                    ? new MessageForm("Board changed", "Someone else has changed this board. Try again.")
                : createForm(item, SelectedPanel)));
}
