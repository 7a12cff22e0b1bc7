using Akka.Remote;
using ClusterMonitor.Seed.Common;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>
/// Simulates the TCP connection between two seeds. Messages are delivered in order and are buffered during a partition. They are lost when
/// the connection closes, which happens after 7 s without traffic or when a process exits.
/// </summary>
internal sealed class PeerNetwork
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(2);

    /// <summary>The longest time until a connection attempt that started during a partition is repeated.</summary>
    private static readonly TimeSpan MaxDialDelay = TimeSpan.FromSeconds(5);

    private readonly SimulatedTime _time;
    private readonly Random _random;
    private readonly Queue<Action> _buffered = new();
    private (SeedSite Site, SimulatedProcess Process)[] _ends = [];
    private TimeSpan _lastTraffic;
    private TimeSpan _nextDial;

    public PeerNetwork(SimulatedTime time, Random random)
    {
        (_time, _random) = (time, random);
        time.Every(PollInterval, Poll);
    }

    /// <summary>Gets or sets the number of overlapping partitions.</summary>
    public int PartitionCount { get; set; }

    public bool IsConnected => _ends.Length > 0 && PartitionCount == 0;

    /// <summary>Returns the peer actor of <paramref name="target"/>, as the current process of <paramref name="source"/> sees it.</summary>
    public IActorRef CreateReference(SeedSite source, SeedSite target) => new PeerRef(this, source, target);

    private void Send(SeedSite source, SeedSite target, object message)
    {
        if (_ends.Length == 0 && _time.Elapsed >= _nextDial)
        {
            if (PartitionCount > 0 || !target.IsRunning)
            {
                _nextDial = _time.Elapsed + (MaxDialDelay * _random.NextDouble());
                return;
            }

            _ends = [(source, source.Fleet.Seed.Process), (target, target.Fleet.Seed.Process)];
            _lastTraffic = _time.Elapsed;
        }

        if (_ends.Length == 0 || _ends.Any(end => end.Process.IsDead))
        {
            return;
        }

        var (row, actor) = (DiskRow.Serialize(0, message), target.PeerActor);
        _buffered.Enqueue(() => actor.Tell(row.Deserialize(), CreateReference(target, source)));
        _time.After(Latency, Flush);
    }

    private void Flush()
    {
        while (PartitionCount == 0 && _buffered.TryDequeue(out var deliver))
        {
            deliver();
        }
    }

    private bool Poll()
    {
        if (_ends.Length == 0)
        {
            return true;
        }

        if (PartitionCount == 0 && !_ends.Any(end => end.Process.IsDead))
        {
            _lastTraffic = _time.Elapsed;
            Flush();
        }
        else if (PartitionCount == 0 || _time.Elapsed - _lastTraffic > IdleTimeout)
        {
            foreach (var (site, _) in _ends.Where(end => !end.Process.IsDead))
            {
                site.PeerActor.Tell(new DisassociatedEvent(site.Address, site.Peer.Address, inbound: false), ActorRefs.NoSender);
            }

            _ends = [];
            _buffered.Clear();
        }

        return true;
    }

    private sealed class PeerRef(PeerNetwork network, SeedSite source, SeedSite target) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(target.Address) / "user" / SeedPaths.Peers;

        public override IActorRefProvider Provider => throw new NotSupportedException("A peer belongs to no actor system.");

        protected override void TellInternal(object message, IActorRef sender) => network.Send(source, target, message);
    }
}
