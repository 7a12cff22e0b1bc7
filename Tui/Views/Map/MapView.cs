using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Nodes;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Views.Map;

/// <summary>
/// Shows the fleet as a heat map with one tile per node. Tiles are sized to fit the screen and colored by the selected metric.
/// </summary>
internal sealed class MapView : IView, IMetricView
{
    /// <summary>The minimum tile width, in columns, at which the node name is shown.</summary>
    private const int MinWidthForName = 13;

    /// <summary>The minimum tile width, in columns, at which the metric value is shown.</summary>
    private const int MinWidthForValue = 3;

    private readonly FleetMapLayout _layout = new();
    private readonly NodePreview _preview = new();
    private (FleetState? Fleet, long Second, int Shape, string Filter, string? Label) _layoutKey;
    private Rect _area;
    private int _scrollOffset;
    private int _metricIndex;
    private string? _groupLabel;

    public MapView() => Keys = new KeyMap
    {
        { "next or previous metric", new('y', "metric", 2, _ => CycleMetric(1)), new('Y', "previous metric", 0, _ => CycleMetric(-1)) },
        { "group by the next label", new KeyboardShortcut('g', "group", 3, CycleGroupLabel) },
        { "", new(Key.Enter, "open", 1, CommonKeys.OpenSelected), CommonKeys.Filter.WithPosition(4) },
        {
            "",
            CommonKeys.NewRule,
            CommonKeys.Processes,
            CommonKeys.Compare,
            CommonKeys.AddNode
        },
        { "", new(Key.Esc, "", 0, CommonKeys.ClearFilterOrReturnToLive), KeyboardShortcut.ForZoom(_preview.Zoom) },
        {
            "",
            new(Key.CursorLeft, "", 0, state => MoveSelection(state, i => i - 1)),
            new(Key.CursorRight, "", 0, state => MoveSelection(state, i => i + 1)),
            new(Key.CursorUp, "", 0, state => MoveSelection(state, i => _layout.GetTileAtLineOffset(i, -1))),
            new(Key.CursorDown, "", 0, state => MoveSelection(state, i => _layout.GetTileAtLineOffset(i, 1))),
            new(Key.Home, "", 0, state => MoveSelection(state, _ => 0)),
            new(Key.End, "", 0, state => MoveSelection(state, _ => _layout.Tiles.Count - 1))
        },
    };

    public string Name => "map";

    public bool SelectsNodes => true;

    public bool ShowsAllNodes => true;

    public IEnumerable<SeedRequest> GetRequests(AppState state) => _preview.IsVisible ? state.Node.GetRequests() : [];

    /// <summary>Returns 0 because the unmodified arrow keys move between tiles in this view.</summary>
    public long? GetArrowStepMs(AppState state) => 0;

    public KeyMap Keys { get; }
    public MetricSelection Metric => MetricSelection.FromColumn(SummaryColumn.All[_metricIndex]);
    public string ArgumentName => "COLUMN";

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? SummaryColumn.All.Select(c => c.FilterWord) : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        if (SummaryColumn.Find(argument) is not { } column)
        {
            return $"column must be one of: {string.Join(' ', GetCompletions(state, []))}";
        }

        _metricIndex = SummaryColumn.All.ToList().IndexOf(column);
        return null;
    }

    public bool IsReady(AppState state) => state.Fleet.IsLoaded && !state.TimeTravel.IsLoading && _preview.IsReady(state);

    public void OnMouse(AppState state, Mouse mouse)
    {
        var x = mouse.ScreenPosition.X - _area.X - _layout.Indent;
        var y = mouse.ScreenPosition.Y;
        if (!mouse.IsLeftPress || x < 0 || !_area.Contains(mouse.ScreenPosition.X, y)
            || _layout.GetTileAt(x / _layout.TileWidth, y - _area.Y + _scrollOffset) is not { } tile)
        {
            return;
        }

        if (_layout.Tiles[tile] == state.Nodes.Selected)
        {
            CommonKeys.OpenSelected(state);
        }
        else
        {
            state.Nodes.Select(_layout.Tiles[tile].Id);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        UpdateLayout(state);
        _layout.Fit(area.Width - 4, area.Height - 4);
        area = _preview.Draw(screen, area, _layout.LineCount + 2, state, theme);
        var metric = SummaryColumn.All[_metricIndex];
        var filter = state.Nodes.FilterText.Length > 0 ? $", {state.Nodes.FilterText}" : "";
        var title = $"map: {metric.Title}{(_groupLabel is null ? "" : $" by {_groupLabel}")}{filter}";
        var note = $"{_layout.Tiles.Count}";
        var inner = Panel.Draw(screen, area, theme, title, note);
        StatusSummaryLine.Draw(screen, area, title, note.Length, state, theme);
        if (_layout.Tiles.Count == 0)
        {
            Panel.DrawMessage(screen, inner, "no nodes; the map shows a tile for each node in the list", theme);
            return;
        }

        // If the preview does not fit, reserve room for a one-line summary of the selected node.
        var lines = _preview.IsVisible || inner.Height <= 3 ? inner.Height : inner.Height - 2;
        _area = new Rect(inner.X + 1, inner.Y, inner.Width - 2, lines);
        var selected = Math.Max(0, IndexOf(state.Nodes.Selected));
        _scrollOffset = Math.Clamp(
            _scrollOffset, Math.Max(0, _layout.GetPosition(selected).Line - lines + 1), _layout.GetPosition(selected).Line);
        _scrollOffset = Math.Min(_scrollOffset, Math.Max(0, _layout.LineCount - lines));
        DrawGroups(screen, theme);
        for (var i = 0; i < _layout.Tiles.Count; i++)
        {
            var (column, line) = _layout.GetPosition(i);
            if (line >= _scrollOffset && line < _scrollOffset + lines)
            {
                var bounds = new Rect(
                    _area.X + _layout.Indent + (column * _layout.TileWidth), _area.Y + line - _scrollOffset, _layout.TileWidth, 1);
                DrawTile(screen, bounds, _layout.Tiles[i], metric, i == selected, state);
            }
        }

        if (lines < inner.Height)
        {
            DrawSelectedNodeSummary(screen, inner.X + 1, inner.Bottom - 1, inner.Width - 2, _layout.Tiles[selected], state, theme);
        }
    }

    /// <summary>Sorts the tiles once per second and whenever the fleet, filter or grouping changes.</summary>
    private void UpdateLayout(AppState state)
    {
        var layoutKey = (state.Fleet, state.Fleet.TimeMs / 1000, state.Fleet.StructureVersion, state.Nodes.FilterText, _groupLabel);
        if (layoutKey != _layoutKey)
        {
            _layoutKey = layoutKey;
            _layout.Arrange(state.Nodes.Rows, _groupLabel);
        }
    }

    private void DrawGroups(Screen screen, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        if (_layout.Indent > 0)
        {
            foreach (var group in _layout.Groups)
            {
                var y = _area.Y + _layout.GetPosition(group.StartIndex).Line - _scrollOffset;
                if (y >= _area.Y && y < _area.Bottom)
                {
                    buffer.TryWrite($"{group.Count}", out var length);
                    screen.DrawField(
                        _area.X,
                        y,
                        group.Value.Length > 0 ? group.Value : $"no {_groupLabel}",
                        _layout.Indent - length - 2,
                        new Style(theme.Accent).Bold);
                    screen.DrawTextRight(_area.X + _layout.Indent - 1, y, buffer[..length], new Style(theme.Muted));
                }
            }
        }
    }

    /// <summary>Returns the metric value normalized so that 0 is idle and 1 is fully loaded, or NaN if the value is unknown.</summary>
    private static double GetNormalizedValue(SummaryColumn column, FleetRow row)
    {
        var value = row.GetValue(column);
        return column.Unit switch
        {
            // Byte rates use a logarithmic scale from 10 kB/s (0) to 1 GB/s (1).
            "By/s" => Math.Clamp((Math.Log10(Math.Max(1, value)) - 4) / 5, 0, 1),
            "{thread}" => value / Math.Max(1, row.Identity.Cores),
            "1" => value,
            _ => value / 100,
        };
    }

    private static void DrawTile(Screen screen, Rect bounds, FleetRow row, SummaryColumn metric, bool isSelected, AppState state)
    {
        var theme = state.Theme;
        var heat = GetNormalizedValue(metric, row);
        var style = new Style(theme.Text);
        if (theme.IsMonochrome)
        {
            style = new Style(0, 0, heat >= 0.9 ? TextStyle.Bold : TextStyle.None);
        }
        else if (!state.IsStale && row.HasCurrentMetrics && theme.GetTileColor(heat) is not Rgb.Default and var tileColor)
        {
            style = new Style(theme.TileText, tileColor);
        }

        if (!row.HasCurrentMetrics)
        {
            style = style with { Foreground = theme.GetStateColor(row.DisplayState) };
        }

        if (isSelected)
        {
            style = theme.GetBadgeStyle(theme.Text);
        }

        screen.Fill(bounds, style.Background, style.Attributes);

        // The marker has its own cell in wide tiles and replaces the value in the others.
        var severity = state.Fleet.GetUrgency(row).AlertSeverity;
        var (marker, color) = severity != Severity.Unspecified ? (AlertColors.GetGlyph(severity), AlertColors.GetColor(severity, theme))
            : row.HasCurrentMetrics && row.IsInMaintenance ? (theme.GetStateGlyph(AvailabilityExpectedOff), theme.Mauve)
            : ('\0', 0u);
        if (marker != '\0')
        {
            screen.Put(bounds.X, bounds.Y, marker, (isSelected || state.IsStale ? style : style with { Foreground = color }).Bold);
            if (bounds.Width < (row.HasCurrentMetrics ? MinWidthForName : MinWidthForValue) && !row.IsUnavailable)
            {
                return;
            }
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var text = !row.HasCurrentMetrics ? ""
            : metric.Unit == "1" ? Quantity.Percent(row.GetValue(metric), buffer)
            : Quantity.Short(row.GetValue(metric), buffer);
        if (bounds.Width >= MinWidthForName)
        {
            screen.DrawField(bounds.X + 1, bounds.Y, row.Name, bounds.Width - 7, style);
        }

        if (!row.HasCurrentMetrics)
        {
            screen.Put(bounds.Right - (bounds.Width > 2 ? 2 : bounds.Width), bounds.Y, theme.GetStateGlyph(row.DisplayState), style);
            return;
        }

        // Drop the percent sign on narrow tiles.
        if (bounds.Width < 5 && text[^1] == '%')
        {
            text = text[..^1];
        }

        if (bounds.Width >= MinWidthForValue && text.Length <= bounds.Width)
        {
            screen.DrawTextRight(text.Length < bounds.Width ? bounds.Right - 1 : bounds.Right, bounds.Y, text, style);
        }
        else if (theme.IsMonochrome)
        {
            // With no color and no room for the value, show a single digit in steps of 10%.
            screen.Put(bounds.X, bounds.Y, double.IsNaN(heat) ? ' ' : (uint)('0' + Math.Clamp((int)(heat * 10), 0, 9)), style);
        }
    }

    private static void DrawSelectedNodeSummary(Screen screen, int x, int y, int width, FleetRow row, AppState state, Theme theme)
    {
        var end = x + width;
        screen.Put(x, y, theme.GetStateGlyph(row.DisplayState), new Style(theme.GetStateColor(row.DisplayState)));
        x = screen.DrawField(x + 2, y, row.Name, Math.Min(DisplayWidth.GetTextWidth(row.Name), width / 3), new Style(theme.Text).Bold);
        x = screen.DrawText(x + 1, y, row.DisplayStateName, new Style(theme.GetStateColor(row.DisplayState)), end - x - 1);
        if (!row.HasCurrentMetrics)
        {
            screen.DrawField(x + 2, y, ReasonFormatter.FormatCurrent(row.Status.Reason), end - x - 2, new Style(theme.Muted));
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        foreach (var metric in SummaryColumn.All)
        {
            var text = metric.Unit == "1" ? Quantity.Percent(row.GetValue(metric), buffer) : Quantity.Short(row.GetValue(metric), buffer);
            var title = row.GetDiskResource(metric) is { } resource ? $"{resource.Name} used" : metric.Title;
            if (x + 3 + title.Length + text.Length > end)
            {
                return;
            }

            x = screen.DrawText(x + 2, y, title, new Style(theme.Muted));
            x = screen.DrawText(x + 1, y, text, new Style(state.IsStale ? theme.Muted : theme.Text));
        }
    }

    private int IndexOf(FleetRow? row)
    {
        for (var i = 0; i < _layout.Tiles.Count; i++)
        {
            if (_layout.Tiles[i] == row)
            {
                return i;
            }
        }

        return -1;
    }

    private void MoveSelection(AppState state, Func<int, int> getNextIndex)
    {
        if (_layout.Tiles.Count > 0)
        {
            var index = Math.Clamp(getNextIndex(Math.Max(0, IndexOf(state.Nodes.Selected))), 0, _layout.Tiles.Count - 1);
            state.Nodes.Select(_layout.Tiles[index].Id);
        }
    }

    private void CycleMetric(int offset) => _metricIndex = (_metricIndex + offset + SummaryColumn.All.Count) % SummaryColumn.All.Count;

    /// <summary>Groups by the next label, or turns grouping off after the last label.</summary>
    private void CycleGroupLabel(AppState state)
    {
        var labels = FleetMapLayout.GetLabelNames(state.Fleet.Rows);
        var next = _groupLabel is null ? 0 : labels.TakeWhile(l => l != _groupLabel).Count() + 1;
        _groupLabel = next < labels.Count ? labels[next] : null;
    }
}
