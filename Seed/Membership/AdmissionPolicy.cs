namespace ClusterMonitor.Seed.Membership;

/// <summary>A node as far as claims to its id and name go.</summary>
/// <param name="NodeId">The id that the node keeps for life.</param>
/// <param name="Address">Where it speaks from, for the refused one to read.</param>
/// <param name="Incarnation">The process that speaks for it; 0 = none.</param>
/// <param name="StartedMs">When that process started, by its own clock.</param>
/// <param name="Holds">It speaks, or it is still awaited after the seed's own absence.</param>
/// <param name="Replaced">Incarnations that newer ones took the place of.</param>
internal sealed record NodeRegistration(
    string NodeId,
    string Address,
    ulong Incarnation,
    long StartedMs,
    bool Speaks,
    bool Holds,
    IReadOnlyCollection<ulong> Replaced);

/// <summary>Decides which agent may stream as which node.</summary>
internal static class AdmissionPolicy
{
    private const int LongestId = 128;

    /// <summary>
    /// Null: admit. The same id with a newer incarnation replaces the old one at once; a different id gets the name
    /// of another only when that one's link is not alive.
    /// </summary>
    /// <param name="hello">The agent's hello.</param>
    /// <param name="known">The node of this id, if there is one.</param>
    /// <param name="owner">The node of this name, if there is one; may be the same.</param>
    public static HelloRefused? Refusal(NodeHello hello, NodeRegistration? known, NodeRegistration? owner)
    {
        if (Malformed(hello) is { } text)
        {
            return new HelloRefused { Reason = HelloRefusal.Invalid, Text = text };
        }

        if (known is not null && known.Incarnation != hello.Incarnation && IsStale(hello, known))
        {
            return new HelloRefused
            {
                Reason = HelloRefusal.StaleIncarnation,
                Text = $"node \"{hello.Name}\" has been taken over by a newer process of the same node id, at {known.Address}: "
                    + "stop one of the two; if they are two machines, one runs on a copy of the other's data folder: delete its node id "
                    + "there",
            };
        }

        if (owner is not null && owner.NodeId != hello.NodeId && owner.Holds)
        {
            return new HelloRefused
            {
                Reason = HelloRefusal.NameTaken,
                Text =
                    $"the name \"{hello.Name}\" belongs to another node, at {owner.Address}: start this agent with another --name, or stop "
                        + "that one first",
            };
        }

        return null;
    }

    /// <summary>
    /// Refuses a process that claims a node from another machine while the node's link is alive: one of the two has a copy of the other's
    /// key.
    /// Null: nothing to refuse.
    /// </summary>
    /// <param name="hello">The agent's hello.</param>
    /// <param name="incarnation">The process that speaks for the node.</param>
    /// <param name="claims">Where the claim comes from.</param>
    public static HelloRefused? CopiedKey(NodeHello hello, ulong incarnation, Address? speaks, Address claims) =>
        hello.Incarnation != incarnation && speaks?.Host is { } there && claims.Host is { } here && there != here
            ? new HelloRefused
            {
                Reason = HelloRefusal.NotAuthorized,
                Text = $"node \"{hello.Name}\" is connected from {speaks.Host}:{speaks.Port}, and {here} claims to be it as well: one of "
                    + "the two has a copy of its key. "
                    + $"If it was stolen: Seed cert revoke {hello.Name}, and join the right machine again. If the machine moved, its old "
                    + "link ends in a few seconds",
            }
            : null;

    /// <summary>
    /// Incarnations have no order of their own. One that was replaced is stale; an unknown one is stale only if the
    /// current one speaks and started later: the clock of a machine may have been stepped back between two starts.
    /// </summary>
    private static bool IsStale(NodeHello hello, NodeRegistration known) =>
        known.Replaced.Contains(hello.Incarnation) || (known.Speaks && known.Incarnation != 0 && hello.StartedMs < known.StartedMs);

    private static string? Malformed(NodeHello hello)
    {
        if (hello.NodeId.Length is 0 or > LongestId || hello.NodeId.Any(char.IsControl) || hello.NodeId != hello.NodeId.Trim())
        {
            return "the node id is empty, longer than 128 characters, or has control characters: delete it in the agent's data folder";
        }

        if (!NodeName.IsValid(hello.Name))
        {
            return $"a node's name is {NodeName.Hint}: start the agent with another --name";
        }

        if (hello.Incarnation == 0)
        {
            return "the hello names no incarnation: the agent's version does not fit this seed's";
        }

        return Labels.Problem(hello.Labels);
    }
}
