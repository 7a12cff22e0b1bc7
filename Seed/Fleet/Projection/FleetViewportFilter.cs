namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>
/// Filters the updates of a large fleet by the viewer's viewport. With filtering, updating 10,000 nodes is no more expensive than updating
/// 1,000. Name and state changes are always included.
/// </summary>
internal static class FleetViewportFilter
{
    /// <summary>The maximum fleet size for which viewers receive every change.</summary>
    private const int MaxUnfilteredNodes = 1_000;

    /// <summary>The number of off-screen nodes that are updated per second.</summary>
    private const int OffscreenNodesPerSecond = 700;

    /// <summary>The number of off-screen nodes that are updated per second while the user is not scrolling, sorting or filtering.</summary>
    private const int IdleOffscreenNodesPerSecond = 200;

    /// <summary>
    /// Returns the delay that collects one burst of updates into a single frame. Agents sample at the start of each second, and the burst
    /// lasts longer in larger fleets.
    /// </summary>
    public static TimeSpan GetBatchDelay(FleetTable table) =>
        TimeSpan.FromMilliseconds(IsLarge(table) ? Math.Min(table.Count / 25, 400) : 15);

    public static bool IsLarge(FleetTable table) => table.Count > MaxUnfilteredNodes;

    public static FleetFrame Filter(FleetFrame frame, FleetViewport? viewport, FleetTable table)
    {
        if (viewport is null || frame.Full || !IsLarge(table))
        {
            return frame;
        }

        var nodesPerSecond = viewport.IsIdle ? IdleOffscreenNodesPerSecond : OffscreenNodesPerSecond;
        var cycleSeconds = (table.Count + nodesPerSecond - 1) / nodesPerSecond;
        var visibleNodeIds = viewport.NodeIds.ToHashSet(StringComparer.Ordinal);
        var column = SummaryColumn.All.FirstOrDefault(c => c.JsonName == viewport.SortedBy);
        var filtered = FleetFramePaginator.CopyHeader(frame);
        filtered.Removed.Add(frame.Removed);
        foreach (var node in frame.Nodes)
        {
            if (node.Summary is not { } summary || node.Identity is not null || node.Status is not null)
            {
                filtered.Nodes.Add(node);
            }
            else if (visibleNodeIds.Contains(node.NodeId)
                || (column is not null && FleetRow.GetValue(column, summary) is var value
                    && value > viewport.Above && value < viewport.Below))
            {
                filtered.Nodes.Add(new FleetNode { NodeId = node.NodeId, Summary = summary, CpuTrail = table.GetCpuHistory(node.NodeId) });
            }
            else if (((summary.TimeMs / 1000) + GetUpdateSlot(node.NodeId)) % cycleSeconds == 0)
            {
                filtered.Nodes.Add(node);
            }
        }

        return filtered;
    }

    private static int GetUpdateSlot(string nodeId) => nodeId.GetHashCode(StringComparison.Ordinal) & int.MaxValue;
}
