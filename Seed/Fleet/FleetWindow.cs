namespace ClusterMonitor.Seed.Fleet;

/// <summary>
/// Thins the changes of a large fleet out to what a viewer shows, so that 10,000 nodes cost it no more than 1,000. Names and states are
/// never left out. Pure.
/// </summary>
internal static class FleetWindow
{
    /// <summary>Viewers get every change of a fleet up to this size.</summary>
    private const int MostWhole = 1_000;

    /// <summary>Nodes out of sight whose numbers a viewer gets in a second.</summary>
    private const int InTurn = 700;

    /// <summary>The same while nobody scrolls, sorts or filters.</summary>
    private const int InTurnLeftAlone = 200;

    /// <summary>
    /// Agents sample on the second, so changes come in bursts, which last longer the more nodes there are. A burst goes into one frame.
    /// </summary>
    public static TimeSpan Gather(FleetTable table) => TimeSpan.FromMilliseconds(IsLarge(table) ? Math.Min(table.Count / 25, 400) : 15);

    public static bool IsLarge(FleetTable table) => table.Count > MostWhole;

    public static FleetFrame Of(FleetFrame frame, FleetSight? sight, FleetTable table)
    {
        if (sight is null || frame.Full || !IsLarge(table))
        {
            return frame;
        }

        var inTurn = sight.LeftAlone ? InTurnLeftAlone : InTurn;
        var seconds = (table.Count + inTurn - 1) / inTurn;
        var shown = sight.NodeIds.ToHashSet(StringComparer.Ordinal);
        var column = SummaryColumn.All.FirstOrDefault(c => c.JsonName == sight.SortedBy);
        var thin = FleetParts.WithoutNodes(frame);
        thin.Removed.Add(frame.Removed);
        foreach (var node in frame.Nodes)
        {
            if (node.Vitals is not { } vitals || node.Identity is not null || node.Standing is not null)
            {
                thin.Nodes.Add(node);
            }
            else if (shown.Contains(node.NodeId) || (column?.Get(vitals) is { } value && value > sight.Above && value < sight.Below))
            {
                thin.Nodes.Add(new FleetNode { NodeId = node.NodeId, Vitals = vitals, CpuTrail = table.TrailOf(node.NodeId) });
            }
            else if (((vitals.TimeMs / 1000) + TurnOf(node.NodeId)) % seconds == 0)
            {
                thin.Nodes.Add(node);
            }
        }

        return thin;
    }

    private static int TurnOf(string nodeId) => nodeId.GetHashCode(StringComparison.Ordinal) & int.MaxValue;
}
