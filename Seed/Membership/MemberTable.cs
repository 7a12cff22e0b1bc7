namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// The members of the seed's clusters by address, and the node that speaks from each. It decides which members are dead and have to be
/// removed, as a cluster admits nobody while it waits for one. It has no say in the states of nodes.
/// </summary>
internal sealed class MemberTable
{
    private readonly Dictionary<Address, Member> _members = [];
    private readonly Dictionary<Address, string> _nodeOf = [];
    private readonly Dictionary<string, Address> _addressOf = new(StringComparer.Ordinal);

    /// <param name="IsSeed">A seed is never removed by another.</param>
    /// <param name="UnreachableMono">Since when its failure detector reports it, steady clock; null: reachable.</param>
    /// <param name="AskedMono">Time of the last request to remove it.</param>
    private sealed record Member(MemberStatus Status, bool IsSeed, long? UnreachableMono = null, long AskedMono = NodeObservations.Never);

    /// <summary>The node that speaks from this address, or null.</summary>
    public string? NodeOf(Address address) => _nodeOf.GetValueOrDefault(address);

    /// <summary>The member's status as the ledger and dashboards name it; empty: no member.</summary>
    public string StatusOf(Address? address) =>
        address is not null && _members.TryGetValue(address, out var member) ? member.Status.ToString() : "";

    /// <summary>Is there a member at this address that is no seed?</summary>
    public bool IsAgent(Address address) => _members.TryGetValue(address, out var member) && !member.IsSeed;

    /// <summary>A member's status changed.</summary>
    public void Set(Address address, MemberStatus status, bool isSeed)
    {
        if (status == MemberStatus.Removed)
        {
            _members.Remove(address);
        }
        else if (status != MemberStatus.Joining && _members.TryGetValue(address, out var member))
        {
            _members[address] = member with { Status = status, IsSeed = isSeed };
        }
        else
        {
            _members[address] = new Member(status, isSeed);
        }
    }

    /// <summary>The failure detector reports a member unreachable since <paramref name="sinceMono"/>, or reachable again (null).</summary>
    public void Reach(Address address, long? sinceMono)
    {
        if (_members.TryGetValue(address, out var member))
        {
            _members[address] = member with { UnreachableMono = sinceMono };
        }
    }

    /// <summary>From now on this node speaks from this address, and from no other.</summary>
    public void Bind(Address address, string nodeId)
    {
        Unbind(nodeId);
        _nodeOf[address] = nodeId;
        _addressOf[nodeId] = address;
    }

    /// <summary>This node speaks from nowhere.</summary>
    public void Unbind(string nodeId)
    {
        if (_addressOf.Remove(nodeId, out var address) && NodeOf(address) == nodeId)
        {
            _nodeOf.Remove(address);
        }
    }

    /// <summary>Whether to ask the cluster to remove the member at an address. True again only after a while.</summary>
    /// <param name="node">The node that speaks from there, or null.</param>
    public bool IsDead(Address address, NodeObservations? node, long monoMs, AvailabilityTiming timing)
    {
        // One that is down stays a member until all others have heard of it, which takes minutes.
        if (!_members.TryGetValue(address, out var member) || member.IsSeed || member.Status == MemberStatus.Down
            || monoMs - member.AskedMono < timing.DownAgainMs)
        {
            return false;
        }

        var isDead = node?.Judged switch
        {
            AvailabilityState.AvailabilityDown => !node.IsReturning(monoMs, timing),

            // It closed its link after its goodbye: there is nothing to wait for.
            AvailabilityState.AvailabilityLeft when node.BrokenMono != NodeObservations.Never => monoMs - node.JudgedMono >= timing.BrokenAfterMs,
            _ => monoMs - member.UnreachableMono >= timing.DownAfterMs && node?.IsAlive(monoMs, timing) != true,
        };
        if (isDead)
        {
            _members[address] = member with { AskedMono = monoMs };
        }

        return isDead;
    }

    /// <summary>Unreachable members whose agent never sent a hello.</summary>
    public IReadOnlyList<Address> Strangers() =>
        [.. _members.Where(m => m.Value.UnreachableMono is not null && !_nodeOf.ContainsKey(m.Key)).Select(m => m.Key)];
}
