using System.Collections.Concurrent;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Evidence of the seeds of a database about the agents that are linked to them: the singleton's evidence.
/// The singleton writes it; any thread may read.
/// </summary>
internal sealed class ClusterLinkEvidence(TimeProvider clock) : IPeerEvidence
{
    /// <summary>Seeds report twice a second.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Move = TimeSpan.FromMilliseconds(AvailabilityTiming.MoveMs);

    /// <summary>After this long without a word a seed has ended, with its links and clusters.</summary>
    private static readonly TimeSpan Gone = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<Address, AgentLink> _links = [];
    private readonly Dictionary<string, Address> _addressOf = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Address, Sight> _seeds = [];
    private readonly ConcurrentDictionary<Address, AgentMember> _members = [];

    /// <summary>The members of all seeds' agent clusters, without the previous addresses of agents that have moved.</summary>
    public IEnumerable<ClusterMember> Members =>
        from pair in _members
        where _links.TryGetValue(pair.Key, out var link) && !link.IsReplaced
        select new ClusterMember
        {
            Address = pair.Key.ToString(),
            Status = pair.Value.Status.ToString().ToLowerInvariant(),
            Roles = { AkkaConfig.AgentRole },
            Unreachable = !pair.Value.IsReachable,
        };

    /// <summary>The warnings of all seeds in one line.</summary>
    public string Warnings => string.Join(
        "; ", _seeds.Values.SelectMany(s => s.Warnings.Select(text => $"seed {s.Place}: {text}")).Order(StringComparer.Ordinal));

    /// <summary>Each seed measures the whole database, and forecasts for its own nodes.</summary>
    public HistorySized History => new(
        _seeds.Values.Select(s => s.History.Bytes).DefaultIfEmpty().Max(), _seeds.Values.Sum(s => s.History.ExpectedBytes));

    /// <summary>HOST:PORT of the seeds that live.</summary>
    public IReadOnlyList<string> Places => [.. _seeds.Values.Select(s => s.Place).Order(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public bool AgentsAreDelayed => _seeds.Any(s => s.Value.Lapses.Any(l => IsRecent(l.At)));

    /// <summary>Settings that differ from those of one seed, each with the address of a seed that has another.</summary>
    public IReadOnlyList<(string File, string Place)> FilesUnlike(string place)
    {
        var files = _seeds.Values.FirstOrDefault(s => s.Place == place)?.Files.ToList() ?? [];
        var unlike =
            from file in files
            from seed in _seeds.Values
            where seed.Files.TryGetValue(file.Key, out var hash) && hash != file.Value
            select (file.Key, seed.Place);
        return [.. unlike.Order()];
    }

    /// <summary>The actor that speaks for the seed to which the agent is linked; null: that seed is gone.</summary>
    public IActorRef? SpeakerOf(Address agent) => SightOf(agent)?.Speaks;

    /// <summary>A node's agent is linked to the seed with this address.</summary>
    public void Linked(string nodeId, Address agent, Address seed)
    {
        if (_addressOf.GetValueOrDefault(nodeId) is { } before && !before.Equals(agent))
        {
            Left(nodeId, before);
        }

        _addressOf[nodeId] = agent;
        _links[agent] = new AgentLink(nodeId, seed, HasEnded: false);
    }

    /// <summary>Records what a seed reports about a member of its agent clusters.</summary>
    public void Track(object news, Address seed)
    {
        switch (news)
        {
            case MemberStatusChanged { Status: MemberStatus.Removed } removed:
                _members.TryRemove(removed.Address, out _);
                break;
            case MemberStatusChanged member:
                var isReachable = _members.GetValueOrDefault(member.Address)?.IsReachable ?? true;
                _members[member.Address] = new AgentMember(seed, member.Status, isReachable || member.Status == MemberStatus.Joining);
                break;
            case ReachabilityChanged reachability when _members.TryGetValue(reachability.Address, out var known):
                _members[reachability.Address] = known with { IsReachable = reachability.IsReachable };
                break;
        }
    }

    /// <summary>An agent's link has ended without a goodbye.</summary>
    /// <returns>False: that says nothing about the agent. It may have left for another seed, with a goodbye that was lost.</returns>
    public bool Broke(Address agent)
    {
        NoticeLapses();
        End(agent);
        return SightOf(agent) is not { } sight || !IsExcused(agent, sight);
    }

    /// <summary>A seed has reported its silent agents.</summary>
    public void Hear(IActorRef speaks, SeedSight sight)
    {
        NoticeLapses();
        var seed = speaks.Path.Address;
        var silent = sight.Silent.ToDictionary(s => Address.Parse(s.Address), s => s.Ms);
        var before = _seeds.GetValueOrDefault(seed);
        if (before is not null && !before.Speaks.Equals(speaks))
        {
            // The seed has restarted: it would never report the agents of its last process as silent.
            AgentsOf(seed).ForEach(End);
            ForgetMembers(seed);
        }

        _seeds[seed] = new Sight(speaks, sight.Address, clock.GetTimestamp(), silent)
        {
            Files = sight.Files,
            Warnings = sight.Warnings,
            History = new HistorySized(sight.HistoryBytes, sight.HistoryExpectedBytes),
            Lapses = before?.Lapses ?? [],
        };
        NoticeLapses();
        Forget();
    }

    /// <summary>Forgets the seeds that are gone, with their agents.</summary>
    public void Forget()
    {
        foreach (var (seed, _) in _seeds.Where(s => clock.GetElapsedTime(s.Value.At) >= Gone && !s.Value.Lapses.Any(Lasts)))
        {
            _seeds.TryRemove(seed, out _);
            AgentsOf(seed).ForEach(agent => _links.TryRemove(agent, out _));
            ForgetMembers(seed);
        }
    }

    /// <inheritdoc/>
    public long? SilentMs(Address address)
    {
        if (!_links.TryGetValue(address, out var link) || !_seeds.TryGetValue(link.Seed, out var sight))
        {
            return null;
        }

        var told = link.HasEnded ? long.MaxValue : sight.Silent.GetValueOrDefault(address);
        long? silent = told < long.MaxValue ? told + Counted(clock.GetElapsedTime(sight.At)) : null;
        return IsExcused(address, sight) ? Math.Min(silent ?? long.MaxValue, (long)Usual.TotalMilliseconds) : silent;
    }

    private Sight? SightOf(Address agent) => _links.TryGetValue(agent, out var link) ? _seeds.GetValueOrDefault(link.Seed) : null;

    private List<Address> AgentsOf(Address seed) => [.. _links.Where(l => l.Value.Seed.Equals(seed)).Select(l => l.Key)];

    private void ForgetMembers(Address seed)
    {
        foreach (var member in _members.Where(m => m.Value.Seed.Equals(seed)))
        {
            _members.TryRemove(member);
        }
    }

    private void End(Address agent)
    {
        if (_links.TryGetValue(agent, out var link))
        {
            _links[agent] = link with { HasEnded = true };
        }
    }

    /// <summary>A node speaks from another address. Another node may have its last one by now.</summary>
    private void Left(string nodeId, Address agent)
    {
        if (_links.TryGetValue(agent, out var link) && link.NodeId == nodeId)
        {
            // Its seed still has to remove it from its cluster.
            _links[agent] = link with { HasEnded = true, IsReplaced = true };
            Prolong(link.Seed);
        }
    }

    private void Prolong(Address seed)
    {
        if (_seeds.TryGetValue(seed, out var sight))
        {
            var now = clock.GetTimestamp();
            _seeds[seed] = sight with { Lapses = [.. sight.Lapses.Where(Lasts).Select(l => l with { ProlongedAt = now })] };
        }
    }

    private bool IsExcused(Address agent, Sight sight) => sight.Lapses.Any(l => Lasts(l) && !l.SilentBefore.Contains(agent));

    private bool IsRecent(long at) => clock.GetElapsedTime(at) < Usual + Move;

    private bool Lasts(Lapse lapse) => IsRecent(lapse.At) || AvailabilityTiming.StillArriving(
        clock.GetElapsedTime(lapse.At).TotalMilliseconds, clock.GetElapsedTime(lapse.ProlongedAt).TotalMilliseconds);

    /// <summary>The singleton's own seed has a lapse when it hears no other one: it may be the one that is cut off.</summary>
    private void NoticeLapses()
    {
        var others = _seeds.Where(s => s.Key.HasGlobalScope).Max(s => (long?)s.Value.At);
        foreach (var (seed, sight) in _seeds)
        {
            if ((seed.HasLocalScope ? others : sight.At) is { } heard && IsLate(heard) && sight.Lapses.All(l => l.At != heard))
            {
                var since = (clock.GetElapsedTime(heard, sight.At) + Usual).TotalMilliseconds;
                var lapse = new Lapse(heard, heard, [.. sight.Silent.Where(a => a.Value > since).Select(a => a.Key)]);
                _seeds[seed] = sight with { Lapses = [.. sight.Lapses.Where(Lasts), lapse] };
            }

            // Its agents may have gone to that seed.
            if (_seeds.Any(other => !other.Key.Equals(seed) && IsLate(other.Value.At)))
            {
                Prolong(seed);
            }
        }
    }

    private bool IsLate(long heard) => clock.GetElapsedTime(heard) > Usual && IsRecent(heard);

    /// <summary>The silence of a seed says nothing about its agents, until they had time to reach another one.</summary>
    private static long Counted(TimeSpan silence) =>
        (long)(silence < Usual ? silence : silence < Usual + Move ? Usual : silence - Move).TotalMilliseconds;

    /// <param name="IsReplaced">The node has sent a hello from another address since.</param>
    private sealed record AgentLink(string NodeId, Address Seed, bool HasEnded, bool IsReplaced = false);

    private sealed record AgentMember(Address Seed, MemberStatus Status, bool IsReachable);

    private sealed record Sight(IActorRef Speaks, string Place, long At, IReadOnlyDictionary<Address, long> Silent)
    {
        public required IReadOnlyDictionary<string, ulong> Files { get; init; }

        public required IReadOnlyList<string> Warnings { get; init; }

        public required HistorySized History { get; init; }

        public required IReadOnlyList<Lapse> Lapses { get; init; }
    }

    /// <summary>A seed was not heard for a while. Its agents may have left it, and it learns that only when its network is back.</summary>
    /// <param name="At">When it was heard last.</param>
    /// <param name="ProlongedAt">When one of its agents last said hello from another address, or another seed was silent.</param>
    /// <param name="SilentBefore">Agents whose silence has another reason.</param>
    private sealed record Lapse(long At, long ProlongedAt, HashSet<Address> SilentBefore);
}
