using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

/// <summary>A member of the Akka cluster, as the seeds view lists it.</summary>
/// <param name="Node">The name of the node at this address, if there is one.</param>
/// <param name="Status">The Akka member status, or <c>unreachable</c>.</param>
/// <param name="LastHeartbeat">Null for a seed, and for an agent whose connection is closed.</param>
internal sealed record ClusterMemberDto(string Address, string? Node, string Role, string Status, DateTimeOffset? LastHeartbeat)
{
    /// <summary>Lists the members that are not up first, followed by the seeds.</summary>
    public static IEnumerable<ClusterMemberDto> From(FleetFrame frame, FleetState fleet)
    {
        var nodes = fleet.GetNodesByAddress();
        return frame.Members
            .Select(member => new ClusterMemberDto(
                Json.GetHostAndPort(member.Address),
                nodes.GetValueOrDefault(member.Address)?.Name,
                string.Join(", ", member.Roles),
                member.Unreachable ? "unreachable" : ReasonFormatter.FormatMemberStatus(member.Status),
                member.HasHeartbeatAgeMs ? Json.ToTimestamp(frame.TimeMs - member.HeartbeatAgeMs) : null))
            .OrderBy(member => member.Status == "up")
            .ThenBy(member => member.Role == AkkaConfig.AgentRole)
            .ThenBy(member => member.Node ?? member.Address, NaturalOrder.Comparer);
    }
}
