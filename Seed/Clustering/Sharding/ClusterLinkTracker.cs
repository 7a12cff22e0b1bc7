using System.Collections.Concurrent;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Aggregates the agent link evidence reported by all seeds that share a database. Only the singleton writes to this type, and reads are
/// safe from any thread.
/// </summary>
/// <param name="findSeedName">Returns the name of the seed at a HOST:PORT, or null if it is unknown.</param>
internal sealed class ClusterLinkTracker(TimeProvider clock, Func<string, string?> findSeedName) : IPeerActivityProvider
{
    /// <summary>Seeds report every 500 ms, so a report is considered late after one second.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ReconnectGracePeriod = TimeSpan.FromMilliseconds(FailureDetectionTimeouts.FailoverGraceMs);

    /// <summary>The time without a report after which a seed is removed, together with its links and cluster members.</summary>
    private static readonly TimeSpan SeedExpiryTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Longer than any grace period during which a closed link still affects the state of its node.</summary>
    private static readonly TimeSpan ClosedLinkRetention = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Address, long> _closedTimestamps = [];
    private readonly ConcurrentDictionary<Address, AgentLink> _links = [];
    private readonly Dictionary<string, Address> _addressesByNodeId = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Address, SeedReportState> _seeds = [];
    private readonly ConcurrentDictionary<Address, AgentMember> _members = [];

    /// <summary>Gets a function that returns whether a seed is alive and only a backlog delays its reports.</summary>
    public Func<Address, bool> IsDelayedByBacklog { get; init; } = _ => false;

    /// <summary>Gets the members of the agent clusters of all seeds, excluding the previous addresses of agents that have moved.</summary>
    public IEnumerable<ClusterMember> Members =>
        from pair in _members
        where _links.TryGetValue(pair.Key, out var link) && !link.IsReplaced
        let member = new ClusterMember
        {
            Address = pair.Key.ToString(),
            Status = pair.Value.Status.ToString().ToLowerInvariant(),
            Roles = { AkkaConfig.AgentRole },
            Unreachable = !pair.Value.IsReachable,
        }
        select ClusterMemberMapper.WithHeartbeat(member, GetIdleMs(pair.Key));

    /// <summary>Gets the problems that all seeds have reported.</summary>
    public IReadOnlyList<SeedProblem> Problems =>
        [.. _seeds.Values.SelectMany(seed => seed.Problems).OrderBy(problem => problem.Text, StringComparer.Ordinal)];

    /// <summary>Gets the history size. Each seed measures the whole database but forecasts only for its own nodes.</summary>
    public HistorySizeReport HistorySize => new(
        _seeds.Values.Select(s => s.HistorySize.Bytes).DefaultIfEmpty().Max(), _seeds.Values.Sum(s => s.HistorySize.ExpectedBytes));

    /// <summary>Gets the HOST:PORT of each live seed.</summary>
    public IReadOnlyList<string> SeedAddresses => [.. _seeds.Values.Select(s => s.Endpoint).Order(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public bool AreAgentReconnectsDelayed => _seeds.Any(s => s.Value.Gaps.Any(l => IsRecent(l.LastReportTimestamp)));

    /// <inheritdoc/>
    public SeedLoad Load => new(
        _seeds.Values.Select(s => s.Load.DelayMs).DefaultIfEmpty().Max(), _seeds.Values.Any(s => s.Load.DelaysConnections));

    /// <inheritdoc/>
    public bool IsLinkMissing(Address address)
    {
        // The handshake from a new address may still be on its way to membership.
        if (!_links.TryGetValue(address, out var link) || link.IsReplaced)
        {
            return true;
        }

        // The agents of a seed that has stopped reporting must connect to another seed.
        var hasLostSeed = _seeds.TryGetValue(link.Seed, out var report)
            && GetAge(link.Seed, report) > ReportTimeout && !report.SilentAgents.ContainsKey(address);
        return !link.IsClosed && (hasLostSeed || GetIdleMs(address) is null);
    }

    /// <summary>Returns the proxy manager on the seed that the agent is connected to, or null if that seed has expired.</summary>
    public IActorRef? GetProxyManager(Address agent) => GetReportForAgent(agent)?.Reporter;

    public void RecordLink(string nodeId, Address agent, Address seed)
    {
        if (_addressesByNodeId.GetValueOrDefault(nodeId) is { } previous && !previous.Equals(agent))
        {
            MarkAddressReplaced(nodeId, previous);
        }

        RemoveLink(agent);
        _addressesByNodeId[nodeId] = agent;
        _links[agent] = new AgentLink(nodeId, seed, IsClosed: false);
    }

    /// <summary>Records a membership or reachability event from the agent clusters of a seed.</summary>
    /// <returns>False if the event is about an earlier member, because an agent on another seed now has its address.</returns>
    public bool RecordMemberEvent(MemberEvent memberEvent, Address seed)
    {
        if (IsLinkedToOtherSeed(memberEvent.Address, seed))
        {
            return false;
        }

        switch (memberEvent)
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

        return true;
    }

    /// <summary>Records that a link to a seed opened or closed.</summary>
    /// <returns>False if the event is inconclusive, or if an agent on another seed now has the address.</returns>
    public bool RecordLinkEvent(LinkStateChanged change, Address seed)
    {
        if (IsLinkedToOtherSeed(change.Address, seed))
        {
            return false;
        }

        if (change.IsGraceful)
        {
            _closedTimestamps[change.Address] = clock.GetTimestamp();
        }

        return change.IsOpen || change.IsGraceful || RecordLinkFailure(change.Address);
    }

    /// <summary>Records that an agent link closed without a goodbye message.</summary>
    /// <returns>
    /// False if the failure is inconclusive. This is the case when the agent may have moved to another seed and its goodbye message may
    /// have been lost.
    /// </returns>
    public bool RecordLinkFailure(Address agent)
    {
        DetectReportGaps();
        MarkLinkClosed(agent);
        return GetReportForAgent(agent) is not { } report || !IsInGracePeriod(agent, report);
    }

    /// <summary>Records the periodic report of a seed, which lists its silent agents.</summary>
    public void RecordReport(IActorRef reporter, SeedReport report)
    {
        DetectReportGaps();
        var seed = reporter.Path.Address;
        var silentAgents = report.Silent.ToDictionary(s => Address.Parse(s.Address), s => s.Ms);
        var previous = _seeds.GetValueOrDefault(seed);
        if (previous is not null && !previous.Reporter.Equals(reporter))
        {
            // A restarted seed never reports the agents of its previous process as silent, so close their links here.
            foreach (var agent in GetAgents(seed))
            {
                MarkLinkClosed(agent);
            }

            RemoveMembers(seed);
        }

        var name = findSeedName(report.Address) ?? report.Address;
        _seeds[seed] = new SeedReportState(reporter, report.Address, clock.GetTimestamp(), silentAgents)
        {
            Problems =
            [
                .. report.Problems.Select(
                    p => new SeedProblem(SeedProblemKind.General, $"{p.Value} (on seed {name})") { Source = p.Key }),
                .. report.Warnings.Except(report.Problems.Values)
                    .Select(text => new SeedProblem(SeedProblemKind.Notice, $"{text} (on seed {name})")),
            ],
            HistorySize = new HistorySizeReport(report.HistoryBytes, report.HistoryExpectedBytes),
            Gaps = previous?.Gaps ?? [],
            Load = new SeedLoad(report.BacklogMs, report.DelaysConnections),
        };
        DetectReportGaps();
        RemoveExpiredSeeds();
        foreach (var (agent, timestamp) in _closedTimestamps)
        {
            if (clock.GetElapsedTime(timestamp) >= ClosedLinkRetention && !_members.ContainsKey(agent))
            {
                RemoveLink(agent);
            }
        }
    }

    public void RemoveExpiredSeeds()
    {
        foreach (var (seed, _) in _seeds.Where(
            s => GetAge(s.Key, s.Value) >= SeedExpiryTimeout && !s.Value.Gaps.Any(IsGapActive)))
        {
            _seeds.TryRemove(seed, out _);
            foreach (var agent in GetAgents(seed))
            {
                RemoveLink(agent);
            }

            RemoveMembers(seed);
        }
    }

    /// <inheritdoc/>
    public long? GetIdleMs(Address address)
    {
        if (!_links.TryGetValue(address, out var link) || !_seeds.TryGetValue(link.Seed, out var report))
        {
            return null;
        }

        var reportedMs = link.IsClosed ? long.MaxValue : report.SilentAgents.GetValueOrDefault(address);
        long? silenceMs = reportedMs < long.MaxValue ? reportedMs + GetEffectiveSilenceMs(GetAge(link.Seed, report)) : null;
        return IsInGracePeriod(address, report) ? Math.Min(silenceMs ?? long.MaxValue, (long)ReportTimeout.TotalMilliseconds) : silenceMs;
    }

    /// <summary>A report stays valid while its successor waits in a backlog.</summary>
    private TimeSpan GetAge(Address seed, SeedReportState report)
    {
        var age = clock.GetElapsedTime(report.ReceivedAt);
        return age > ReportTimeout && IsDelayedByBacklog(seed) ? TimeSpan.Zero : age;
    }

    private bool IsLinkedToOtherSeed(Address agent, Address seed) => _links.TryGetValue(agent, out var link) && !link.Seed.Equals(seed);

    private SeedReportState? GetReportForAgent(Address agent) =>
        _links.TryGetValue(agent, out var link) ? _seeds.GetValueOrDefault(link.Seed) : null;

    private List<Address> GetAgents(Address seed) => [.. _links.Where(l => l.Value.Seed.Equals(seed)).Select(l => l.Key)];

    private void RemoveMembers(Address seed)
    {
        foreach (var member in _members.Where(m => m.Value.Seed.Equals(seed)))
        {
            _members.TryRemove(member);
        }
    }

    private void RemoveLink(Address agent)
    {
        _closedTimestamps.Remove(agent);
        if (_links.TryRemove(agent, out var link) && agent.Equals(_addressesByNodeId.GetValueOrDefault(link.NodeId)))
        {
            _addressesByNodeId.Remove(link.NodeId);
        }
    }

    private void MarkLinkClosed(Address agent)
    {
        if (_links.TryGetValue(agent, out var link))
        {
            _links[agent] = link with { IsClosed = true };
            _closedTimestamps[agent] = clock.GetTimestamp();
        }
    }

    /// <summary>Marks the previous address of a node as replaced, unless another node has already reused that address.</summary>
    private void MarkAddressReplaced(string nodeId, Address agent)
    {
        if (_links.TryGetValue(agent, out var link) && link.NodeId == nodeId)
        {
            // Keep the entry because the seed has not yet removed the old member from its cluster.
            _links[agent] = link with { IsClosed = true, IsReplaced = true };
            _closedTimestamps[agent] = clock.GetTimestamp();
            ExtendGaps(link.Seed);
        }
    }

    private void ExtendGaps(Address seed)
    {
        if (_seeds.TryGetValue(seed, out var report))
        {
            var now = clock.GetTimestamp();
            _seeds[seed] = report with { Gaps = [.. report.Gaps.Where(IsGapActive).Select(l => l with { ExtendedTimestamp = now })] };
        }
    }

    private bool IsInGracePeriod(Address agent, SeedReportState report) =>
        report.Gaps.Any(l => IsGapActive(l) && !l.AlreadySilentAgents.Contains(agent));

    private bool IsRecent(long timestamp) => clock.GetElapsedTime(timestamp) < ReportTimeout + ReconnectGracePeriod;

    private bool IsGapActive(ReportGap gap) => IsRecent(gap.LastReportTimestamp) || FailureDetectionTimeouts.AreAgentsReconnecting(
        clock.GetElapsedTime(gap.LastReportTimestamp).TotalMilliseconds, clock.GetElapsedTime(gap.ExtendedTimestamp).TotalMilliseconds);

    /// <summary>
    /// Records a gap for each seed whose report is late. If no remote seed is reporting, the local seed may be partitioned from the others,
    /// so a gap is recorded for the local seed as well.
    /// </summary>
    private void DetectReportGaps()
    {
        foreach (var (seed, report) in _seeds.Where(s => IsDelayedByBacklog(s.Key)))
        {
            _seeds[seed] = report with { ReceivedAt = clock.GetTimestamp() };
        }

        var lastRemoteReportAt = _seeds.Where(s => s.Key.HasGlobalScope).Max(s => (long?)s.Value.ReceivedAt);
        foreach (var (seed, report) in _seeds)
        {
            if ((seed.HasLocalScope ? lastRemoteReportAt : report.ReceivedAt) is { } lastReportAt && IsLate(lastReportAt)
                && report.Gaps.All(l => l.LastReportTimestamp != lastReportAt))
            {
                var thresholdMs = (clock.GetElapsedTime(lastReportAt, report.ReceivedAt) + ReportTimeout).TotalMilliseconds;
                var gap = new ReportGap(
                    lastReportAt, lastReportAt, [.. report.SilentAgents.Where(a => a.Value > thresholdMs).Select(a => a.Key)]);
                _seeds[seed] = report with { Gaps = [.. report.Gaps.Where(IsGapActive), gap] };
            }

            // This seed's agents may have moved to a seed whose report is late.
            if (_seeds.Any(other => !other.Key.Equals(seed) && IsLate(other.Value.ReceivedAt)))
            {
                ExtendGaps(seed);
            }
        }
    }

    private bool IsLate(long lastReportAt) => clock.GetElapsedTime(lastReportAt) > ReportTimeout && IsRecent(lastReportAt);

    /// <summary>
    /// Returns the time since a seed's last report, excluding the grace period that its agents need to reconnect to another seed.
    /// </summary>
    private static long GetEffectiveSilenceMs(TimeSpan silence) =>
        (long)(silence < ReportTimeout
            ? silence
            : silence < ReportTimeout + ReconnectGracePeriod ? ReportTimeout : silence - ReconnectGracePeriod).TotalMilliseconds;

    /// <param name="IsReplaced">Whether the node has since connected from a different address.</param>
    private sealed record AgentLink(string NodeId, Address Seed, bool IsClosed, bool IsReplaced = false);

    private sealed record AgentMember(Address Seed, MemberStatus Status, bool IsReachable);

    private sealed record SeedReportState(
        IActorRef Reporter, string Endpoint, long ReceivedAt, IReadOnlyDictionary<Address, long> SilentAgents)
    {
        public required IReadOnlyList<SeedProblem> Problems { get; init; }

        public required HistorySizeReport HistorySize { get; init; }

        public required IReadOnlyList<ReportGap> Gaps { get; init; }

        public required SeedLoad Load { get; init; }
    }

    /// <summary>
    /// A period without reports from a seed. The seed's agents may have moved to other seeds, but the seed cannot detect this until its
    /// network recovers.
    /// </summary>
    /// <param name="LastReportTimestamp">The timestamp of the last report before the gap.</param>
    /// <param name="ExtendedTimestamp">
    /// The timestamp at which the gap was last extended. A gap is extended when one of the seed's agents connects from a new address or
    /// when another seed's report is late.
    /// </param>
    /// <param name="AlreadySilentAgents">The agents that were already silent before the gap.</param>
    private sealed record ReportGap(long LastReportTimestamp, long ExtendedTimestamp, HashSet<Address> AlreadySilentAgents);
}
