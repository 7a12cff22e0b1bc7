namespace ClusterMonitor.Seed.Membership;

/// <summary>The node information used to resolve ID and name conflicts.</summary>
/// <param name="NodeId">The permanent node ID.</param>
/// <param name="Address">The node's address, included in rejection messages.</param>
/// <param name="Incarnation">The current agent process, or 0 if there is none.</param>
/// <param name="StartedMs">The start time of that process according to the node's clock.</param>
/// <param name="HoldsName">True if the node is connected or is expected to reconnect after a seed outage.</param>
/// <param name="ReplacedIncarnations">The incarnations that have been superseded.</param>
internal sealed record NodeRegistration(
    string NodeId,
    string Address,
    ulong Incarnation,
    long StartedMs,
    bool IsConnected,
    bool HoldsName,
    IReadOnlyCollection<ulong> ReplacedIncarnations);

/// <summary>Decides whether an agent may connect with a given node ID and name.</summary>
internal static class AdmissionPolicy
{
    private const int MaxNodeIdLength = 128;

    /// <summary>
    /// Returns a rejection, or null to admit the agent. A newer incarnation with the same ID replaces the old one immediately. A different
    /// ID can take over a name only if the current owner is disconnected.
    /// </summary>
    /// <param name="existing">The node with the same ID, if any.</param>
    /// <param name="nameOwner">The node with the same name, if any. This can be the same node.</param>
    public static HelloRefused? Evaluate(NodeHello hello, NodeRegistration? existing, NodeRegistration? nameOwner)
    {
        if (ValidateHello(hello) is { } error)
        {
            return new HelloRefused { Reason = HelloRefusal.Invalid, Text = error };
        }

        if (existing is not null && existing.Incarnation != hello.Incarnation && IsStale(hello, existing))
        {
            return new HelloRefused
            {
                Reason = HelloRefusal.StaleIncarnation,
                Text = $"node \"{hello.Name}\" has been taken over by a newer process of the same node id, at {existing.Address}: "
                    + "stop one of the two; if they are two machines, one runs on a copy of the other's data folder: delete its node id "
                    + "there",
            };
        }

        if (nameOwner is not null && nameOwner.NodeId != hello.NodeId && nameOwner.HoldsName)
        {
            return new HelloRefused
            {
                Reason = HelloRefusal.NameTaken,
                Text =
                    $"the name \"{hello.Name}\" belongs to another node, at {nameOwner.Address}: start this agent with another --name, or stop "
                        + "that one first",
            };
        }

        return null;
    }

    /// <summary>
    /// Rejects an agent that connects from another host while the node is still connected, which indicates a copied key. Returns null if
    /// there is no conflict.
    /// </summary>
    /// <param name="incarnation">The incarnation that is currently connected.</param>
    /// <param name="requestAddress">The address of the connecting agent.</param>
    public static HelloRefused? DetectCopiedKey(NodeHello hello, ulong incarnation, Address? connectedAddress, Address requestAddress) =>
        hello.Incarnation != incarnation && connectedAddress?.Host is { } connectedHost && requestAddress.Host is { } requestHost && connectedHost != requestHost
            ? new HelloRefused
            {
                Reason = HelloRefusal.NotAuthorized,
                Text = $"node \"{hello.Name}\" is connected from {connectedAddress.Host}:{connectedAddress.Port}, and {requestHost} claims to be it as well: one of "
                    + "the two has a copy of its key. "
                    + $"If it was stolen: Seed cert revoke {hello.Name}, and join the right machine again. If the machine moved, its old "
                    + "link ends in a few seconds",
            }
            : null;

    /// <summary>
    /// Incarnations are unordered, and a host's clock can move backward between starts. An incarnation is therefore stale only if it has
    /// been replaced, or if the current incarnation is connected and started later.
    /// </summary>
    private static bool IsStale(NodeHello hello, NodeRegistration existing) =>
        existing.ReplacedIncarnations.Contains(hello.Incarnation) || (existing.IsConnected && existing.Incarnation != 0 && hello.StartedMs < existing.StartedMs);

    private static string? ValidateHello(NodeHello hello)
    {
        if (hello.NodeId.Length is 0 or > MaxNodeIdLength || hello.NodeId.Any(char.IsControl) || hello.NodeId != hello.NodeId.Trim())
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

        return Labels.Validate(hello.Labels);
    }
}
