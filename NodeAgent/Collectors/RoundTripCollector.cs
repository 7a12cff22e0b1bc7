using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Collects the round-trip time of the link to each seed.</summary>
internal sealed class RoundTripCollector(ActorSystemRegistry actorSystems) : ICollector
{
    // Links measure the round-trip time every 10 seconds.
    private const int ReadIntervalTicks = 5;

    private readonly SortedList<string, long> _roundTripsBySeed = new(StringComparer.Ordinal);

    public string Name => "round-trip";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    // Keep the series of an unavailable seed, so that a seed restart does not create new schemas.
    public void Read(in CollectorTick tick)
    {
        if (tick.Number % ReadIntervalTicks != 0)
        {
            return;
        }

        for (var i = 0; i < _roundTripsBySeed.Count; i++)
        {
            _roundTripsBySeed.SetValueAtIndex(i, MetricValue.Missing);
        }

        foreach (var roundTrip in actorSystems.All.SelectMany(system => PeerLinkManager.Get(system).RoundTripTimes))
        {
            _roundTripsBySeed[roundTrip.Peer] = roundTrip.Microseconds;
        }

        if (Descriptors.Length != _roundTripsBySeed.Count)
        {
            Descriptors = [.. _roundTripsBySeed.Keys.Select(Describe)];
        }
    }

    public void Write(Span<long> values)
    {
        for (var i = 0; i < _roundTripsBySeed.Count; i++)
        {
            values[i] = _roundTripsBySeed.GetValueAtIndex(i);
        }
    }

    private static MetricDescriptor Describe(string seed) =>
        MetricDescriptor.Of("actor.remote.round_trip", "s", MetricKind.Gauge, -6, ("seed", seed));
}
