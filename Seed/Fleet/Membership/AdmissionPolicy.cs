namespace ClusterMonitor.Seed.Fleet.Membership;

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
                SupersededIncarnation = existing.IsConnected ? 0 : hello.Incarnation,
                Text = $"node \"{hello.Name}\" was taken over by a newer agent with the same node ID at {existing.Address}; "
                    + "stop one of the agents. If the data directory was copied to another host, delete the node ID from the copy",
            };
        }

        if (nameOwner is not null && nameOwner.NodeId != hello.NodeId && nameOwner.HoldsName)
        {
            return new HelloRefused
            {
                Reason = HelloRefusal.NameTaken,
                Text =
                    $"the name \"{hello.Name}\" is already in use by the node at {nameOwner.Address}; "
                        + $"use a different --name or stop the other agent",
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
        hello.Incarnation != incarnation && connectedAddress?.Host is { } connectedHost && requestAddress.Host is { } requestHost
            && connectedHost != requestHost
            ? new HelloRefused
            {
                Reason = HelloRefusal.NotAuthorized,
                Text = $"node \"{hello.Name}\" is already connected from {connectedAddress.Host}:{connectedAddress.Port}, "
                    + $"but {requestHost} presented the same identity, "
                    + "so the key may have been copied. "
                    + $"If the key was stolen, run \"clustermonitor cert revoke {ShellQuoting.QuoteIfNeeded(hello.Name)}\" "
                    + "and join the node again. "
                    + $"If the node's address changed, the old "
                    + "connection will time out in a few seconds",
            }
            : null;

    /// <param name="node">The node that currently has the ID or name.</param>
    /// <param name="requestAddress">
    /// The address of the connecting agent, or null if the request came from another seed. Two processes cannot share a port, so a previous
    /// agent at the same address is treated as disconnected.
    /// </param>
    public static NodeRegistration CreateRegistration(NodeRecord node, Address? requestAddress, bool isAlive)
    {
        var isConnected = isAlive && (requestAddress?.Host is null || !requestAddress.Equals(node.Address));
        var holdsName = isConnected || node.Observations.ObservingSeed is not null
            || (node.Observations.IsAwaitingContact
                && node.Observations.EvaluatedState is AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityUp);
        return new NodeRegistration(
            node.Hello.NodeId,
            node.Hello.Address,
            node.Observations.Incarnation,
            node.Hello.StartedMs,
            isConnected,
            holdsName,
            node.ReplacedIncarnations);
    }

    /// <summary>
    /// Incarnations are unordered, and a host's clock can move backward between starts. An incarnation is therefore stale only if it has
    /// been replaced, or if the current incarnation is connected and started later.
    /// </summary>
    private static bool IsStale(NodeHello hello, NodeRegistration existing) =>
        existing.ReplacedIncarnations.Contains(hello.Incarnation)
            || (existing.IsConnected && existing.Incarnation != 0 && hello.StartedMs < existing.StartedMs);

    private static string? ValidateHello(NodeHello hello)
    {
        if (hello.NodeId.Length is 0 or > MaxNodeIdLength || hello.NodeId.Any(char.IsControl) || hello.NodeId != hello.NodeId.Trim())
        {
            return "invalid node ID: must be 1 to 128 printable characters without surrounding whitespace; "
                + "delete the ID from the agent's data directory";
        }

        if (!NodeName.IsValid(hello.Name))
        {
            return $"node name must be {NodeName.ExpectedFormat}; start the agent with a different --name";
        }

        if (hello.Incarnation == 0)
        {
            return "the hello message has no incarnation; the agent version is incompatible with this seed";
        }

        return LabelParser.Validate(hello.Labels);
    }
}
