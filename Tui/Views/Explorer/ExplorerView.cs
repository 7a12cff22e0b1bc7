using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views.Boards;

namespace ClusterMonitor.Tui.Views.Explorer;

/// <summary>Charts any metric across nodes. The seed builds the query from the choices and evaluates it.</summary>
internal sealed class ExplorerView : IView
{
    private const int MinChartHeight = 8;
    private const int MaxQueryLines = 3;
    private const string NewBoard = "(new board)";

    private readonly ExplorerQuery _choices = new();
    private List<string> _markedIds = [];
    private BoardFrame? _frame;
    private string _frameKey = "";
    private string _error = "";
    private int _selected;
    private bool _isEnlarged;
    private bool _isZoomed;
    private long _firstSampleMs;
    private List<(int Index, Rect Area)> _slots = [];
    private ExplorerPrompt? _prompt;
    private OptionPicker? _picker;

    public ExplorerView() => Keys = new KeyMap
    {
        { "choose a metric", new KeyboardShortcut('y', "metric", 20, EditMetric) },
        { "step through common metrics", new KeyboardShortcut(", .", "", 0, (',', _ => CycleMetric(-1)), ('.', _ => CycleMetric(1))) },
        { "choose nodes", new KeyboardShortcut('/', "nodes", 21, EditNodes) },
        { "combine the series", new KeyboardShortcut('g', "combine", 22, EditCombination) },
        { "overlay a day or week earlier", new KeyboardShortcut('o', "earlier", 23, _ => CycleOffset()) },
        { "edit the query", new KeyboardShortcut('E', "edit query", 24, EditQuery) },
        { "", new KeyboardShortcut("↑↓", "", 0, (Key.CursorUp, _ => Select(-1)), (Key.CursorDown, _ => Select(1))) },
        {
            "enlarge the selected chart",
            new KeyboardShortcut(Key.Enter, "enlarge", 1, _ => _isEnlarged = !_isEnlarged && IsOverview) { IsVisible = _ => IsOverview }
        },
        {
            "create an alert rule",
            new KeyboardShortcut('w', "new rule", 2, CreateRule) { RequiresOperator = true }
        },
        {
            "add the chart to a board",
            new KeyboardShortcut('b', "add to board", 3, AddToBoard) { RequiresOperator = true, ShortLabel = "board" }
        },
        { "copy or save as CSV", new KeyboardShortcut('c', "export CSV", 4, Export) { ShortLabel = "CSV" } },
        { "", KeyboardShortcut.ForZoom(Zoom, 5), CommonKeys.TimeNavigation.WithPosition(6) },
        { "", CommonKeys.CreateBackKey(() => _isEnlarged, () => _isEnlarged = false), CommonKeys.Processes },
        {
            "unmark all nodes, and return to the node list",
            new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "unmark all", 7, static state =>
            {
                state.Nodes.MarkedIds.Clear();
                state.SwitchTo(state.Views[0]);
            })
            { IsVisible = static state => state.Nodes.MarkedIds.Count > 0 }
        },
    };

    public string Name => "explorer";

    public string ArgumentName => "METRIC";

    public KeyMap Keys { get; }

    public bool CapturesAllKeys => _picker is not null;

    private bool IsOverview => _frame?.Panels.Count > 1;

    private ExplorerChart? Chart => _frame?.Explorer.Charts.ElementAtOrDefault(_selected);

    private string MetricName => _choices.Metric.Length > 0 ? _choices.Metric : "overview";

    /// <summary>Opens the explorer for the marked nodes, or if there are none, for the open node.</summary>
    public static void Compare(AppState state)
    {
        var view = state.Views.OfType<ExplorerView>().First();
        view._markedIds = [.. state.Nodes.MarkedIds];
        view.SelectNodes(state, view._markedIds.Count == 0 && state is { View.Name: "node", Node.Id: { } id } ? [id] : view._markedIds);
        state.Show(view);
    }

    /// <summary>Charts the memory and CPU usage of a program on one node.</summary>
    public static void ShowProgram(AppState state, string nodeId, ProcessLine process)
    {
        var view = state.Views.OfType<ExplorerView>().First();
        view._markedIds = [.. state.Nodes.MarkedIds];
        view._selected = 0;
        view.SelectNodes(state, [nodeId]);
        view.Change(choices =>
        {
            choices.Metric = ProcessFormatter.GetExplorerMetric(process.Name, process.Script, process.User, process.IsPerson);
            choices.Combine = "";
        });
        state.Show(view);
    }

    public long? GetArrowStepMs(AppState state) => GetRange(state).PanStepMs;

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? state.Metrics.GetCompletions() : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        Change(choices => choices.Metric = argument);
        return null;
    }

    public bool IsReady(AppState state) => _frame is not null || _error.Length > 0;

    public string? GetChartedNodeId(AppState state) => "";

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        FollowMarks(state);
        var query = CreateQuery(state);
        var key = $"explorer {GetRange(state).Name} {state.Clock.SelectedTimeMs} {_choices}";
        yield return new SeedRequest(key, query, response => Apply(state, query.Explorer, key, response))
        {
            Interval = TimeSpan.FromMilliseconds(state.TimeTravel.IsActive ? 60_000 : _frame?.RefreshMs ?? 2_000),
            Timeout = PromQLResults.RequestTimeout,
            QueueName = Name,
        };
        if (_prompt is { IsActive: true } prompt)
        {
            yield return prompt.CreateRequest(query.FromMs);
        }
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
        if (!mouse.IsLeftPress)
        {
            Select(Math.Sign(mouse.WheelDelta));
        }
        else if (_slots.FindIndex(slot => slot.Area.Contains(mouse.ScreenPosition.X, mouse.ScreenPosition.Y)) is >= 0 and var clicked)
        {
            _isEnlarged = IsOverview && !_isEnlarged && _slots[clicked].Index == _selected;
            _selected = _slots[clicked].Index;
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (_picker is { } picker)
        {
            picker.Draw(screen, area, theme);
            return;
        }

        FollowMarks(state);
        var body = DrawChoices(screen, area, state, theme);
        if (_frame is { } frame)
        {
            var span = frame.Explorer.ShortenedRangeMs is > 0 and var rangeMs ? TimeSpan.FromMilliseconds(rangeMs) : GetRange(state).Span;
            var renderer = new PanelRenderer(screen, theme, span, GetEndLabel(state))
            {
                IsStale = state.IsStale || _error.Length > 0,
                Marks = (state.Marks.Items, state.Clock.ViewTimeMs),
            };
            _slots = Arrange(body, frame.Panels.Count);
            foreach (var (index, slot) in _slots)
            {
                renderer.Draw(slot, frame.Panels[index], IsOverview && index == _selected, isFolded: false);
            }

            Panel.DrawFooter(screen, body, _error.Length > 0 ? $"not updated: {_error}" : "", theme.Error, theme);
        }
        else
        {
            var inner = Panel.Draw(screen, body, theme, _choices.Expression.Length > 0 ? "query" : MetricName);
            Panel.DrawMessage(screen, inner, _error.Length > 0 ? _error : $"loading {theme.Ellipsis}", theme);
        }

        if (_prompt is { IsActive: true } prompt)
        {
            prompt.Draw(screen, area, theme);
        }
    }

    private static string GetEndLabel(AppState state) => state.Clock.SelectedTimeMs is { } timeMs
        ? state.Clock.FormatTimestamp(timeMs, stackalloc char[Quantity.BufferSize]).ToString()
        : "now";

    /// <summary>Returns the area below the choices.</summary>
    private Rect DrawChoices(Screen screen, Rect area, AppState state, Theme theme)
    {
        var isEdited = _choices.Expression.Length > 0;
        var width = Math.Max(1, area.Width - 4);
        (char Key, string Label, string Value)[] fields =
        [
            ('y', "metric", isEdited ? "-" : MetricName),
            ('/', "nodes", isEdited ? "-" : _choices.Nodes.Length > 0 ? _choices.Nodes : "all"),
            ('g', "combine", isEdited ? "-" : _choices.Combine.Length > 0 ? _choices.Combine : "each"),
            ('o', "earlier", _choices.OffsetMs switch { 0 => "off", TimeSpan.MillisecondsPerDay => "1 day", _ => "1 week" }),
        ];
        var perLine = fields.Sum(f => f.Label.Length + DisplayWidth.GetTextWidth(f.Value) + 6) - 3 <= width ? fields.Length : 2;
        var fieldLines = fields.Length / perLine;
        var query = TextWrapper.Wrap(isEdited ? _choices.Expression : Chart?.Query ?? "", width - "E query ".Length);
        var queryLines = Math.Clamp(query.Count, 1, MaxQueryLines);
        var (top, body) = area.SplitTop(fieldLines + queryLines + 2);
        var title = Chart?.Description is { Length: > 0 } description && (!IsOverview || _isEnlarged) ? description : Name;
        var inner = Panel.Draw(screen, top, theme, title, $"last {GetRange(state).Name}");
        var x = 0;
        foreach (var (i, (key, label, value)) in fields.Index())
        {
            x = i % perLine == 0 ? inner.X + 1 : perLine == 2 ? inner.X + 1 + (width * 3 / 5) : x + 3;
            x = DrawChoice(x, i / perLine, key, label, value, perLine == 2 && i % 2 == 0 ? inner.X + (width * 3 / 5) : inner.Right - 1);
        }

        for (var i = 0; i < queryLines; i++)
        {
            var line = string.Join(' ', query.Skip(i).Take(i == queryLines - 1 ? query.Count : 1));
            DrawChoice(inner.X + 1, fieldLines + i, i == 0 ? 'E' : ' ', i == 0 ? "query" : "     ", line, inner.Right - 1);
        }

        return body;

        int DrawChoice(int left, int line, char key, string label, string value, int right)
        {
            var y = inner.Y + line;
            if (y >= inner.Bottom || left + label.Length + 3 >= right)
            {
                return left;
            }

            screen.Put(left, y, key, new Style(theme.Accent).Bold);
            left = screen.DrawText(left + 2, y, label, new Style(theme.Muted)) + 1;
            return screen.DrawField(left, y, value, Math.Min(right - left, DisplayWidth.GetTextWidth(value)), new Style(theme.Text));
        }
    }

    /// <summary>Places the page of charts that contains the selected one.</summary>
    private List<(int Index, Rect Area)> Arrange(Rect area, int count)
    {
        var columns = count > 1 && !_isEnlarged && area.Width >= 80 ? 2 : 1;
        var rows = _isEnlarged ? 1 : Math.Clamp(area.Height / MinChartHeight, 1, (count + columns - 1) / columns);
        var first = Math.Max(0, (_selected / columns) - rows + 1) * columns;
        return [.. Enumerable.Range(0, Math.Min(rows * columns, count - first)).Select(i =>
        {
            var (left, right) = (area.Width * (i % columns) / columns, area.Width * ((i % columns) + 1) / columns);
            var (top, bottom) = (area.Height * (i / columns) / rows, area.Height * ((i / columns) + 1) / rows);
            return (first + i, new Rect(area.X + left, area.Y + top, right - left, bottom - top));
        })];
    }

    private BoardQuery CreateQuery(AppState state) => new()
    {
        Explorer = _choices.Clone(),
        FromMs = state.Clock.ViewTimeMs - (long)GetRange(state).Span.TotalMilliseconds,
        ToMs = state.Clock.ViewTimeMs,
        Points = BoardFormat.Points,
    };

    /// <summary>Returns the selected range. Until the user zooms, it is limited to the time for which the lines have existed.</summary>
    private ChartRange GetRange(AppState state) => _isZoomed || _firstSampleMs == 0 || state.TimeTravel.IsActive
        ? state.Node.Range
        : state.Node.Range.ShortenTo(TimeSpan.FromMilliseconds(state.Clock.SeedNowMs - _firstSampleMs));

    private void Zoom(AppState state, int steps)
    {
        state.Node.ZoomFrom(GetRange(state), steps);
        _isZoomed = true;
    }

    private void Apply(AppState state, ExplorerQuery choices, string key, object response)
    {
        if (!choices.Equals(_choices))
        {
            return;
        }

        var frame = response is BoardFrame { Explorer: not null } result ? result : null;
        if (_firstSampleMs == 0 && frame is { Explorer.FirstSampleMs: > 0 } && !state.TimeTravel.IsActive)
        {
            var requestedRange = GetRange(state);
            _firstSampleMs = frame.Explorer.FirstSampleMs;

            // The shorter range has another request key, so it is loaded at once.
            if (GetRange(state) != requestedRange)
            {
                _frame = null;
                return;
            }
        }

        _error = frame is null ? BoardsView.GetError(response) : "";
        _frame = frame ?? (key == _frameKey ? _frame : null);
        _frameKey = key;
        _selected = Math.Min(_selected, (_frame?.Panels.Count ?? 1) - 1);
    }

    /// <summary>Changes a choice, which replaces an edited query.</summary>
    private void Change(Action<ExplorerQuery> change)
    {
        var previous = _choices.Clone();
        _choices.Expression = "";
        change(_choices);
        if (!previous.Equals(_choices))
        {
            _frame = null;
            _firstSampleMs = 0;
            _error = "";
            _isEnlarged &= _choices.Expression.Length == 0 && previous.Metric == _choices.Metric;
        }
    }

    private void FollowMarks(AppState state)
    {
        if (!_markedIds.SequenceEqual(state.Nodes.MarkedIds))
        {
            _markedIds = [.. state.Nodes.MarkedIds];
            SelectNodes(state, _markedIds);
        }
    }

    private void SelectNodes(AppState state, List<string> ids) =>
        Change(choices => choices.Nodes = string.Join(' ', ids.Select(state.LiveFleet.Find).OfType<FleetRow>().Select(row => row.Name)));

    private void Select(int offset) => _selected = Math.Clamp(_selected + offset, 0, (_frame?.Panels.Count ?? 1) - 1);

    private void CycleMetric(int offset)
    {
        var all = SummaryColumn.All.Select(column => column.FilterWord).Prepend("").ToList();
        Change(choices => choices.Metric = all[(Math.Max(0, all.IndexOf(choices.Metric)) + offset + all.Count) % all.Count]);
    }

    private void CycleOffset() => _choices.OffsetMs = _choices.OffsetMs switch
    {
        0 => TimeSpan.MillisecondsPerDay,
        TimeSpan.MillisecondsPerDay => 7 * TimeSpan.MillisecondsPerDay,
        _ => 0,
    };

    private void EditMetric(AppState state) =>
        Edit(state, "metric", "type to search; add { for attributes", "", (choices, text) => choices.Metric = text);

    private void EditNodes(AppState state) =>
        Edit(state, "nodes", "web-*  role=db  !web-3; empty for all", _choices.Nodes, (choices, text) => choices.Nodes = text);

    private void EditCombination(AppState state) =>
        Edit(state, "combine", "each, sum, average, max, or sum by LABEL", "", (choices, text) => choices.Combine = text);

    private void EditQuery(AppState state)
    {
        var built = _choices.Expression.Length > 0 ? null : Chart?.Query;
        Edit(state, "query", "PromQL; empty to return to the choices", built ?? _choices.Expression, (choices, text) =>
            choices.Expression = text == built ? "" : text);
    }

    private void Edit(AppState state, string field, string hint, string text, Action<ExplorerQuery, string> apply) =>
        _prompt = new ExplorerPrompt(state, field, hint, text, _choices.Metric, value => Change(choices => apply(choices, value)));

    private ExplorerChart? RequireChart(AppState state)
    {
        if (Chart is null)
        {
            state.Notice = ("there is no chart yet", false);
        }

        return Chart;
    }

    private void CreateRule(AppState state)
    {
        if (RequireChart(state) is { } chart)
        {
            state.Form = RuleForm.CreateForQuery(chart.RuleQuery, chart.Threshold, _frame!.Panels[_selected].Title);
        }
    }

    private void Export(AppState state)
    {
        if (RequireChart(state) is { } chart)
        {
            var query = CreateQuery(state);
            query.Explorer.Metric = chart.Metric;
            query.Explorer.CsvZone = state.Clock.Zone.Id;
            state.Form = new ExportForm(query, chart.FileName);
        }
    }

    private void AddToBoard(AppState state)
    {
        if (RequireChart(state) is not { } chart)
        {
            return;
        }

        var panel = PanelForm.CreatePanel(_frame!.Panels[_selected].Title, chart);
        state.Send(new BoardQuery(), response =>
        {
            if (response is not BoardFrame list)
            {
                state.Notice = (BoardsView.GetError(response), false);
            }
            else if (state.View == this && state.Form is null && state.Prompt is null)
            {
                var names = list.Boards.Where(board => !board.IsBuiltIn).Select(board => board.Name).Append(NewBoard);
                var title = _choices.OffsetMs > 0 ? "add to board, without the earlier period" : "add to board";
                _picker = new OptionPicker(title, names, isMultiple: false, OnPicked) { Fallback = NewBoard };
            }
        });

        void OnPicked(List<string>? names)
        {
            var typed = _picker!.Filter;
            _picker = null;
            if (names is [NewBoard])
            {
                state.Form = new NewBoardForm(original: null, panel, typed);
            }
            else if (names is [var name])
            {
                ConfigEditor.Load(state, NewBoardForm.Kind, name, item => new PanelForm(item, int.MaxValue, isNew: true, panel));
            }
        }
    }
}
