using ClusterMonitor.Seed.Checks.Places;

namespace ClusterMonitor.Seed.Checks.Mesh;

/// <summary>
/// Decides which agents ping each other. They form a ring, in the order of a hash of their ids, and each pings the next ones: so however
/// many there are, each pings a few and is pinged by a few, and a newcomer changes something for its neighbours only. Pure.
/// </summary>
internal static class MeshPlan
{
    /// <summary>So many others each agent pings.</summary>
    public const int Peers = 3;

    /// <summary>So many are tried to find them: others may be behind a firewall, or in a network of their own.</summary>
    public const int MostTried = 8;

    /// <param name="agents">Those that can look now.</param>
    /// <param name="isDeaf">Whether the second one never answered the first.</param>
    /// <returns>Whom each agent pings, by the id of its node.</returns>
    public static Dictionary<string, ImmutableArray<ProbeLocation>> Make(IEnumerable<ProbeLocation> agents, Func<ProbeLocation, ProbeLocation, bool> isDeaf)
    {
        ProbeLocation[] ring = [.. agents.OrderBy(p => StableHash.Of(p.NodeId)).ThenBy(p => p.NodeId, StringComparer.Ordinal)];
        return ring.Index().ToDictionary(
            at => at.Item.NodeId,
            at => ring.Skip(at.Index + 1).Concat(ring.Take(at.Index))
                .Where(to => CanReach(at.Item, to))
                .Take(MostTried)
                .Where(to => !isDeaf(at.Item, to))
                .Take(Peers)
                .ToImmutableArray(),
            StringComparer.Ordinal);
    }

    /// <summary>An agent on its seed's machine has a loopback address, which on any other machine is that machine itself.</summary>
    private static bool CanReach(ProbeLocation from, ProbeLocation to) => to.Host.Length > 0 && (IsLoopback(from) || !IsLoopback(to));

    private static bool IsLoopback(ProbeLocation place) =>
        place.Host == "localhost" || (IPAddress.TryParse(place.Host, out var address) && IPAddress.IsLoopback(address));
}
