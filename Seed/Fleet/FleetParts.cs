using Akka.Configuration;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Cuts a fleet that is too large for one message into parts, by the ids of its nodes. Pure.</summary>
internal static class FleetParts
{
    /// <summary>Bytes of nodes in a part: half of a message, as the seed's own facts and members of the cluster come with them.</summary>
    public static int MostBytes(Config config) => config.GetInt(LinkSettings.Section + ".maximum-frame-size", 4 << 20) / 2;

    /// <summary>The part after a node; the whole frame, if it is small enough.</summary>
    /// <param name="after">The id of the last node of the part before; empty: the first part.</param>
    /// <param name="most">Bytes of nodes in a part. There is at least one node.</param>
    public static FleetFrame Of(FleetFrame frame, string after, int most)
    {
        if (after.Length == 0 && frame.CalculateSize() <= most)
        {
            return frame;
        }

        var part = WithoutNodes(frame);
        if (after.Length == 0)
        {
            part.Removed.Add(frame.Removed);
            part.Members.Add(frame.Members);
        }

        var (nodes, more) = Cut(frame.Nodes, after, most);
        part.Nodes.Add(nodes);
        part.More = more;
        return part;
    }

    /// <summary>Also without removed nodes and members.</summary>
    public static FleetFrame WithoutNodes(FleetFrame frame) => new()
    {
        SeedIncarnation = frame.SeedIncarnation,
        Version = frame.Version,
        Full = frame.Full,
        Seed = frame.Seed,
        TimeMs = frame.TimeMs,
    };

    /// <summary>The nodes of the part after a node, and the id to continue from; empty: this was the last part.</summary>
    /// <param name="extra">Bytes that each node still gets.</param>
    public static (IReadOnlyList<FleetNode> Nodes, string More) Cut(IEnumerable<FleetNode> nodes, string after, int most, int extra = 0)
    {
        var part = new List<FleetNode>();
        var bytes = 0;
        var left = nodes.Where(n => string.CompareOrdinal(n.NodeId, after) > 0);
        foreach (var node in left.OrderBy(n => n.NodeId, StringComparer.Ordinal))
        {
            bytes += node.CalculateSize() + extra;
            if (bytes > most && part.Count > 0)
            {
                return (part, part[^1].NodeId);
            }

            part.Add(node);
        }

        return (part, "");
    }
}
