using System.Runtime.CompilerServices;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The Akka.Cluster failure detector that a seed uses for agents. A member is unavailable while its link is closed or silent. Akka creates
/// one instance per member from the type name in the configuration.
/// </summary>
/// <remarks>
/// Akka's own infrequent heartbeats still apply. They detect a member that has stopped while the link at its address remains open.
/// They are ignored while the seed is behind, because the responses then wait in the sockets.
/// </remarks>
public sealed class LinkFailureDetector(Config config, EventStream eventStream) : PhiAccrualFailureDetector(config, eventStream)
{
    /// <summary>The time without a frame after which a link is silent. Frames arrive every 500 ms, and a 2 s pause is tolerated.</summary>
    public const long MaxIdleMs = 2_700;

    /// <summary>The table is keyed by event stream because that is a detector's only reference to its actor system.</summary>
    private static readonly ConditionalWeakTable<EventStream, PeerLinkManager> LinksBySystem = [];

    private readonly PeerLinkManager _links = LinksBySystem.GetValue(
        eventStream, _ => throw new InvalidOperationException("The actor system does not use the link transport."));

    /// <inheritdoc/>
    public override bool IsAvailable => _links.GetIdleMs(Member) is <= MaxIdleMs && (base.IsAvailable || _links.Backlog.Load.IsBehind);

    // Akka assigns the address after it has created the detector.
    private Address Member => field ??= Akka.Actor.Address.Parse(Address);

    /// <summary>Returns the links of an actor system, or null if it does not use the link transport.</summary>
    public static PeerLinkManager? FindLinks(EventStream system) => LinksBySystem.TryGetValue(system, out var links) ? links : null;

    internal static void Register(ActorSystem system, PeerLinkManager links) => LinksBySystem.AddOrUpdate(system.EventStream, links);
}
