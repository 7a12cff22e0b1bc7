using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Collects the number of links to seeds and the traffic on those links.</summary>
internal sealed class LinkCollector(ActorSystemRegistry actorSystems) : ICollector
{
    private LinkTraffic? _traffic;

    public string Name => "links";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        MetricDescriptor.Of("actor.remote.links", "{link}", MetricKind.Gauge, 0),
        MetricDescriptor.Of("actor.remote.frames", "{frame}", MetricKind.Counter, 0, ("direction", "receive")),
        MetricDescriptor.Of("actor.remote.frames", "{frame}", MetricKind.Counter, 0, ("direction", "transmit")),
        MetricDescriptor.Of("actor.remote.io", "By", MetricKind.Counter, 0, ("direction", "receive")),
        MetricDescriptor.Of("actor.remote.io", "By", MetricKind.Counter, 0, ("direction", "transmit")),
    ];

    // Keep the series while the actor system restarts, so that a restart does not create new schemas.
    public void Read(in CollectorTick tick) => _traffic = actorSystems.Current is { } system ? PeerLinkManager.Get(system).Traffic : null;

    public void Write(Span<long> values)
    {
        if (_traffic is not { } traffic)
        {
            values.Fill(MetricValue.Missing);
            return;
        }

        ReadOnlySpan<long> current = [traffic.Links, traffic.FramesIn, traffic.FramesOut, traffic.BytesIn, traffic.BytesOut];
        current.CopyTo(values);
    }
}
