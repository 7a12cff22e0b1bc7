namespace ClusterMonitor.Tui;

/// <summary>
/// The fleet: a row for each node. Only the rows that are seen are drawn. A fleet so small that it leaves room shows the selected node
/// below.
/// </summary>
internal sealed class NodesView : IView
{
    private readonly NodePreview _preview = new();
    private readonly StatusSummaryLine _verdict = new();
    private readonly ColumnChooser _chooser = new();
    private IReadOnlyList<NodeColumn>? _chosen;
    private NodeColumn[] _columns = [];
    private TableColumns _table = new();

    public NodesView() => Keys = new KeyMap
    {
        { "select a node; Home and End; mouse wheel", PageKey.Rows(static state => state.Nodes), new("PgUp PgDn", "", 0) },
        { "open it; or click it twice", new PageKey(Key.Enter, "open", 1, PageKeys.OpenSelected) },
        {
            "sort by the next or previous column, or click a heading",
            new('s', "sort", 3, static state => SortByNext(state, 1)),
            new('S', "", 0, static state => SortByNext(state, -1))
        },
        {
            "turn the order round", new PageKey('r', "reverse", 14, static state =>
            {
                state.Nodes.Reverse();
                state.Nodes.Refresh(state.Fleet);
            })
        },
        { "filter; Esc clears it", PageKeys.Filter.At(2) },
        { "columns: which, in which order, any metric", new PageKey('c', "columns", 11, state => _chooser.Open(state.Nodes)) },
        { "mark nodes; compare them", new(Key.Space, "mark", 8, static state => state.Nodes.Mark()), PageKeys.Compare.At(9) },
        { "all processes of its machine", PageKeys.Processes.At(10) },
        { "the containers of all machines", PageKeys.Containers },
        { "warn me: a rule of what is shown", PageKeys.Warn.At(4) },
        { "add a machine: the line to paste there", PageKeys.AddMachine.At(13) },
        { "", PageKeys.Help.At(5), PageKeys.Quit.At(6), PageKeys.Time.At(7), PageKeys.Command.At(12) },
        { "", new(Key.Esc, "", 0, PageKeys.ShowAll), PageKey.Zoom(_preview.Zoom) },
    };

    public string Name => "nodes";

    public bool SelectsNodes => true;

    public IEnumerable<SeedRequest> Questions(AppState state) => state.Nodes.Columns
        .OfType<MetricColumn>()
        .Select(column => column.Question(state.Past.AtMs, state.Clock.SeedNowMs))
        .Concat(_preview.Shown ? state.Node.Questions() : []);

    public long? ArrowMs(AppState state) => 1000;

    public KeyMap Keys { get; }
    public bool TakesAllKeys => _chooser.IsOpen;
    public string Argument => "WORDS";

    public string? Ask(AppState state, string argument)
    {
        state.FilterNodes(argument);
        return null;
    }

    public bool IsReady(AppState state) => state.Fleet.IsKnown && !state.Past.Loading && _preview.IsReady(state);

    public void OnKey(AppState state, Key key)
    {
        if (_chooser.IsOpen)
        {
            _chooser.OnKey(state, key);
        }
        else
        {
            Keys.Run(state, key);
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        var x = mouse.ScreenPosition.X;
        var y = mouse.ScreenPosition.Y;
        if (mouse.IsPress && _table.HeadingAt(x, y) is { } heading)
        {
            state.Nodes.SortBy(heading == 0 ? NodeColumn.State : _columns[heading - 1].SortedBy);
            state.Nodes.Refresh(state.Fleet);
        }
        else if (state.Nodes.OnMouse(mouse))
        {
            PageKeys.OpenSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var list = state.Nodes;

        // A border, the headings and a row for each node.
        area = _preview.Draw(screen, area, Math.Max(list.Rows.Count, 1) + 3, state, theme);
        Span<char> buffer = stackalloc char[96];
        var length = 0;
        if (list.Rows.Count != state.Fleet.Count)
        {
            buffer.TryWrite($"{list.Rows.Count} of {state.Fleet.Count} match", out length);
        }
        else if (list.Rows.Count > 0)
        {
            buffer.TryWrite($"{list.SelectedIndex + 1}/{list.Rows.Count}", out length);
        }

        var title = list.FilterText.Length > 0 ? $"nodes: {list.FilterText}" : "nodes";
        var inner = Panel.Draw(screen, area, theme, title, buffer[..length]);
        if (state.Fleet.Count == 0)
        {
            NoNodes.Draw(screen, inner, state, theme);
            return;
        }

        if (list.Rows.Count == 0)
        {
            NoNodes.Say(screen, inner, theme, "no node matches the filter", "Esc clears it");
        }

        _verdict.Draw(screen, area.Y, area.X + 5 + Width.OfText(title), area.Right - length - 5, state, theme);
        DrawRows(screen, inner, state, theme);
        Panel.Foot(
            screen, area, list.Columns.OfType<MetricColumn>().FirstOrDefault(c => c.Refusal.Length > 0)?.Refusal ?? "", theme.Warn, theme);
        if (_chooser.IsOpen)
        {
            _chooser.Draw(screen, area, theme);
        }
    }

    private void DrawRows(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var list = state.Nodes;
        if (_chosen != list.Columns)
        {
            // The sign of the state precedes the name, which is always there.
            _chosen = list.Columns;
            _columns = [NodeColumn.Name, .. _chosen];
            _table = new TableColumns([new Column("", 1, 1, 1, 0), .. _columns.Select(c => c.Layout)]);
        }

        var sorted = Array.IndexOf(_columns, list.SortColumn) + 1;
        var mark = list.Descending ? theme.Descending : theme.Ascending;
        var rows = _table.Draw(screen, inner, theme, sorted > 0 ? sorted : null, mark);
        for (var i = 0; i < _columns.Length; i++)
        {
            if (_columns[i] == NodeColumn.Trail && _table[i + 1] is { Shown: true } trail)
            {
                screen.Text(trail.X, inner.Y, _columns[i].HeadingOf(trail.Width), theme.Heading, trail.Width);
            }
        }

        var second = state.Past.Fleet is { } past ? past.TimeMs / 1000 : (state.Clock.SeedNowMs / 1000) - 1;
        var moment = new FleetFreshness(second, state.Stale);
        foreach (var (line, row) in _table.Rows(screen, rows, list, theme))
        {
            DrawRow(line, inner, row, moment, state);
        }
    }

    private void DrawRow(TableCell line, Rect inner, FleetRow row, FleetFreshness moment, AppState state)
    {
        var theme = line.Theme;
        if (state.Nodes.Marked.Contains(row.Id))
        {
            line.Screen.Put(inner.X, line.Y, theme.Mark, line.In(theme.Accent).Bold);
        }

        var colour = moment.Colour(theme.StateColour(row.State), theme);
        line.Screen.Put(_table[0].X, line.Y, theme.StateGlyph(row.State), line.In(colour));
        if (!state.Past.Active && state.Alerts.MarkOf(row.Id) is var mark and not Severity.Unspecified)
        {
            // In the gap before the name: it needs no column of its own.
            line.Screen.Put(_table[1].X - 1, line.Y, AlertColours.Glyph(mark), line.In(AlertColours.Of(mark, theme)).Bold);
        }

        var silentFrom = int.MaxValue;
        for (var i = 0; i < _columns.Length; i++)
        {
            var place = _table[i + 1];
            if (place.Shown && (row.HasNumbers || _columns[i] == NodeColumn.Name || _columns[i] == NodeColumn.State))
            {
                _columns[i].Draw(line with { Place = place }, row, moment);
            }
            else if (place.Shown)
            {
                silentFrom = Math.Min(silentFrom, place.X);
            }
        }

        if (!row.HasNumbers)
        {
            DrawSilence(line, Math.Min(silentFrom, _table[_columns.Length].Right + 2), inner.Right - 1, row, state.Clock);
        }
    }

    private static void DrawSilence(TableCell line, int x, int end, FleetRow row, Clock clock)
    {
        var screen = line.Screen;
        var y = line.Y;
        var theme = line.Theme;
        if (row.Vitals.TimeMs == 0)
        {
            var text = row.State == AvailabilityJoining ? "waiting for its first sample" : "no data";
            x = screen.Text(x, y, text, line.Muted, end - x);
        }
        else
        {
            x = screen.Text(x, y, "no data since ", line.Muted, end - x);
            x = screen.Text(x, y, clock.Moment(row.Vitals.TimeMs, line.Buffer), line.Muted, Math.Max(0, end - x));
        }

        if (row.Standing.Reason.Length > 0 && end - x > 6)
        {
            var reason = row.Standing.Reason.AsSpan(0, Math.Min(200, row.Standing.Reason.Length));
            var faint = theme.Faint == 0 ? theme.Muted : Rgb.Mix(theme.Muted, theme.Faint, 0.4);
            screen.Text(x + 2, y, reason, line.In(faint), end - 2 - x);
        }
    }

    private static void SortByNext(AppState state, int by)
    {
        var columns = state.Nodes.Sortable.ToList();
        state.Nodes.SortBy(columns[(columns.IndexOf(state.Nodes.SortColumn) + by + columns.Count) % columns.Count]);
        state.Nodes.Refresh(state.Fleet);
    }
}
