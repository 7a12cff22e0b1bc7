namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>An agent that has a valid certificate and is not ephemeral.</summary>
/// <param name="IssuedMs">The time at which the certificate was issued, in Unix milliseconds.</param>
internal sealed record EnrolledAgent(string NodeId, string Name, long IssuedMs);

/// <summary>
/// Finds the agents that membership does not know. A restore loses the nodes that joined after the backup, and one that has died since
/// would otherwise never be missed.
/// </summary>
internal static class UnregisteredAgents
{
    private const int MaxListedNames = 5;

    /// <summary>Returns the problem, or an empty string if there is none.</summary>
    /// <param name="startedMs">The time at which membership started. An agent that enrolled later may not have been started yet.</param>
    public static string Describe(IEnumerable<EnrolledAgent> agents, MembershipState state, long startedMs)
    {
        var removedIds = state.RemovedNodes.Select(removal => removal.NodeId).ToHashSet(StringComparer.Ordinal);
        var names = agents
            .Where(agent => agent.IssuedMs < startedMs && state.Find(agent.NodeId) is null && !removedIds.Contains(agent.NodeId))
            .Select(agent => agent.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        if (names.Find(unknown => state.FindByName(unknown) is not null) is { } taken)
        {
            // Revoking by name would also revoke the certificate of the known node.
            var more = names.Count > 1 ? $" (and {names.Count - 1} more; see `clustermonitor cert list`)" : "";
            return $"{taken} has a valid certificate but is unknown, and another node has its name{more}; "
                + $"if a restore has undone a rename, repeat it with `clustermonitor node rename {taken} NEW`";
        }

        if (names is [var name])
        {
            return $"{name} has a valid certificate but is unknown, because it has never connected or is missing from a restored backup; "
                + $"start its agent, or run `clustermonitor cert revoke {name}`";
        }

        var others = names.Count > MaxListedNames ? $" and {names.Count - MaxListedNames} more" : "";
        return names.Count == 0
            ? ""
            : $"{string.Join(", ", names.Take(MaxListedNames))}{others} have valid certificates but are unknown, because they have "
                + "never connected or are missing from a restored backup; start their agents, or revoke them "
                + "(see `clustermonitor cert list`)";
    }
}
