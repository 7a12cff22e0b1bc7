using Akka.Dispatch.SysMsg;

namespace ClusterMonitor.Simulation.World;

/// <summary>One end of a link, which is a process or an actor system with its own address.</summary>
internal interface ILinkEndpoint
{
    string Host { get; }

    Address Address { get; }

    SimulatedProcess Process { get; }

    void OnLinkStateChanged(Link link, bool isOpen, string reason);
}

/// <summary>
/// Simulates the TCP connection between an agent's actor system and a seed process. The agent connects on demand. Messages are delivered in
/// order and are buffered during a partition, and both sides close the link after 7 s without traffic. Most in-flight messages are lost
/// when the link closes, but some arrive late or twice, after messages from the next connection.
/// </summary>
internal sealed class Link
{
    public const string GoodbyeReason = "peer shut down";
    public const string RestartReason = "peer is restarting";

    /// <summary>Matches TCP_USER_TIMEOUT on production links.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A watched actor is considered terminated after its process has been unreachable for this long.</summary>
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(12);

    private readonly Fleet _fleet;
    private readonly Direction _upstream;
    private readonly Direction _downstream;
    private readonly HashSet<(IActorRef Watcher, SimulatedRemoteActorRef Watched)> _watched = [];
    private int _connectionId;

    public Link(Fleet fleet, ILinkEndpoint agent, ILinkEndpoint seed)
    {
        (_fleet, Agent, Seed) = (fleet, agent, seed);
        (_upstream, _downstream) = (new Direction(agent, seed), new Direction(seed, agent));
    }

    public ILinkEndpoint Agent { get; }
    public ILinkEndpoint Seed { get; }
    public bool IsOpen { get; private set; }

    /// <summary>The time since the seed last received traffic from the agent.</summary>
    public TimeSpan IdleTime => _fleet.Time.Elapsed - _upstream.LastReceived;

    /// <summary>Whether both processes are running and the network is open in both directions.</summary>
    public bool IsReachable =>
        Agent.Process.IsRunning && Seed.Process.IsRunning && _fleet.Network.IsOpen(Agent.Host, Seed.Host)
            && _fleet.Network.IsOpen(Seed.Host, Agent.Host);

    /// <summary>Sends a message, serializing and deserializing it as the real transport does.</summary>
    public void Send(ILinkEndpoint from, IActorRef to, object message, IActorRef sender)
    {
        if (from == Agent && !IsOpen)
        {
            Connect();
        }

        if (!IsOpen)
        {
            return;
        }

        var direction = from == Agent ? _upstream : _downstream;
        var row = DiskRow.Serialize(0, message);
        Transmit(direction, _connectionId, () =>
        {
            if (_fleet.ShouldDeliver(message))
            {
                _fleet.MessageObserver?.Invoke(
                    Agent.Host,
                    $"{_fleet.Time.Elapsed.TotalSeconds,9:0.000} {direction.From.Host} -> {direction.To.Host} {message.GetType().Name} "
                        + $"{message}");
                to.Tell(row.Deserialize(), new SimulatedRemoteActorRef(this, direction.To, from, sender));
            }
        });
    }

    /// <summary>Notifies the watcher when the remote actor has stopped, or has been unreachable for the watch timeout.</summary>
    public void Watch(IActorRef watcher, SimulatedRemoteActorRef watched)
    {
        if (!_watched.Add((watcher, watched)))
        {
            return;
        }

        var lastReachable = _fleet.Time.Elapsed;
        _fleet.Time.Every(TimeSpan.FromSeconds(1), () =>
        {
            if (IsReachable)
            {
                lastReachable = _fleet.Time.Elapsed;
            }

            var isGone = (IsReachable && watched.HasStopped) || _fleet.Time.Elapsed - lastReachable > WatchTimeout;
            if (isGone && _watched.Remove((watcher, watched)))
            {
                ((IInternalActorRef)watcher).SendSystemMessage(new DeathWatchNotification(watched, false, true));
            }

            return _watched.Contains((watcher, watched));
        });
    }

    public void Unwatch(IActorRef watcher, SimulatedRemoteActorRef watched) => _watched.Remove((watcher, watched));

    /// <summary>Closes the link and notifies both endpoints. A paused process is notified when it resumes.</summary>
    public void Close(string reason)
    {
        if (!IsOpen)
        {
            return;
        }

        IsOpen = false;
        _connectionId++;
        _upstream.Pending.Clear();
        _downstream.Pending.Clear();
        Seed.Process.Run(() => Seed.OnLinkStateChanged(this, isOpen: false, reason));
        Agent.Process.Run(() => Agent.OnLinkStateChanged(this, isOpen: false, reason));
    }

    private void Connect()
    {
        if (!IsReachable || _fleet.SeedLoad.DelaysConnections)
        {
            return;
        }

        IsOpen = true;
        _upstream.LastReceived = _downstream.LastReceived = _fleet.Time.Elapsed;
        Seed.Process.Run(() => Seed.OnLinkStateChanged(this, isOpen: true, ""));
        var connectionId = _connectionId;
        _fleet.Time.Every(HeartbeatInterval, () =>
        {
            if (connectionId == _connectionId)
            {
                Poll();
            }

            return connectionId == _connectionId;
        });
    }

    /// <summary>
    /// Closes the link if a process has exited or the idle timeout has elapsed, and delivers buffered messages once a partition has healed.
    /// </summary>
    public void Poll()
    {
        foreach (var direction in new[] { _upstream, _downstream }.Where(_ => IsOpen))
        {
            var isPathOpen = _fleet.Network.IsOpen(direction.From.Host, direction.To.Host);
            if (isPathOpen && direction.From.Process.IsDead)
            {
                Close("connection closed by peer");
            }
            else if (isPathOpen && direction.From.Process.IsRunning)
            {
                direction.LastReceived = _fleet.Time.Elapsed;
                while (direction.Pending.TryDequeue(out var deliver))
                {
                    direction.To.Process.Run(deliver);
                }
            }
            else if (_fleet.Time.Elapsed - direction.LastReceived > IdleTimeout)
            {
                Close($"no frame for {IdleTimeout.TotalSeconds:0} s");
            }
        }
    }

    private void Transmit(Direction direction, int connectionId, Action deliver)
    {
        var random = _fleet.Network.GetRandom(direction.From.Host, direction.To.Host);
        var arrivalTime = _fleet.Time.Elapsed + _fleet.Network.NextLatency(direction.From.Host, direction.To.Host);
        if (arrivalTime > direction.LastArrival)
        {
            direction.LastArrival = arrivalTime;
        }

        _fleet.Time.After(direction.LastArrival - _fleet.Time.Elapsed, () =>
        {
            if (connectionId != _connectionId)
            {
                // One in four messages from a closed connection arrives late, and half of those arrive twice.
                for (var deliveries = random.Next(8) switch { 0 => 2, 1 => 1, _ => 0 }; deliveries > 0; deliveries--)
                {
                    direction.To.Process.After(TimeSpan.FromMilliseconds(random.Next(1000)), deliver);
                }
            }
            else if (direction.Pending.Count > 0 || !_fleet.Network.IsOpen(direction.From.Host, direction.To.Host))
            {
                direction.Pending.Enqueue(deliver);
            }
            else
            {
                direction.To.Process.Run(deliver);
            }
        });
    }

    private sealed class Direction(ILinkEndpoint from, ILinkEndpoint to)
    {
        public ILinkEndpoint From => from;

        public ILinkEndpoint To => to;

        /// <summary>The time at which the receiver last received traffic.</summary>
        public TimeSpan LastReceived { get; set; }

        /// <summary>The arrival time of the most recently sent message, used to preserve ordering.</summary>
        public TimeSpan LastArrival { get; set; }

        public Queue<Action> Pending { get; } = new();
    }
}

/// <summary>A reference to an actor at the other end of a link. Its path uses the remote endpoint's address.</summary>
/// <param name="localEndpoint">The endpoint that holds the reference.</param>
/// <param name="remoteEndpoint">The endpoint that hosts the actor.</param>
internal sealed class SimulatedRemoteActorRef(Link link, ILinkEndpoint localEndpoint, ILinkEndpoint remoteEndpoint, IActorRef actor)
    : MinimalActorRef
{
    public override ActorPath Path { get; } = (new RootActorPath(remoteEndpoint.Address) / actor.Path.Elements).WithUid(actor.Path.Uid);

    public bool HasStopped => actor is ActorRefWithCell { Underlying.IsTerminated: true };

    public override IActorRefProvider Provider =>
        throw new NotSupportedException("This actor reference does not belong to an actor system.");

    public override void SendSystemMessage(ISystemMessage message)
    {
        if (message is Watch watch)
        {
            link.Watch(watch.Watcher, this);
        }
        else if (message is Unwatch unwatch)
        {
            link.Unwatch(unwatch.Watcher, this);
        }
    }

    protected override void TellInternal(object message, IActorRef sender) => link.Send(localEndpoint, actor, message, sender);
}
