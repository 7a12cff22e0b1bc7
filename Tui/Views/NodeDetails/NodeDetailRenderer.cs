using ClusterMonitor.Tui.Views.Boards;

namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>Draws the identity, charts and tables of the open node. Used by the node view and by the preview in the nodes view.</summary>
internal sealed class NodeDetailRenderer
{
    private const int MinWidthForTwoColumns = 72;

    private readonly NodePanes _panes = new();
    private readonly NodeCharts _charts = new();

    public static bool IsReady(AppState state) => state.Node.Detail is not null && state.Node.AreChartsLoaded
        && !state.TimeTravel.IsLoading && state.TimeTravel.IsActive == state.Node.HistoricalMetrics is not null;

    public void Scroll(int offset) => _panes.Scroll(offset);

    /// <param name="board">A board to draw instead of the host charts, if there is room for it.</param>
    public void Draw(Screen screen, Rect area, FleetRow row, AppState state, Theme theme, BoardView? board = null)
    {
        var body = NodeHeaderRenderer.Draw(screen, area, row, state, theme);
        if (body.Width >= MinWidthForTwoColumns)
        {
            var (left, right) = body.SplitLeft(body.Width * GetChartWidthPercent(body.Width) / 100);
            if (board is { HasPanels: true })
            {
                board.DrawPreview(screen, left, state, theme);
            }
            else
            {
                _charts.Draw(screen, left, row, state, theme);
            }

            _panes.Draw(screen, right, row, state, theme);
        }
        else
        {
            var (top, rest) = body.SplitTop(body.Height >= 14 ? 8 : body.Height >= 9 ? 5 : body.Height);
            _charts.DrawFirstRow(screen, top, row, state, theme);
            _panes.Draw(screen, rest, row, state, theme);
        }
    }

    private static int GetChartWidthPercent(int width) => width switch
    {
        >= 150 => 58,
        >= 100 => 54,
        _ => 49,
    };
}
