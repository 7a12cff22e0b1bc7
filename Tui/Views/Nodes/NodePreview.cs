using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>Shows the selected node below a node list when there is enough room.</summary>
internal sealed class NodePreview
{
    private const int MinHeight = 14;

    private readonly NodeDetailRenderer _detailRenderer = new();

    /// <summary>Gets whether the preview was drawn in the last frame and therefore needs node details.</summary>
    public bool IsVisible { get; private set; }

    public bool IsReady(AppState state) => !IsVisible || NodeDetailRenderer.IsReady(state);

    public void Zoom(AppState state, int steps)
    {
        if (IsVisible)
        {
            state.Node.ZoomCharts(steps);
        }
    }

    /// <summary>Draws the preview below a list of the given height, if it fits, and returns the area left for the list.</summary>
    public Rect Draw(Screen screen, Rect area, int listHeight, AppState state, Theme theme)
    {
        var (list, below) = area.SplitTop(listHeight);
        IsVisible = false;
        if (below.Height < MinHeight || state.Nodes.Selected is not { } selected || selected.Id != state.Node.Id)
        {
            return area;
        }

        IsVisible = true;
        _detailRenderer.Draw(screen, below, selected, state, theme);
        return list;
    }
}
