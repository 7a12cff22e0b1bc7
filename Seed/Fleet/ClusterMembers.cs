using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>The members of the clusters, for people who look below the fleet.</summary>
internal static class ClusterMembers
{
    /// <summary>The seed and all agents, ordered by address.</summary>
    public static IEnumerable<ClusterMember> Of(AgentClusters clusters) =>
        from cluster in clusters.All
        let state = cluster.State
        from member in state.Members
        where member.Address != cluster.SelfAddress || cluster == clusters.All.First()
        orderby member.Address.ToString()
        select Of(member, state);

    /// <summary>The seeds of a shared database and the agents of all of them, ordered by address.</summary>
    public static IEnumerable<ClusterMember> Of(ClusterEvent.CurrentClusterState seeds, IEnumerable<ClusterMember> agents) =>
        seeds.Members.Select(member => Of(member, seeds)).UnionBy(agents, m => m.Address).OrderBy(m => m.Address, StringComparer.Ordinal);

    private static ClusterMember Of(Member member, ClusterEvent.CurrentClusterState state) => new()
    {
        Address = member.Address.ToString(),
        Status = member.Status.ToString().ToLowerInvariant(),
        Roles = { member.Roles.Order(StringComparer.Ordinal) },
        Unreachable = state.Unreachable.Contains(member),
    };
}
