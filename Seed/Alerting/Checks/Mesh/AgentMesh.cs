using ClusterMonitor.Seed.Alerting.Checks.Placement;

namespace ClusterMonitor.Seed.Alerting.Checks.Mesh;

/// <summary>Assigns peer pings to agents and tracks the latency between agents and to the seed.</summary>
internal sealed class AgentMesh(string seedName)
{
    /// <summary>
    /// How long an agent pair is retained after its last ping result. After this period, a peer that never responded is retried.
    /// </summary>
    private const long RetentionMs = 3_600_000;

    private readonly Dictionary<(string From, string To), PeerPingTracker> _pings = [];
    private readonly Dictionary<string, RoundTripStats> _seedRoundTrips = new(StringComparer.Ordinal);
    private ImmutableDictionary<string, ProbeLocation> _agents = ImmutableDictionary<string, ProbeLocation>.Empty;
    private ILookup<string, PeerPingTracker> _assignedPings = Array.Empty<PeerPingTracker>().ToLookup(_ => "");

    /// <summary>Recomputes the ping assignments after the set of agents changes or a peer turns out to be unreachable.</summary>
    public void UpdateAssignments(IEnumerable<ProbeLocation> agents, ClockReading now)
    {
        foreach (var expiredKey in _pings.Where(p => now.MonotonicMs - p.Value.LastReportMonotonicMs > RetentionMs).Select(p => p.Key)
            .ToList())
        {
            _pings.Remove(expiredKey);
        }

        _agents = agents.ToImmutableDictionary(a => a.NodeId, StringComparer.Ordinal);
        var assignments = MeshPlanner.Create(
            _agents.Values, (from, to) => _pings.GetValueOrDefault((from.NodeId, to.NodeId)) is { IsUnreachable: true });
        _assignedPings = assignments
            .SelectMany(p => p.Value.Select(to => GetOrCreatePing(_agents[p.Key], to, now)))
            .ToLookup(p => p.From.NodeId, StringComparer.Ordinal);
    }

    public IEnumerable<CheckTask> GetTasks(string nodeId) => _assignedPings[nodeId].Select(p => p.Task);

    /// <summary>Records an agent's measurements. Returns true if the ping assignments must be recomputed.</summary>
    public bool RecordResults(CheckResults report, ClockReading now)
    {
        if (report.RoundTripUs > 0)
        {
            _seedRoundTrips.TryAdd(report.NodeId, new RoundTripStats());
            _seedRoundTrips[report.NodeId].Record(report.RoundTripUs, now.WallMs);
        }

        var hasUnreachablePeer = false;
        foreach (var result in report.Results)
        {
            if (PeerPingTracker.GetPeerId(result) is { } peer && _pings.GetValueOrDefault((report.NodeId, peer)) is { } ping
                && ping.Task.Revision == result.Revision)
            {
                ping.RecordResult(result, now);
                hasUnreachablePeer |= ping.IsUnreachable;
            }
        }

        return hasUnreachablePeer;
    }

    public void RemoveNode(string nodeId) => _seedRoundTrips.Remove(nodeId);

    /// <summary>
    /// Returns all agent pairs, ordered as follows: pairs that lost their connection, reachable pairs by descending latency, and pairs
    /// without data.
    /// </summary>
    public MeshFrame CreateFrame(ClockReading now)
    {
        var links = _agents.Values
            .Where(a => _seedRoundTrips.ContainsKey(a.NodeId))
            .Select(a => CreatePair(a.Name, seedName, _seedRoundTrips[a.NodeId], "", isSeed: true));
        var pings = _assignedPings.SelectMany(p => p)
            .Select(p => CreatePair(p.From.Name, p.To.Name, p.Latency, p.GetReason(now), isSeed: false));
        var pairs = links.Concat(pings)
            .OrderBy(p => p.RoundTripUs > 0 ? 1 : p.BeforeUs > 0 ? 0 : 2)
            .ThenByDescending(p => p.RoundTripUs)
            .ThenBy(p => p.From, StringComparer.Ordinal)
            .ThenBy(p => p.To, StringComparer.Ordinal);
        return new MeshFrame { TimeMs = now.WallMs, Pairs = { pairs } };
    }

    private static MeshPair CreatePair(string from, string to, RoundTripStats stats, string reason, bool isSeed) =>
        new()
        {
            From = from,
            To = to,
            RoundTripUs = stats.RoundTripUs,
            SinceMs = stats.LastChangedAtMs,
            BeforeUs = stats.PreviousRoundTripUs,
            Reason = reason,
            IsSeed = isSeed,
        };

    private PeerPingTracker GetOrCreatePing(ProbeLocation from, ProbeLocation to, ClockReading now)
    {
        _pings.TryAdd((from.NodeId, to.NodeId), new PeerPingTracker(now));
        var ping = _pings[(from.NodeId, to.NodeId)];
        ping.UpdateEndpoints(from, to);
        return ping;
    }
}
