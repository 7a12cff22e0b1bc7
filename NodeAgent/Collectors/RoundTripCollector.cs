using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Collects the round-trip time of the link to each seed.</summary>
internal sealed class RoundTripCollector(ActorSystemRegistry actorSystems) : ICollector
{
    // Links measure the round-trip time every 10 seconds.
    private const int ReadIntervalTicks = 5;

    private ImmutableSortedDictionary<string, long> _roundTripsBySeed = ImmutableSortedDictionary.Create<string, long>(
        StringComparer.Ordinal);

    public string Name => "round-trip";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    // Keep the series of an unavailable seed, so that a seed restart does not create new schemas.
    public void Read(in CollectorTick tick)
    {
        if (tick.Number % ReadIntervalTicks != 0)
        {
            return;
        }

        var current = _roundTripsBySeed.ToImmutableSortedDictionary(s => s.Key, _ => MetricValue.Missing, StringComparer.Ordinal)
            .SetItems(
                actorSystems.All.SelectMany(s => PeerLinkManager.Get(s).RoundTripTimes)
                    .Select(r => KeyValuePair.Create(r.Peer, r.Microseconds)));
        if (current.Count != _roundTripsBySeed.Count)
        {
            Descriptors =
                [.. current.Keys.Select(seed => MetricDescriptor.Of("actor.remote.round_trip", "s", MetricKind.Gauge, -6, ("seed", seed)))];
        }

        _roundTripsBySeed = current;
    }

    public void Write(Span<long> values)
    {
        var index = 0;
        foreach (var (_, microseconds) in _roundTripsBySeed)
        {
            values[index++] = microseconds;
        }
    }
}
