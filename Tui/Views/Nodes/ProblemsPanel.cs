using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>Lists the seed's problems above the node list. The panel is hidden if there are none.</summary>
internal sealed class ProblemsPanel
{
    private const int MinAreaHeight = 12;
    private const int MaxRows = 8;
    private const int MaxLinesPerProblem = 4;
    private const string KubernetesRulePrefix = "kubernetes-";

    private readonly RowList<Row> _list = new(static (a, b) => a.Key == b.Key);
    private TableColumns _table = new();
    private (StatusSummary? Status, int Width, int FreeLines) _source;
    private int _wrappedLineCount;
    private Rect _area;
    private bool _hasBeenDrawn;

    /// <summary>Gets or sets whether the selection is in this panel instead of the node list.</summary>
    public bool HasFocus { get => field && IsVisible; set; }

    public bool IsVisible => _area.Height > 0;

    public StatusProblem? Selected => HasFocus ? _list.Selected?.Problem : null;

    public IRowList List => _list;

    public IEnumerable<StatusProblem> MarkedOrSelected => _list.MarkedOrSelected.Select(row => row.Problem);

    /// <summary>Returns the alert of a problem, or null if it has none or the alert is no longer listed.</summary>
    public static AlertInfo? FindAlert(StatusProblem problem, AppState state) =>
        problem.AlertId.Length == 0 || state.TimeTravel.IsActive ? null : state.Alerts.Find(problem.AlertId);

    /// <summary>Moves the selection between the problems and the first node. Returns false if the key is not handled.</summary>
    public bool TryMoveSelection(AppState state, Key key)
    {
        if (key == Key.CursorUp || key == 'k')
        {
            if (HasFocus || state.Nodes.SelectedIndex == 0)
            {
                Select(HasFocus ? _list.SelectedIndex - 1 : int.MaxValue);
            }

            return HasFocus;
        }

        if (HasFocus && (key == Key.CursorDown || key == 'j'))
        {
            HasFocus = _list.SelectedIndex < _list.Rows.Count - 1;
            _list.MoveSelection(1);
            state.Nodes.Select(0);
            return true;
        }

        // The node list handles these keys.
        if (key == Key.End || key == Key.PageDown || key.TypedRune?.Value is 'G')
        {
            HasFocus = false;
        }

        return false;
    }

    public void Select(int index)
    {
        HasFocus = IsVisible;
        _list.Select(index);
    }

    /// <summary>Returns true if the event was within the panel.</summary>
    public bool OnMouse(AppState state, Mouse mouse)
    {
        var hadFocus = HasFocus;
        HasFocus = _area.Contains(mouse.ScreenPosition.X, mouse.ScreenPosition.Y);
        if (HasFocus && _list.OnMouse(MapToRow(mouse)) && hadFocus)
        {
            ProblemKeys.Open(Selected!, state);
        }

        return HasFocus;
    }

    /// <summary>Draws the panel at the top of the area and returns the remaining area.</summary>
    public Rect Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var status = state.Fleet.Status;
        var problemCount = status?.Problems.Count ?? 0;
        var rowCount = area.Height < MinAreaHeight ? 0 : Math.Min(problemCount, Math.Min(area.Height / 4, MaxRows));

        // Texts wrap into the lines that neither list needs. The borders of both lists and the heading of the node list take five.
        var freeLines = Math.Max(0, area.Height - rowCount - Math.Max(state.Fleet.Count, 1) - 5);
        if (!ReferenceEquals(status, _source.Status) || area.Width != _source.Width || freeLines != _source.FreeLines)
        {
            _source = (status, area.Width, freeLines);
            UpdateRows(status?.Problems ?? [], area.Width);

            // A list that scrolls needs rows of equal height.
            WrapTexts(area.Width, rowCount == problemCount ? freeLines : 0);
        }

        (_area, var below) = area.SplitTop(rowCount == 0 ? 0 : rowCount + _wrappedLineCount + 2);

        // The first screen opens on the most urgent problem. Later problems do not take the selection away from the node list.
        HasFocus = IsVisible && (_hasBeenDrawn ? HasFocus : state.Nodes.SelectedIndex == 0);
        _hasBeenDrawn |= status is not null;
        if (!IsVisible)
        {
            return area;
        }

        var inner = Panel.Draw(screen, _area, theme, title: "");
        StatusSummaryLine.Draw(screen, _area, title: "", noteLength: 0, state, theme);
        var rows = _table.Draw(screen, inner, theme);
        if (!HasFocus && _list.SelectedIndex > 0)
        {
            _list.Select(0);
        }

        _list.SetBounds(rows with { Height = rowCount });
        var (first, selected) = (_list.RowOffset, HasFocus ? _list.SelectedIndex : -1);
        var y = rows.Y;
        for (var i = first; i < Math.Min(first + rowCount, _list.Rows.Count); i++)
        {
            var line = _table.BeginRow(screen, rows, y++, i == selected, theme);
            DrawRow(line, _list.Rows[i], state);
            if (_list.IsMarked(i))
            {
                line.DrawMark(rows.X);
            }

            foreach (var text in _list.Rows[i].Lines.AsSpan(1))
            {
                var cell = _table.BeginRow(screen, rows, y++, i == selected, theme) with { Position = _table[3] };
                cell.DrawText(text, _list.Rows[i].IsMuted(state) ? cell.MutedStyle : cell.DefaultStyle);
            }
        }

        DrawFooter(screen, status!.ProblemCount - first - rowCount, theme);
        return below;
    }

    /// <summary>Lists as many names as fit, followed by the number of omitted names.</summary>
    private static Row CreateRow(StatusProblem problem, int maxWidth)
    {
        for (var count = problem.Names.Count; ; count--)
        {
            var names = string.Join(", ", problem.Names.Take(count));
            var omitted = problem.Count > count ? $" +{problem.Count - count}" : "";
            if (count <= 1 || DisplayWidth.GetTextWidth(names) + omitted.Length <= maxWidth)
            {
                return new Row(problem, names, omitted);
            }
        }
    }

    /// <summary>Uses whole minutes at most, so that a row is not sent to the terminal every second.</summary>
    private static ReadOnlySpan<char> FormatAge(long ageMs, Span<char> buffer)
    {
        var minutes = ageMs / 60_000;
        var (value, unit) = minutes < 60 ? (minutes, 'm') : minutes < 48 * 60 ? (minutes / 60, 'h') : (minutes / (24 * 60), 'd');
        value.TryFormat(buffer, out var length, default, CultureInfo.InvariantCulture);
        buffer[length] = unit;
        return minutes < 1 ? "<1m" : buffer[..(length + 1)];
    }

    private void UpdateRows(IList<StatusProblem> problems, int width)
    {
        List<Row> rows = [.. problems.Select(problem => CreateRow(problem, width / 4))];
        var namesWidth = Measure(row => DisplayWidth.GetTextWidth(row.Names) + row.Omitted.Length, width / 4);
        var causeWidth = Measure(row => DisplayWidth.GetTextWidth(row.Problem.Cause), width / 5);
        _table = new TableColumns(
            new Column("", namesWidth + 2, namesWidth + 2, namesWidth + 2, 0),
            new Column("", causeWidth, causeWidth, causeWidth, 0),
            new Column("", 3, 3, 4, 2, RightAligned: true),
            new Column("", 8, 1_000, 1_000, 1));
        _list.SetRows(rows);

        int Measure(Func<Row, int> getWidth, int maxWidth) => Math.Min(rows.Select(getWidth).DefaultIfEmpty().Max(), maxWidth);
    }

    /// <summary>Gives the free lines to the most urgent problems first.</summary>
    private void WrapTexts(int width, int freeLines)
    {
        _table.Arrange(new Rect(0, 0, width - 2, 1));
        _wrappedLineCount = 0;
        foreach (var row in _list.Rows)
        {
            var (textWidth, _) = row.SplitWidth(_table[3].Width);
            var text = row.GetText(textWidth);
            var lines = TextWrapper.Wrap(text, textWidth);
            var extraLines = Math.Clamp(Math.Min(lines.Count, MaxLinesPerProblem) - 1, 0, freeLines - _wrappedLineCount);
            row.Lines = extraLines == 0 ? [text] : [.. TextWrapper.Wrap(text, textWidth, extraLines + 1)];
            _wrappedLineCount += extraLines;
        }
    }

    /// <summary>Adjusts the position of a click, because the list assumes one line per row.</summary>
    private Mouse MapToRow(Mouse mouse)
    {
        var position = mouse.ScreenPosition;
        var rowY = _list.Frame.Y;
        foreach (var row in _list.Rows)
        {
            position.Y -= Math.Clamp(position.Y - rowY, 0, row.Lines.Length - 1);
            rowY++;
        }

        return new Mouse { Flags = mouse.Flags, ScreenPosition = position };
    }

    private void DrawRow(TableCell line, Row row, AppState state)
    {
        var (screen, theme, problem) = (line.Screen, line.Theme, row.Problem);
        var isMuted = row.IsMuted(state);
        var style = line.GetStyle(isMuted ? theme.Muted : AlertColors.GetColor(problem.Severity, theme));
        screen.Put(_table[0].X, line.Y, AlertColors.GetGlyph(problem.Severity), style.Bold);
        var namesWidth = Math.Min(DisplayWidth.GetTextWidth(row.Names), _table[0].Width - 2 - row.Omitted.Length);
        var names = row.IsKubernetes
            ? KubernetesView.TruncateName(row.Names, namesWidth, theme)
            : NameShortener.Shorten(row.Names, namesWidth, theme);
        var x = screen.DrawField(_table[0].X + 2, line.Y, names, namesWidth, line.NameStyle);
        screen.DrawText(x, line.Y, row.Omitted, line.MutedStyle);
        (line with { Position = _table[1] }).DrawText(row.GetCause(_table[1].Width), style);
        var timeMs = state.TimeTravel.Fleet?.TimeMs ?? state.Clock.SeedNowMs;
        (line with { Position = _table[2] }).DrawNumber(FormatAge(timeMs - problem.SinceMs, line.Buffer), line.MutedStyle);

        var text = _table[3];
        var (textWidth, noteWidth) = row.SplitWidth(text.Width);
        screen.DrawField(text.X, line.Y, row.Lines[0], textWidth, isMuted ? line.MutedStyle : line.DefaultStyle);
        screen.DrawField(text.Right - noteWidth, line.Y, row.Note, noteWidth, line.GetStyle(theme.Accent));
    }

    private void DrawFooter(Screen screen, int hiddenCount, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var y = _area.Bottom - 1;
        if (HasFocus)
        {
            AlertTextView.DrawHint(screen, _area.X + 2, y, theme);
        }
        else if (_area.Width >= 60)
        {
            var x = screen.DrawText(_area.X + 2, y, " !", new Style(theme.Accent).Bold);
            screen.DrawText(x, y, " select ", new Style(theme.Muted));
        }

        if (hiddenCount > 0 && buffer.TryWrite($" {hiddenCount} more ", out var length))
        {
            screen.DrawTextRight(_area.Right - 2, y, buffer[..length], new Style(theme.Muted));
        }
    }

    private sealed record Row(StatusProblem Problem, string Names, string Omitted)
    {
        /// <summary>Identifies the row across updates. The selection stays on a problem when its alert is acknowledged.</summary>
        public (ProblemKind, string, string) Key => (Problem.Kind, Problem.Cause, Problem.Names[0]);

        public string Note { get; } =
            Problem.AcknowledgedBy.Length > 0 ? $"ack: {Problem.AcknowledgedBy}" : Problem.Muted ? "muted" : "";

        public bool IsKubernetes => Problem.NodeId.Length == 0 && Problem.Cause.StartsWith(KubernetesRulePrefix, StringComparison.Ordinal);

        public string[] Lines { get; set; } = [Problem.Text];

        public bool IsMuted(AppState state) => state.IsStale || Note.Length > 0;

        public (int Text, int Note) SplitWidth(int width)
        {
            var noteWidth = Math.Min(DisplayWidth.GetTextWidth(Note), width / 2);
            return (Math.Max(0, width - (noteWidth > 0 ? noteWidth + 1 : 0)), noteWidth);
        }

        public ReadOnlySpan<char> GetCause(int width) =>
            Problem.Cause.AsSpan(IsKubernetes && Problem.Cause.Length > width ? KubernetesRulePrefix.Length : 0);

        /// <summary>Shortens a Kubernetes problem to its reason if necessary, because other columns show the name and the rule.</summary>
        public string GetText(int width)
        {
            var lacksData = Problem.Text.StartsWith(AlertFormatter.NoData, StringComparison.Ordinal);
            if (!IsKubernetes || lacksData || Problem.Text.Length <= width || Problem.Text.Split(": ", 2) is not [_, var reason])
            {
                return Problem.Text;
            }

            // The other objects in a group can have different reasons.
            return Problem.Count > 1 ? $"e.g. {reason}" : reason;
        }
    }
}
