namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Marks a point in time on an enlarged chart.</summary>
internal sealed class ChartCursor
{
    /// <summary>The rows below the plot: the time axis, the legend and the border.</summary>
    private const int FooterHeight = 3;

    private Rect _plot;
    private (BoardPanel? Source, long? TimeMs, BoardPanel Result) _legend = (null, null, new());

    /// <summary>Gets or sets the time, or null if the cursor is hidden.</summary>
    public long? TimeMs { get; set; }

    /// <summary>Returns the nodes of the series by their value at the cursor, or else at the end of the range, highest first.</summary>
    public List<string> RankNodes(BoardFrame frame, PanelData data) =>
    [
        .. data.Series.Where(series => series.Node.Length > 0)
            .OrderByDescending(series => series.Values[GetIndex(frame, series.Values.Count)]).Select(series => series.Node).Distinct(),
    ];

    /// <summary>Returns the panel with the values at the cursor in its legend.</summary>
    public BoardPanel ApplyToLegend(BoardFrame frame, BoardPanel panel)
    {
        if (TimeMs is null)
        {
            return panel;
        }

        if (!ReferenceEquals(_legend.Source, panel) || _legend.TimeMs != TimeMs)
        {
            _legend = (panel, TimeMs, panel.Clone());
            foreach (var series in _legend.Result.Data.Series)
            {
                series.Text = PanelUnits.Format(series.Values[GetIndex(frame, series.Values.Count)], panel.Unit);
                series.Level = "";
            }
        }

        return _legend.Result;
    }

    /// <summary>Moves by at least one column and one value.</summary>
    public void Move(BoardFrame frame, PanelData data, int direction)
    {
        var count = data.Series[0].Values.Count;
        var start = GetIndex(frame, count);
        var index = start;
        while (GetColumn(index, count) == GetColumn(start, count) && index + direction >= 0 && index + direction < count)
        {
            index += direction;
        }

        MoveToColumn(frame, data, GetColumn(index, count));
    }

    /// <summary>Moves to a position on the screen. Returns false if the position is outside the plot.</summary>
    public bool TryMoveTo(BoardFrame frame, PanelData data, int x, int y)
    {
        if (_plot.Contains(x, y))
        {
            MoveToColumn(frame, data, x - _plot.X);
        }

        return _plot.Contains(x, y);
    }

    /// <param name="area">The area of the panel, including its border.</param>
    public void Draw(Screen screen, Rect area, BoardFrame frame, PanelData data, Theme theme)
    {
        var width = AreaChart.GetColumnCount(area.Width) / 2;
        _plot = new Rect(area.Right - 1 - width, area.Y + 1, width, Math.Max(0, area.Height - 1 - FooterHeight));
        var count = data.Series[0].Values.Count;
        var x = _plot.X + GetColumn(GetIndex(frame, count), count);
        for (var y = _plot.Y; y < _plot.Bottom && width > 0 && TimeMs is not null; y++)
        {
            if (screen[x, y].Grapheme == " ")
            {
                screen.Put(x, y, theme.BoxGlyphs[5], new Style(theme.Accent));
            }
        }
    }

    /// <summary>A column shows its largest value, so the cursor selects the time of that value.</summary>
    private void MoveToColumn(BoardFrame frame, PanelData data, int column)
    {
        var count = data.Series[0].Values.Count;
        var index = Enumerable.Range(0, count).OrderBy(i => Math.Abs(GetColumn(i, count) - column))
            .ThenByDescending(i => data.Series.Max(series => Math.Abs(series.Values[i]))).First();
        TimeMs = frame.StartMs + (index * frame.StepMs);
    }

    private int GetIndex(BoardFrame frame, int count) =>
        TimeMs is { } timeMs ? (int)Math.Clamp((timeMs - frame.StartMs) / Math.Max(1, frame.StepMs), 0, count - 1) : count - 1;

    private int GetColumn(int index, int count) => ((2 * index) + 1) * _plot.Width / (2 * count);
}
