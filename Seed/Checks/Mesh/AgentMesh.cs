using ClusterMonitor.Seed.Checks.Places;

namespace ClusterMonitor.Seed.Checks.Mesh;

/// <summary>How far agents are from each other and from the seed: who is to ping whom, and what came of it. Pure.</summary>
internal sealed class AgentMesh(string seedName)
{
    /// <summary>A pair that is no longer measured is remembered for this long; a place that never answered is then tried again.</summary>
    private const long KeptMs = 3_600_000;

    private readonly Dictionary<(string From, string To), Ping> _pings = [];
    private readonly Dictionary<string, RoundTripStats> _links = new(StringComparer.Ordinal);
    private ImmutableDictionary<string, ProbeLocation> _agents = ImmutableDictionary<string, ProbeLocation>.Empty;
    private ILookup<string, Ping> _asked = Array.Empty<Ping>().ToLookup(_ => "");

    /// <summary>Other agents can look than before, or one of them is to ping others.</summary>
    public void Plan(IEnumerable<ProbeLocation> agents, ClockReading now)
    {
        foreach (var old in _pings.Where(p => now.MonoMs - p.Value.HeardMonoMs > KeptMs).Select(p => p.Key).ToList())
        {
            _pings.Remove(old);
        }

        _agents = agents.ToImmutableDictionary(a => a.NodeId, StringComparer.Ordinal);
        var plan = MeshPlan.Make(_agents.Values, (from, to) => _pings.GetValueOrDefault((from.NodeId, to.NodeId)) is { IsDeaf: true });
        _asked = plan
            .SelectMany(p => p.Value.Select(to => PingOf(_agents[p.Key], to, now)))
            .ToLookup(p => p.From.NodeId, StringComparer.Ordinal);
    }

    public IEnumerable<CheckTask> TasksOf(string nodeId) => _asked[nodeId].Select(p => p.Task);

    /// <summary>Takes an agent's measurements. True when its list of places to ping has changed.</summary>
    public bool Take(ChecksSeen seen, ClockReading now)
    {
        if (seen.RoundTripUs > 0)
        {
            _links.TryAdd(seen.NodeId, new RoundTripStats());
            _links[seen.NodeId].Take(seen.RoundTripUs, now.WallMs);
        }

        var isDeaf = false;
        foreach (var result in seen.Results)
        {
            if (Ping.PeerOf(result) is { } peer && _pings.GetValueOrDefault((seen.NodeId, peer)) is { } ping
                && ping.Task.Revision == result.Revision)
            {
                ping.Take(result, now);
                isDeaf |= ping.IsDeaf;
            }
        }

        return isDeaf;
    }

    public void Forget(string nodeId) => _links.Remove(nodeId);

    /// <summary>All pairs, worst first: without an answer, then by distance, then unknown ones.</summary>
    public MeshFrame Show(ClockReading now)
    {
        var links = _agents.Values
            .Where(a => _links.ContainsKey(a.NodeId))
            .Select(a => PairOf(a.Name, seedName, _links[a.NodeId], "", isSeed: true));
        var pings = _asked.SelectMany(p => p).Select(p => PairOf(p.From.Name, p.To.Name, p.Distance, p.Reason(now), isSeed: false));
        var pairs = links.Concat(pings)
            .OrderBy(p => p.RoundTripUs > 0 ? 1 : p.BeforeUs > 0 ? 0 : 2)
            .ThenByDescending(p => p.RoundTripUs)
            .ThenBy(p => p.From, StringComparer.Ordinal)
            .ThenBy(p => p.To, StringComparer.Ordinal);
        return new MeshFrame { TimeMs = now.WallMs, Pairs = { pairs } };
    }

    private static MeshPair PairOf(string from, string to, RoundTripStats distance, string reason, bool isSeed) =>
        new()
        {
            From = from,
            To = to,
            RoundTripUs = distance.RoundTripUs,
            SinceMs = distance.SinceMs,
            BeforeUs = distance.BeforeUs,
            Reason = reason,
            IsSeed = isSeed,
        };

    private Ping PingOf(ProbeLocation from, ProbeLocation to, ClockReading now)
    {
        _pings.TryAdd((from.NodeId, to.NodeId), new Ping(now));
        var ping = _pings[(from.NodeId, to.NodeId)];
        ping.Between(from, to);
        return ping;
    }
}
