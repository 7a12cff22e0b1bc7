namespace ClusterMonitor.Tui.Views.Boards;

/// <param name="Index">The index of the panel in its board.</param>
/// <param name="Area">The position relative to the top of the board.</param>
internal readonly record struct PanelSlot(int Index, Rect Area);

/// <summary>Flows the panels of a board into rows. Panels are widened to stay legible, so a narrow screen has more rows.</summary>
internal static class BoardLayout
{
    private const int MinValueWidth = 19;
    private const int MinChartWidth = 40;
    private const int ChartHeight = 10;

    /// <param name="isFolded">Returns whether the panels below the heading with an index are hidden.</param>
    public static List<PanelSlot> Arrange(IReadOnlyList<BoardPanel> panels, int width, Func<int, bool> isFolded)
    {
        List<PanelSlot> slots = [];
        List<(int Index, int Width)> row = [];
        var isHidden = false;
        var y = 0;
        foreach (var (index, panel) in panels.Index())
        {
            var isHeading = panel.Type == BoardFormat.Heading;
            if (isHeading)
            {
                isHidden = isFolded(index);
            }

            if (isHidden && !isHeading)
            {
                continue;
            }

            var minWidth = panel.Type == BoardFormat.Value ? MinValueWidth : MinChartWidth;
            var panelWidth = Math.Min(width, Math.Max(minWidth, width * panel.Width / BoardFormat.GridColumns));
            if (row.Sum(cell => cell.Width) + panelWidth > width)
            {
                EndRow();
            }

            row.Add((index, panelWidth));
        }

        EndRow();
        return slots;

        void EndRow()
        {
            var total = row.Sum(cell => cell.Width);
            var height = row.Select(cell => GetHeight(panels[cell.Index])).DefaultIfEmpty().Max();
            var used = 0;
            foreach (var (index, cellWidth) in row)
            {
                var left = used * width / total;
                used += cellWidth;
                slots.Add(new PanelSlot(index, new Rect(left, y, (used * width / total) - left, height)));
            }

            y += height;
            row.Clear();
        }
    }

    private static int GetHeight(BoardPanel panel) => panel.Type switch
    {
        BoardFormat.Heading => 1,
        BoardFormat.Line or BoardFormat.Table => ChartHeight,
        _ => 2 + Math.Clamp(panel.Data?.Series.Count ?? 1, 1, ChartHeight - 2),
    };
}
