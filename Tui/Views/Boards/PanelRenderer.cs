namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Draws one panel of a board.</summary>
/// <param name="range">The time range of the lines.</param>
/// <param name="endLabel">The label of the right edge of the time axis.</param>
internal sealed class PanelRenderer(Screen screen, Theme theme, TimeSpan range, string endLabel)
{
    private const char OthersLetter = ':';
    private const int Gap = 2;
    private const int MinBarWidth = 6;
    private const int MinPlotHeightAboveSummary = 7;

    private IReadOnlyList<int> _lineColors = [];

    /// <summary>Gets whether the data is out of date, in which case it is drawn without colors.</summary>
    public bool IsStale { get; init; }

    /// <summary>Gets the marks to draw below line charts, and the time at the right edge of those charts.</summary>
    public (IReadOnlyList<NodeEvent> Items, long EndMs) Marks { get; init; } = ([], 0);

    /// <param name="isFolded">Whether a heading hides its panels.</param>
    public void Draw(Rect area, BoardPanel panel, bool isSelected, bool isFolded)
    {
        if (panel.Type == BoardFormat.Heading)
        {
            var style = isSelected ? new Style(theme.Text, theme.Selection, theme.SelectionAttributes) : new Style(theme.Accent);
            screen.DrawText(area.X + 1, area.Y, $"{(isFolded ? '+' : '-')} {panel.Title}", style.Bold, area.Width - 2);
            return;
        }

        var title = isSelected && theme.IsMonochrome ? $"> {panel.Title}" : panel.Title;
        var inner = Panel.Draw(screen, area, theme, title, highlighted: isSelected);
        var content = new Rect(inner.X + 1, inner.Y, Math.Max(0, inner.Width - 2), inner.Height);
        var hiddenCount = 0;
        if (panel.Data is not { } data || data is { Error: "", Series.Count: 0, Rows.Count: 0 })
        {
            Panel.DrawMessage(screen, inner, panel.Data is null ? $"loading {theme.Ellipsis}" : "no data", theme);
        }
        else if (data.Error.Length > 0)
        {
            DrawError(content, $"error: {data.Error}");
        }
        else
        {
            try
            {
                hiddenCount = DrawData(inner, content, panel);
            }
            catch (Exception e)
            {
                // The dashboard has no log, so the panel shows as much of the stack trace as fits.
                DrawError(content, $"internal error: {e}".ReplaceLineEndings(" "));
            }
        }

        if (panel.Type == BoardFormat.Line)
        {
            MarkRenderer.Draw(screen, area, Marks.Items, Marks.EndMs, range, theme);
        }

        // Warnings come first, because a narrow panel truncates its footer.
        List<string> footer = [.. panel.Data?.Warnings ?? []];
        var footerColor = footer.Count > 0 ? theme.Warning : theme.Muted;
        if (hiddenCount > 0)
        {
            footer.Add($"{hiddenCount} more");
        }

        Panel.DrawFooter(screen, area, string.Join("; ", footer), footerColor, theme);
    }

    /// <summary>Spreads the values over the columns. If values share a column, the one with the largest magnitude is kept.</summary>
    private static double[] Resample(IReadOnlyList<double> values, int columnCount)
    {
        var columns = new double[columnCount];
        for (var column = 0; column < columnCount; column++)
        {
            var first = column * values.Count / columnCount;
            columns[column] = values[first];
            for (var i = first + 1; i < (column + 1) * values.Count / columnCount; i++)
            {
                columns[column] = double.MaxMagnitudeNumber(columns[column], values[i]);
            }
        }

        return columns;
    }

    /// <summary>The symbols are those of alerts, so that the level is visible without color.</summary>
    private static string FormatValue(PanelSeries series) =>
        series.Text + series.Level switch { "critical" => " !", "warning" => " *", _ => "" };

    private static double GetPeak(PanelSeries series) => series.Values.Select(Math.Abs).DefaultIfEmpty().Max();

    private static char GetLetter(int index) => index < LineChart.MaxLines ? LineChart.GetLineLabel(index) : OthersLetter;

    private uint GetColor(PanelSeries series, uint normal) =>
        IsStale ? theme.Muted : series.Level switch { "critical" => theme.Error, "warning" => theme.Warning, _ => normal };

    private uint GetLineColor(int index) => IsStale || index >= LineChart.MaxLines
        ? theme.Muted
        : LineChart.GetLineColor(index < _lineColors.Count ? _lineColors[index] : index, theme);

    private void DrawError(Rect content, string text)
    {
        foreach (var (i, line) in TextWrapper.Wrap(text, content.Width).Take(content.Height).Index())
        {
            screen.DrawText(content.X, content.Y + i, line, new Style(theme.Error), content.Width);
        }
    }

    /// <returns>The number of values, bars or rows that are not shown.</returns>
    private int DrawData(Rect inner, Rect content, BoardPanel panel)
    {
        if (panel.Type == BoardFormat.Line)
        {
            DrawLines(inner, panel);
            return 0;
        }

        return panel.Data.Omitted + (panel.Type == BoardFormat.Table ? DrawTable(content, panel.Data) : DrawValues(content, panel));
    }

    private void DrawLines(Rect inner, BoardPanel panel)
    {
        var series = panel.Data.Series;
        _lineColors = panel.Data.Colors;
        var legendHeight = panel.Data.Rows.Count > 0 && inner.Height - panel.Data.Rows.Count > MinPlotHeightAboveSummary
            ? DrawSummary(inner, panel.Data)
            : DrawLegend(inner, series, maxLines: Math.Max(1, inner.Height / 5));
        var columnCount = AreaChart.GetColumnCount(inner.Width + 2);
        var totals = new double[series[0].Values.Count];
        List<ChartLine> lines = [];
        foreach (var (index, line) in series.Index())
        {
            IReadOnlyList<double> values =
                panel.Stacked ? [.. line.Values.Select((v, i) => double.IsNaN(v) ? v : totals[i] += v)] : line.Values;

            // Later lines cover earlier ones, so the band and the less important series come first.
            lines.Insert(0, line.Min.Count > 0
                ? new ChartLine(theme.Muted, OthersLetter, Resample(line.Max, columnCount)) { Lower = Resample(line.Min, columnCount) }
                : new ChartLine(GetLineColor(index), GetLetter(index), Resample(values, columnCount)));
        }

        lines.InsertRange(lines.Count(line => !line.Lower.IsEmpty), series.Where(line => line.Earlier.Count > 0)
            .Select(line => new ChartLine(theme.Muted, '.', Resample(line.Earlier, columnCount))));
        var known = lines.SelectMany(line => line.Values.ToArray().Concat(line.Lower.ToArray())).Where(double.IsFinite).Append(0).ToList();
        var bottom = known.Min() < 0 ? -AreaChart.RoundUpAxisMax(-known.Min()) : 0;

        // Rounding errors can push stacked ratios slightly above the maximum.
        var top = panel.HasMax && panel.Max > 0 && known.Max() <= panel.Max * 1.02 ? panel.Max
            : panel.Unit == "1" && known.Max() is > 1 and <= 1.02 ? 1
            : known.Max() > 0 ? AreaChart.RoundUpAxisMax(panel.Unit == "1" ? Math.Max(known.Max(), 0.02) : known.Max())
            : bottom < 0 ? 0 : 1;
        LineChart.DrawPlot(
            screen,
            inner.SplitTop(inner.Height - legendHeight).Top,
            theme,
            new ChartStyle("", AreaChart.ParseUnit(panel.Unit)) { AxisOffset = bottom },
            lines.ConvertAll(line => line with { Values = Shift(line.Values), Lower = Shift(line.Lower) }),
            top - bottom,
            range,
            endLabel);

        double[] Shift(ReadOnlyMemory<double> values) => Array.ConvertAll(values.ToArray(), value => value - bottom);
    }

    private void DrawMarker(int x, int y, int index)
    {
        var showsLetters = theme.Tier != GlyphTier.Full || theme.IsMonochrome;
        screen.Put(x, y, showsLetters ? GetLetter(index) : theme.FullBarGlyph, new Style(GetLineColor(index)).Bold);
    }

    /// <summary>Draws the legend as a table with one row per line, and returns its height. Columns that do not fit are omitted.</summary>
    private int DrawSummary(Rect inner, PanelData data)
    {
        var rows = data.Rows.Select(row => row.Cells).Prepend(data.Columns).ToList();
        var widths = data.Columns.Select((_, column) => rows.Max(cells => DisplayWidth.GetTextWidth(cells[column]))).ToList();
        widths[0] = Math.Min(widths[0], Math.Max(inner.Width / 3, inner.Width - 4 - widths.Skip(1).Sum(width => width + Gap)));
        foreach (var (i, cells) in rows.Index())
        {
            var y = inner.Bottom - rows.Count + i;
            var style = i == 0 ? theme.HeadingStyle : new Style(IsStale ? theme.Muted : theme.Text);
            var x = screen.DrawField(inner.X + 3, y, i == 0 ? "" : cells[0], widths[0], style);
            for (var column = 1; column < cells.Count && (x += Gap + widths[column]) < inner.Right; column++)
            {
                screen.DrawTextRight(x, y, i == 0 ? cells[column].ToUpperInvariant() : cells[column], style);
            }

            if (i > 0)
            {
                DrawMarker(inner.X + 1, y, i - 1);
            }
        }

        return rows.Count;
    }

    /// <summary>Draws the legend at the bottom, highest line first, and returns its height. Entries that do not fit are counted.</summary>
    private int DrawLegend(Rect inner, IReadOnlyList<PanelSeries> series, int maxLines)
    {
        const int MoreWidth = 3;
        var width = inner.Width - 2;
        List<(int Index, int X, int Line, string Text)> entries = [];
        var (x, line) = (0, 0);
        foreach (var (index, item) in series.Index().OrderBy(s => s.Index >= LineChart.MaxLines).ThenByDescending(s => GetPeak(s.Item)))
        {
            var text = $"{item.Name} {FormatValue(item)}".Trim();
            var length = 2 + DisplayWidth.GetTextWidth(text);
            if (x > 0 && x + length > width - (line == maxLines - 1 && entries.Count < series.Count - 1 ? MoreWidth : 0))
            {
                if (line == maxLines - 1)
                {
                    break;
                }

                x = 0;
                line++;
            }

            entries.Add((index, x, line, text));
            x += length + Gap;
        }

        var top = inner.Bottom - 1 - line;
        foreach (var entry in entries)
        {
            var left = inner.X + 1 + entry.X;
            DrawMarker(left, top + entry.Line, entry.Index);
            var style = new Style(GetColor(series[entry.Index], theme.Text));
            screen.DrawText(left + 2, top + entry.Line, entry.Text, style, width - entry.X - 2);
        }

        if (entries.Count < series.Count)
        {
            screen.DrawTextRight(inner.Right - 1, inner.Bottom - 1, $" +{series.Count - entries.Count}", new Style(theme.Muted));
        }

        return line + 1;
    }

    /// <summary>Draws values, with bars if there is a scale and room for them. Returns the number of values that do not fit.</summary>
    private int DrawValues(Rect area, BoardPanel panel)
    {
        var shown = panel.Data.Series.Take(area.Height).ToList();
        var valueWidth = shown.Select(series => DisplayWidth.GetTextWidth(FormatValue(series))).DefaultIfEmpty().Max();
        var hasNames = panel.Type == BoardFormat.Bars || panel.Data.Series.Count > 1;
        var nameWidth = !hasNames ? 0
            : Math.Min(shown.Select(s => DisplayWidth.GetTextWidth(s.Name)).DefaultIfEmpty().Max() + 1, (area.Width - valueWidth) * 2 / 3);
        var barWidth = area.Width - nameWidth - valueWidth - 1;
        var scale = panel.HasMax ? panel.Max
            : panel.Type == BoardFormat.Bars ? panel.Data.Series.Max(series => series.Values[^1])
            : panel.Unit == "1" ? 1 : 0;
        foreach (var (i, series) in shown.Index())
        {
            var y = area.Y + i;
            screen.DrawField(area.X, y, series.Name, Math.Max(0, nameWidth - 1), new Style(theme.Muted));
            var style = new Style(GetColor(series, theme.Text)).Bold;
            screen.DrawTextRight(Math.Min(area.Right, area.X + nameWidth + valueWidth), y, FormatValue(series), style);
            if (scale > 0 && barWidth >= MinBarWidth)
            {
                var color = GetColor(series, theme.Accent);
                BarGauge.Draw(screen, area.Right - barWidth, y, barWidth, series.Values[^1] / scale, theme, default, color);
            }
        }

        return panel.Data.Series.Count - shown.Count;
    }

    /// <summary>Returns the number of rows that do not fit.</summary>
    private int DrawTable(Rect area, PanelData data)
    {
        var rows = data.Rows.Take(area.Height - 1).Select(row => row.Cells).Prepend(data.Columns).ToList();
        var x = area.X;
        for (var column = 0; column < data.Columns.Count && x < area.Right; column++)
        {
            var share = Math.Max(8, (area.Right - x) * 2 / (data.Columns.Count - column + 1));
            var width = Math.Min(Math.Min(share, area.Right - x), rows.Max(cells => DisplayWidth.GetTextWidth(cells[column])));
            foreach (var (i, cells) in rows.Index())
            {
                var style = i == 0 ? theme.HeadingStyle : new Style(IsStale ? theme.Muted : theme.Text);
                screen.DrawField(x, area.Y + i, cells[column], width, style);
            }

            x += width + Gap;
        }

        return data.Rows.Count - (rows.Count - 1);
    }
}
