using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui;

/// <summary>The whole fleet at a glance: a tile for each node, as large as there is room, in the colour of how busy it is.</summary>
internal sealed class MapView : IView, IMetricPage
{
    /// <summary>From this width on a tile has its node's name.</summary>
    private const int Named = 13;

    /// <summary>From this width on it has a number.</summary>
    private const int Numbered = 3;

    private readonly FleetMap _map = new();
    private readonly NodePreview _preview = new();
    private (FleetState? Fleet, long Second, int Shape, string Filter, string? Label) _arranged;
    private Rect _area;
    private int _top;
    private int _metric;
    private string? _label;

    public MapView() => Keys = new KeyMap
    {
        { "the next or previous metric", new('s', "metric", 2, _ => StepMetric(1)), new('S', "", 0, _ => StepMetric(-1)) },
        { "group by the next label", new PageKey('g', "group", 3, Regroup) },
        { "", new(Key.Enter, "open", 1, PageKeys.OpenSelected), PageKeys.Filter.At(4), PageKeys.NextView.At(5) },
        { "", PageKeys.Help.At(6), PageKeys.Quit.At(7), PageKeys.Warn, PageKeys.Processes, PageKeys.Compare, PageKeys.AddMachine },
        { "", new(Key.Esc, "", 0, PageKeys.ShowAll), PageKey.Zoom(_preview.Zoom) },
        {
            "",
            new(Key.CursorLeft, "", 0, state => Move(state, i => i - 1)),
            new(Key.CursorRight, "", 0, state => Move(state, i => i + 1)),
            new(Key.CursorUp, "", 0, state => Move(state, i => _map.Move(i, -1))),
            new(Key.CursorDown, "", 0, state => Move(state, i => _map.Move(i, 1))),
            new(Key.Home, "", 0, state => Move(state, _ => 0)),
            new(Key.End, "", 0, state => Move(state, _ => _map.Tiles.Count - 1))
        },
    };

    public string Name => "map";

    public bool SelectsNodes => true;

    public bool ShowsAllNodes => true;

    public IEnumerable<SeedRequest> Questions(AppState state) => _preview.Shown ? state.Node.Questions() : [];

    /// <summary>The plain arrows go from tile to tile.</summary>
    public long? ArrowMs(AppState state) => 0;

    public KeyMap Keys { get; }
    public MetricChoice Metric => MetricChoice.Of(SummaryColumn.All[_metric]);
    public string Argument => "COLUMN";

    public IEnumerable<string> Choices(AppState state, string[] done) =>
        done.Length == 0 ? SummaryColumn.All.Select(c => c.FilterWord) : [];

    public string? Ask(AppState state, string argument)
    {
        if (SummaryColumn.Find(argument) is not { } column)
        {
            return $"the map shows one of {string.Join(' ', Choices(state, []))}";
        }

        _metric = SummaryColumn.All.ToList().IndexOf(column);
        return null;
    }

    public bool IsReady(AppState state) => state.Fleet.IsKnown && !state.Past.Loading && _preview.IsReady(state);

    public void OnMouse(AppState state, Mouse mouse)
    {
        var x = mouse.ScreenPosition.X - _area.X - _map.Indent;
        var y = mouse.ScreenPosition.Y;
        if (!mouse.IsPress || x < 0 || !_area.Contains(mouse.ScreenPosition.X, y)
            || _map.TileAt(x / _map.TileWidth, y - _area.Y + _top) is not { } tile)
        {
            return;
        }

        if (_map.Tiles[tile] == state.Nodes.Selected)
        {
            PageKeys.OpenSelected(state);
        }
        else
        {
            state.Nodes.Select(_map.Tiles[tile].Id);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        Arrange(state);
        _map.Fit(area.Width - 4, area.Height - 4);
        area = _preview.Draw(screen, area, _map.Lines + 2, state, theme);
        var metric = SummaryColumn.All[_metric];
        var filter = state.Nodes.FilterText.Length > 0 ? $", {state.Nodes.FilterText}" : "";
        var title = $"map: {metric.Title}{(_label is null ? "" : $" by {_label}")}{filter}";
        var inner = Panel.Draw(screen, area, theme, title, $"{_map.Tiles.Count}");
        if (_map.Tiles.Count == 0)
        {
            Panel.Say(screen, inner, "no nodes", theme);
            return;
        }

        // Without room for more, one line describes the selected node.
        var lines = _preview.Shown || inner.Height <= 3 ? inner.Height : inner.Height - 2;
        _area = new Rect(inner.X + 1, inner.Y, inner.Width - 2, lines);
        var selected = Math.Max(0, IndexOf(state.Nodes.Selected));
        _top = Math.Clamp(_top, Math.Max(0, _map.PlaceOf(selected).Line - lines + 1), _map.PlaceOf(selected).Line);
        _top = Math.Min(_top, Math.Max(0, _map.Lines - lines));
        DrawGroups(screen, theme);
        for (var i = 0; i < _map.Tiles.Count; i++)
        {
            var (column, line) = _map.PlaceOf(i);
            if (line >= _top && line < _top + lines)
            {
                var place = new Rect(_area.X + _map.Indent + (column * _map.TileWidth), _area.Y + line - _top, _map.TileWidth, 1);
                DrawTile(screen, place, _map.Tiles[i], metric, i == selected, state.Stale, theme);
            }
        }

        if (lines < inner.Height)
        {
            DrawSelected(screen, inner.X + 1, inner.Bottom - 1, inner.Width - 2, _map.Tiles[selected], state, theme);
        }
    }

    /// <summary>Sorts the tiles once a second, and when something else is shown.</summary>
    private void Arrange(AppState state)
    {
        var wanted = (state.Fleet, state.Fleet.TimeMs / 1000, state.Fleet.Shape, state.Nodes.FilterText, _label);
        if (wanted != _arranged)
        {
            _arranged = wanted;
            _map.Arrange(state.Nodes.Rows, _label);
        }
    }

    private void DrawGroups(Screen screen, Theme theme)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        foreach (var group in _map.Indent > 0 ? _map.Groups : [])
        {
            var y = _area.Y + _map.PlaceOf(group.First).Line - _top;
            if (y >= _area.Y && y < _area.Bottom)
            {
                buffer.TryWrite($"{group.Count}", out var length);
                screen.Field(
                    _area.X,
                    y,
                    group.Value.Length > 0 ? group.Value : $"no {_label}",
                    _map.Indent - length - 2,
                    new Style(theme.Accent).Bold);
                screen.TextRight(_area.X + _map.Indent - 1, y, buffer[..length], new Style(theme.Muted));
            }
        }
    }

    /// <summary>0 is cool, 1 is hot; NaN when the number is not known.</summary>
    private static double Heat(SummaryColumn column, FleetRow row)
    {
        var value = row.ValueOf(column);
        return column.Unit switch
        {
            // Each power of ten is as far from the next: 10 kB/s is cool, 1 GB/s hot.
            "By/s" => Math.Clamp((Math.Log10(Math.Max(1, value)) - 4) / 5, 0, 1),
            "{thread}" => value / Math.Max(1, row.Identity.Cores),
            "1" => value,
            _ => value / 100,
        };
    }

    private static void DrawTile(Screen screen, Rect place, FleetRow row, SummaryColumn metric, bool selected, bool stale, Theme theme)
    {
        var heat = Heat(metric, row);
        var style = theme.Mono
            ? new Style(0, 0, heat >= 0.9 ? TextStyle.Bold : TextStyle.None)
            : new Style(theme.Text, stale || !row.HasNumbers ? Rgb.Default : theme.Tile(heat));
        style = !row.HasNumbers ? style with { Foreground = theme.StateColour(row.State) } : style;
        style = selected
            ? new Style(theme.Mono ? 0 : theme.Panel, theme.Mono ? 0 : theme.Text, theme.SelectionAttributes | TextStyle.Bold)
            : style;
        screen.Fill(place, style.Background, style.Attributes);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var text = !row.HasNumbers ? ""
            : metric.Unit == "1" ? Quantity.Percent(row.ValueOf(metric), buffer)
            : Quantity.Short(row.ValueOf(metric), buffer);
        if (place.Width >= Named)
        {
            screen.Field(place.X + 1, place.Y, row.Name, place.Width - 7, style);
        }

        if (!row.HasNumbers)
        {
            screen.Put(place.Right - (place.Width > 2 ? 2 : place.Width), place.Y, theme.StateGlyph(row.State), style);
            return;
        }

        // Without its sign, a percentage fits into less.
        text = place.Width < 5 && text[^1] == '%' ? text[..^1] : text;
        if (place.Width >= Numbered && text.Length <= place.Width)
        {
            screen.TextRight(text.Length < place.Width ? place.Right - 1 : place.Right, place.Y, text, style);
        }
        else if (theme.Mono)
        {
            // Neither room for a number nor colours: tenths.
            screen.Put(place.X, place.Y, double.IsNaN(heat) ? ' ' : (uint)('0' + Math.Clamp((int)(heat * 10), 0, 9)), style);
        }
    }

    private static void DrawSelected(Screen screen, int x, int y, int width, FleetRow row, AppState state, Theme theme)
    {
        var end = x + width;
        screen.Put(x, y, theme.StateGlyph(row.State), new Style(theme.StateColour(row.State)));
        x = screen.Field(x + 2, y, row.Name, Math.Min(Width.OfText(row.Name), width / 3), new Style(theme.Text).Bold);
        x = screen.Text(x + 1, y, row.State.Word(), new Style(theme.StateColour(row.State)), end - x - 1);
        if (!row.HasNumbers)
        {
            screen.Field(x + 2, y, row.Standing.Reason, end - x - 2, new Style(theme.Muted));
            return;
        }

        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        foreach (var metric in SummaryColumn.All)
        {
            var text = metric.Unit == "1" ? Quantity.Percent(row.ValueOf(metric), buffer) : Quantity.Short(row.ValueOf(metric), buffer);
            if (x + 3 + metric.Title.Length + text.Length > end)
            {
                return;
            }

            x = screen.Text(x + 2, y, metric.Title, new Style(theme.Muted));
            x = screen.Text(x + 1, y, text, new Style(state.Stale ? theme.Muted : theme.Text));
        }
    }

    private int IndexOf(FleetRow? row)
    {
        for (var i = 0; i < _map.Tiles.Count; i++)
        {
            if (_map.Tiles[i] == row)
            {
                return i;
            }
        }

        return -1;
    }

    private void Move(AppState state, Func<int, int> from)
    {
        if (_map.Tiles.Count > 0)
        {
            var to = Math.Clamp(from(Math.Max(0, IndexOf(state.Nodes.Selected))), 0, _map.Tiles.Count - 1);
            state.Nodes.Select(_map.Tiles[to].Id);
        }
    }

    private void StepMetric(int by) => _metric = (_metric + by + SummaryColumn.All.Count) % SummaryColumn.All.Count;

    /// <summary>Groups by the next label; after the last, not at all.</summary>
    private void Regroup(AppState state)
    {
        var labels = FleetMap.LabelsOf(state.Fleet.Rows);
        var next = _label is null ? 0 : labels.TakeWhile(l => l != _label).Count() + 1;
        _label = next < labels.Count ? labels[next] : null;
    }
}
