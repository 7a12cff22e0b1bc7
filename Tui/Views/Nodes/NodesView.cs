using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Changes;

namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>
/// Lists the fleet with one row per node, drawing only the visible rows. If the list leaves enough room, a preview of the selected node is
/// shown below it.
/// </summary>
internal sealed class NodesView : IView
{
    private const int MinWidthForAllColumns = 90;

    private readonly NodePreview _preview = new();
    private readonly ProblemsPanel _problems = new();
    private readonly ColumnChooser _columnChooser = new();
    private readonly KeyMap _stoppedNodeKeys = CreateNodeKeys(isStopped: true);
    private bool _isStoppedNodeSelected;
    private IReadOnlyList<NodeColumn>? _configuredColumns;
    private (FleetCounts? Counts, string Text) _upCount = (null, "");
    private NodeColumn[] _columns = [];
    private TableColumns _table = new();
    private (int Count, string Keys, string Text) _marks = (0, "", "");

    public NodesView()
    {
        ProblemListKeys = new ProblemKeys(_problems).CreateMap();
        AddSharedKeys("select the first problem", new KeyboardShortcut('!', "", 0, _ => _problems.Select(0)));
        AddSharedKeys("filter: web, cpu>80, role=db", CommonKeys.Filter.WithPosition(2));
        AddSharedKeys(
            "sort by another column",
            new('s', "sort", 3, static state => CycleSortColumn(state, 1)),
            new('S', "previous sort", 0, static state => CycleSortColumn(state, -1)));
        AddSharedKeys("reverse the sort order", new KeyboardShortcut('r', "reverse", 14, static state =>
        {
            state.Nodes.Reverse();
            state.Nodes.Refresh(state.Fleet);
        }));
        AddSharedKeys(
            "choose columns",
            new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "columns", 11, state => _columnChooser.Open(state.Nodes)));
        AddSharedKeys("create an alert rule", CommonKeys.NewRule.WithPosition(4));
        AddSharedKeys("add a node", CommonKeys.AddNode.WithPosition(5));
        AddSharedKeys("", CommonKeys.TimeNavigation.WithPosition(7), KeyboardShortcut.ForZoom(_preview.Zoom));
        AddSharedKeys("", new KeyboardShortcut(Key.Esc, "", 0, CommonKeys.ClearFilterOrReturnToLive));
    }

    public string Name => "nodes";

    public bool SelectsNodes => true;

    public StatusProblem? SelectedProblem => _problems.Selected;

    public string? GetChartedNodeId(AppState state) => _preview.IsVisible ? state.Node.Id : null;

    public IEnumerable<SeedRequest> GetRequests(AppState state) => state.Nodes.Columns
        .OfType<MetricColumn>()
        .Select(column => column.CreateRequest(state.TimeTravel.SelectedTimeMs, state.Clock.SeedNowMs))
        .Concat(_preview.IsVisible ? state.Node.GetRequests() : []);

    public long? GetArrowStepMs(AppState state) => 1000;

    public string? GetSelectedNodeId(AppState state) =>
        _problems.Selected is { } problem ? state.Fleet.Find(problem.NodeId)?.Id : state.Nodes.Selected?.Id;

    public KeyMap NodeListKeys { get; } = CreateNodeKeys(isStopped: false);
    public KeyMap ProblemListKeys { get; }
    public KeyMap Keys => _problems.HasFocus ? ProblemListKeys : _isStoppedNodeSelected ? _stoppedNodeKeys : NodeListKeys;
    public bool CapturesAllKeys => _columnChooser.IsOpen;
    public string ArgumentName => "FILTER";

    public string? ApplyArgument(AppState state, string argument)
    {
        _problems.HasFocus = false;
        state.FilterNodes(argument);
        return null;
    }

    public bool IsReady(AppState state) => state.Fleet.IsLoaded && !state.TimeTravel.IsLoading && _preview.IsReady(state);

    public void OnKey(AppState state, Key key)
    {
        if (_columnChooser.IsOpen)
        {
            _columnChooser.OnKey(state, key);
        }
        else if (!_problems.TryMoveSelection(state, key))
        {
            Keys.TryHandle(state, key);
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_problems.OnMouse(state, mouse))
        {
            return;
        }

        var x = mouse.ScreenPosition.X;
        var y = mouse.ScreenPosition.Y;
        if (mouse.IsLeftPress && _table.GetHeadingAt(x, y) is { } heading)
        {
            state.Nodes.SortBy(heading == 0 ? NodeColumn.State : _columns[heading - 1].SortColumn);
            state.Nodes.Refresh(state.Fleet);
        }
        else if (state.Nodes.OnMouse(mouse))
        {
            CommonKeys.OpenSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var list = state.Nodes;
        var viewArea = area;
        _isStoppedNodeSelected = list.Selected is { IsReporting: false };
        area = _problems.Draw(screen, area, state, theme);

        // Add three lines for the borders and the heading row.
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
            EmptyNodeListMessage.Draw(screen, inner, state, theme);
            return;
        }

        if (list.Rows.Count == 0)
        {
            var lines = TextWrapper.Wrap(list.FindFilterError() ?? "no nodes match the filter", inner.Width - 2);
            EmptyNodeListMessage.DrawMessage(screen, inner, theme, lines[0], [.. lines.Skip(1), "press Esc to clear the filter"]);
        }

        if (_problems.IsVisible || state.Fleet.Status is null)
        {
            if (_upCount.Counts != state.Fleet.Counts)
            {
                _upCount = (state.Fleet.Counts, $"{state.Fleet.GetCount(AvailabilityUp)} of {state.Fleet.Counts.ActiveCount} up");
            }

            StatusSummaryLine.DrawSubtitle(screen, area, title, length, _upCount.Text, theme);
        }
        else
        {
            StatusSummaryLine.Draw(screen, area, title, length, state, theme);
        }

        DrawRows(screen, inner, state, theme);
        var error = list.Columns.OfType<MetricColumn>().FirstOrDefault(c => c.Error.Length > 0)?.Error;
        Panel.DrawFooter(screen, area, error ?? DescribeMarks(state), error is null ? theme.Accent : theme.Warning, theme);
        if (_columnChooser.IsOpen)
        {
            _columnChooser.Draw(screen, viewArea, theme);
        }
    }

    /// <param name="isStopped">Whether the footer offers removal, which diagnosis and muting must then precede.</param>
    private static KeyMap CreateNodeKeys(bool isStopped) => new()
    {
        { "", KeyboardShortcut.ForRowSelection(static state => state.Nodes) },
        { "open the node", new KeyboardShortcut(Key.Enter, "open", 1, CommonKeys.OpenSelected) },
        { "mark a node; mark all or none", CommonKeys.Mark.WithPosition(8), new('A', "", 0) },
        { "compare the marked nodes", CommonKeys.Compare.WithPosition(9) },
        { "show its processes", CommonKeys.Processes.WithPosition(10) },
        { "show what changed", ChangesView.CreateNodeKey(isStopped ? 1 : 16) },
        { "show what fills its disk", DiskScans.DiskUsageView.CreateNodeKey(17) },
        { "mute its alerts", Settings.NodeKeys.Mute.WithPosition(isStopped ? 1 : 12) },
        { "plan downtime", Settings.NodeKeys.Maintenance.WithPosition(18) },
        { "run an action", Settings.NodeKeys.Action.WithPosition(15) },
        { "edit its labels", Settings.NodeKeys.Labels.WithPosition(13) },
        { "rename the node", Settings.NodeKeys.Rename },
        { "remove a stopped node", Settings.NodeKeys.Remove.WithPosition(2) },
        { "retire the node", Settings.NodeKeys.Retire.WithPosition(2) },
    };

    /// <summary>Adds shortcuts that are not row-specific. If a problem is selected, they move the selection to the node list.</summary>
    private void AddSharedKeys(string helpText, params KeyboardShortcut[] keys)
    {
        const int PositionOffset = 3;
        NodeListKeys.Add(helpText, keys);
        _stoppedNodeKeys.Add(helpText, keys);
        Action<AppState> leaveProblems = _ => _problems.HasFocus = false;
        var problemKeys = Array.ConvertAll(keys, key => key with
        {
            Position = key.Position > 0 ? key.Position + PositionOffset : 0,
            Bindings = [.. key.Bindings.Select(binding => binding with { Handler = leaveProblems + binding.Handler })],
        });
        ProblemListKeys.Add(helpText, problemKeys);
    }

    /// <summary>Lists the keys for marked nodes, because the footer has no room for them in a narrow terminal.</summary>
    private string DescribeMarks(AppState state)
    {
        var count = _problems.HasFocus ? 0 : state.Nodes.CountListedMarks();
        var keys = state.IsAdmin is true ? "x action  E labels  m mute  " : state.IsOperator ? "x action  m mute  " : "";
        if (count != _marks.Count || keys != _marks.Keys)
        {
            _marks = (count, keys, count == 0 ? "" : $"{count} marked: {keys}v compare  A clear");
        }

        return _marks.Text;
    }

    private void DrawRows(Screen screen, Rect inner, AppState state, Theme theme)
    {
        var list = state.Nodes;
        if (_configuredColumns != list.Columns)
        {
            // The state glyph and the node name are always the first two columns.
            _configuredColumns = list.Columns;
            _columns = [NodeColumn.Name, .. _configuredColumns];
            _table = new TableColumns([new Column("", 1, 1, 1, 0), .. _columns.Select(GetLayout)]);
        }

        var sortColumn = Array.IndexOf(_columns, list.SortColumn) + 1;
        var sortIndicator = list.Descending ? theme.SortDescendingGlyph : theme.SortAscendingGlyph;
        _table.FitNames(column: 1, list, inner, static row => row.Name);
        var rows = _table.Draw(screen, inner, theme, sortColumn > 0 ? sortColumn : null, sortIndicator);
        for (var i = 0; i < _columns.Length; i++)
        {
            if (_columns[i] == NodeColumn.CpuSparkline && _table[i + 1] is { IsVisible: true } sparkline)
            {
                screen.DrawText(sparkline.X, inner.Y, _columns[i].GetHeading(sparkline.Width), theme.HeadingStyle, sparkline.Width);
            }
        }

        var second = state.TimeTravel.Fleet is { } pastFleet ? pastFleet.TimeMs / 1000 : (state.Clock.SeedNowMs / 1000) - 1;
        var freshness = new FleetFreshness(second, state.IsStale);
        foreach (var (line, row) in _table.GetVisibleRows(screen, rows, list, theme, hasFocus: !_problems.HasFocus))
        {
            DrawRow(line, inner, row, freshness, state);
        }
    }

    /// <summary>In a narrow list, the sparkline takes precedence over the default columns for traffic, swap and load.</summary>
    private Column GetLayout(NodeColumn column) =>
        column is { Summary.ListRank: not null, Key: not ("cpu" or "mem" or "disk") } && _columns.Contains(NodeColumn.CpuSparkline)
            ? column.Layout with { MinTableWidth = MinWidthForAllColumns }
            : column.Layout;

    private void DrawRow(TableCell line, Rect inner, FleetRow row, FleetFreshness freshness, AppState state)
    {
        var theme = line.Theme;
        var color = freshness.GetColor(theme.GetStateColor(row.DisplayState), theme);
        line.Screen.Put(_table[0].X, line.Y, theme.GetStateGlyph(row.DisplayState), line.GetStyle(color));
        if (state.Fleet.GetUrgency(row).AlertSeverity is var severity and not Severity.Unspecified)
        {
            // Draw the alert glyph in the gap before the name, so that it does not need its own column.
            line.Screen.Put(
                _table[1].X - 1, line.Y, AlertColors.GetGlyph(severity), line.GetStyle(AlertColors.GetColor(severity, theme)).Bold);
        }

        var noDataX = int.MaxValue;
        for (var i = 0; i < _columns.Length; i++)
        {
            var position = _table[i + 1];
            if (position.IsVisible && (row.HasCurrentMetrics || _columns[i] == NodeColumn.Name || _columns[i] == NodeColumn.State))
            {
                _columns[i].Draw(line with { Position = position }, row, freshness);
            }
            else if (position.IsVisible)
            {
                noDataX = Math.Min(noDataX, position.X);
            }
        }

        if (!row.HasCurrentMetrics)
        {
            DrawNoDataMessage(line, Math.Min(noDataX, _table[_columns.Length].Right + 2), inner.Right - 1, row, state.Clock);
        }
    }

    private static void DrawNoDataMessage(TableCell line, int x, int end, FleetRow row, Clock clock)
    {
        var screen = line.Screen;
        var y = line.Y;
        var theme = line.Theme;
        if (row.Metrics.TimeMs == 0)
        {
            var text = row.State == AvailabilityJoining ? "waiting for first sample" : "no data";
            x = screen.DrawText(x, y, text, line.MutedStyle, end - x);
        }
        else
        {
            x = screen.DrawText(x, y, "no data since ", line.MutedStyle, end - x);
            x = screen.DrawText(x, y, clock.FormatShortTime(row.Metrics.TimeMs, line.Buffer), line.MutedStyle, Math.Max(0, end - x));
        }

        if (row.Status is { Reason.Length: > 0, IsStale: false } && end - x > 6)
        {
            var reason = ReasonFormatter.FormatCurrent(row.Status.Reason[..Math.Min(200, row.Status.Reason.Length)])
                .Replace("no data: ", "", StringComparison.Ordinal);
            screen.DrawField(x + 2, y, reason, end - 2 - x, line.MutedStyle);
        }
    }

    private static void CycleSortColumn(AppState state, int offset)
    {
        var columns = state.Nodes.SortableColumns.ToList();
        state.Nodes.SortBy(columns[(columns.IndexOf(state.Nodes.SortColumn) + offset + columns.Count) % columns.Count]);
        state.Nodes.Refresh(state.Fleet);
    }
}
