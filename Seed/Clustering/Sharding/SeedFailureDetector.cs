using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// A failure detector that marks a seed as unavailable as soon as its port refuses a connection. A firewall can also cause a refusal, so
/// the split brain resolver still makes the final decision. Akka creates one instance per seed from the type name in the configuration.
/// </summary>
/// <remarks>Late heartbeats are ignored while either seed is behind. Removing a seed would only add to the load of the others.</remarks>
internal sealed class SeedFailureDetector(Config config, EventStream eventStream) : PhiAccrualFailureDetector(config, eventStream)
{
    /// <summary>
    /// The addresses that have refused a connection since their last heartbeat. The table is keyed by event stream because that is a
    /// detector's only reference to its actor system.
    /// </summary>
    private static readonly ConditionalWeakTable<EventStream, ConcurrentDictionary<string, bool>> RefusedAddresses = [];

    private readonly ConcurrentDictionary<string, bool> _refusedAddresses = RefusedAddresses.GetOrCreateValue(eventStream);
    private readonly PeerLinkManager? _links = LinkFailureDetector.FindLinks(eventStream);

    /// <inheritdoc/>
    public override bool IsAvailable => !_refusedAddresses.ContainsKey(Address)
        && (base.IsAvailable || _links?.IsDelayedByBacklog(Akka.Actor.Address.Parse(Address)) == true);

    /// <summary>Starts reporting refused connections to the failure detectors of the actor system.</summary>
    public static void SubscribeToConnectionErrors(ActorSystem system) =>
        system.EventStream.Subscribe(
            system.ActorOf(Props.Create(() => new ConnectionErrorListener()), "refusals"), typeof(AssociationErrorEvent));

    /// <inheritdoc/>
    public override void HeartBeat()
    {
        _refusedAddresses.TryRemove(Address, out _);
        base.HeartBeat();
    }

    internal sealed class ConnectionErrorListener : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is AssociationErrorEvent errorEvent
                && errorEvent.Cause.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
            {
                RefusedAddresses.GetOrCreateValue(Context.System.EventStream)[errorEvent.RemoteAddress.ToString()] = true;
            }
        }
    }
}
