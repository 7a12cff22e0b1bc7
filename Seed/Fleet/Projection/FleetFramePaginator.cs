namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>Splits a fleet frame that exceeds the message size limit into pages ordered by node ID.</summary>
internal static class FleetFramePaginator
{
    /// <summary>
    /// Returns the maximum total size of the node entries in a page. Half of the frame size is reserved for seed information, cluster
    /// members and the status.
    /// </summary>
    public static int GetMaxPageBytes(Config config) => config.GetInt(LinkSettings.Section + ".maximum-frame-size", 4 << 20) / 2;

    /// <summary>Returns the maximum total size of the ranked node IDs in a status.</summary>
    public static int GetMaxUrgencyBytes(int maxPageBytes) => maxPageBytes / 4;

    /// <summary>Returns the next page, or the whole frame if it fits.</summary>
    /// <param name="afterNodeId">The ID of the last node on the previous page, or empty for the first page.</param>
    /// <param name="maxBytes">The maximum total size of the node entries, in bytes. A page always contains at least one node.</param>
    public static FleetFrame GetPage(FleetFrame frame, string afterNodeId, int maxBytes)
    {
        if (afterNodeId.Length == 0 && frame.CalculateSize() <= maxBytes)
        {
            return frame;
        }

        var page = CopyHeader(frame);
        if (afterNodeId.Length == 0)
        {
            page.Removed.Add(frame.Removed);
            page.Members.Add(frame.Members);
        }

        var (nodes, nextCursor) = Paginate(frame.Nodes, afterNodeId, maxBytes);
        page.Nodes.Add(nodes);
        page.More = nextCursor;
        return page;
    }

    /// <summary>Copies a frame without its nodes, removed nodes and cluster members.</summary>
    public static FleetFrame CopyHeader(FleetFrame frame) => new()
    {
        SeedIncarnation = frame.SeedIncarnation,
        Version = frame.Version,
        Full = frame.Full,
        Seed = frame.Seed,
        TimeMs = frame.TimeMs,
    };

    /// <summary>Copies a frame so that its status can be set. The copy shares the nodes of the original.</summary>
    public static FleetFrame CopyWithoutStatus(FleetFrame frame)
    {
        var copy = CopyHeader(frame);
        copy.Nodes.Add(frame.Nodes);
        copy.Removed.Add(frame.Removed);
        copy.Members.Add(frame.Members);
        copy.More = frame.More;
        return copy;
    }

    /// <summary>Returns the nodes of the next page and the continuation ID, which is empty for the last page.</summary>
    /// <param name="extraBytesPerNode">The number of bytes that will be added to each node later.</param>
    public static (IReadOnlyList<FleetNode> Nodes, string NextCursor) Paginate(
        IEnumerable<FleetNode> nodes, string afterNodeId, int maxBytes, int extraBytesPerNode = 0)
    {
        var page = new List<FleetNode>();
        var bytes = 0;
        var remaining = nodes.Where(n => string.CompareOrdinal(n.NodeId, afterNodeId) > 0);
        foreach (var node in remaining.OrderBy(n => n.NodeId, StringComparer.Ordinal))
        {
            bytes += node.CalculateSize() + extraBytesPerNode;
            if (bytes > maxBytes && page.Count > 0)
            {
                return (page, page[^1].NodeId);
            }

            page.Add(node);
        }

        return (page, "");
    }
}
