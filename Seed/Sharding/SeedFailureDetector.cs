using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Akka's failure detector for other seeds, which does not wait for the heartbeats of one whose port refuses connections. That may be a
/// firewall too, so the split brain resolver decides as usual. Akka makes one for each seed, by its name in the configuration.
/// </summary>
internal sealed class SeedFailureDetector(Config config, EventStream events) : PhiAccrualFailureDetector(config, events)
{
    /// <summary>Addresses that have refused since their last heartbeat. Akka gives a detector no other way to its actor system.</summary>
    private static readonly ConditionalWeakTable<EventStream, ConcurrentDictionary<string, bool>> s_refusing = [];

    private readonly ConcurrentDictionary<string, bool> _refusing = s_refusing.GetOrCreateValue(events);

    /// <inheritdoc/>
    public override bool IsAvailable => !_refusing.ContainsKey(Address) && base.IsAvailable;

    /// <summary>From now on the detectors of this system hear of refused connections.</summary>
    public static void Listen(ActorSystem system) =>
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener()), "refusals"), typeof(AssociationErrorEvent));

    /// <inheritdoc/>
    public override void HeartBeat()
    {
        _refusing.TryRemove(Address, out _);
        base.HeartBeat();
    }

    internal sealed class Listener : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is AssociationErrorEvent failed
                && failed.Cause.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
            {
                s_refusing.GetOrCreateValue(Context.System.EventStream)[failed.RemoteAddress.ToString()] = true;
            }
        }
    }
}
