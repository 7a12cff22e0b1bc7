using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Describes how far a seed is behind with its input. The default value means that it is keeping up.</summary>
/// <param name="DelayMs">How long input has recently had to wait, or 0 if the seed is keeping up.</param>
/// <param name="DelaysConnections">Whether a peer has recently been unable to connect in time.</param>
public readonly record struct SeedLoad(long DelayMs, bool DelaysConnections)
{
    public bool IsBehind => DelayMs > 0;
}

/// <summary>
/// Measures how far a seed is behind. Only the seed's own queues count, so a slow or idle peer cannot make it appear overloaded. This type
/// is thread-safe.
/// </summary>
public sealed class SeedBacklog
{
    /// <summary>The delay above which the seed is behind. It equals the threshold of the <c>seed-lag</c> rule.</summary>
    internal const long MaxDelayMs = 2_000;

    /// <summary>How long the seed must keep up to count as recovered. Shedding load makes the delay oscillate within this time.</summary>
    internal const long RecoveryMs = 15_000;

    /// <summary>How long a seed that is behind may be silent. With little CPU time, a garbage collection takes many seconds.</summary>
    internal const long MaxSilenceMs = 20_000;

    /// <summary>How long an agent waits for a response through a tunnel.</summary>
    internal const long PingTimeoutMs = 10_000;

    /// <summary>The number of thread pool work items that it takes to pass data from the socket of a tunnel to its link.</summary>
    private const int TunnelHops = 4;

    private readonly Lock _lock = new();
    private long _delayMs;
    private long _behindUntilMs = long.MinValue;
    private long _delaysConnectionsUntilMs = long.MinValue;
    private long _lastHeartbeatRoundMs = long.MaxValue;
    private long _missesPingsUntilMs = long.MinValue;
    private long? _probeStartMs;
    private long _lastProbeDurationMs;

    internal SeedBacklog(WorkQueue queue) => Queue = queue;

    public SeedLoad Load
    {
        get
        {
            CheckDelay();
            lock (_lock)
            {
                var nowMs = Queue.NowMs;
                return nowMs < _behindUntilMs ? new SeedLoad(_delayMs, nowMs < _delaysConnectionsUntilMs) : default;
            }
        }
    }

    /// <summary>Gets a value indicating whether the seed is behind but still completing work, as opposed to being blocked.</summary>
    public bool IsCatchingUp => Load.IsBehind && IsCompletingWork;

    /// <summary>Gets a value indicating whether the seed is behind and its input is waiting now, as opposed to recently.</summary>
    public bool HasBacklog => Queue.IsBusy && Load.IsBehind;

    /// <summary>Gets or sets the interval at which agents are told that the seed is behind.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets a value indicating whether the seed is behind, or has just begun to delay its input.</summary>
    internal bool IsBusy => Queue.IsBusy || Load.IsBehind;

    internal bool IsCompletingWork => Queue.SinceProgressMs < MaxDelayMs;

    /// <summary>Gets a value indicating whether heartbeats have recently been so late that agents may have closed their tunnels.</summary>
    internal bool MayHaveMissedPings
    {
        get
        {
            lock (_lock)
            {
                return Queue.NowMs < _missesPingsUntilMs || Queue.NowMs - _lastHeartbeatRoundMs > PingTimeoutMs;
            }
        }
    }

    internal WorkQueue Queue { get; }

    /// <summary>Returns how long after its last frame a peer is told that the seed is behind.</summary>
    internal double GetHeartbeatIntervalMs(PeerIdentity peer)
    {
        if (peer.Role == PeerRoles.Seed)
        {
            // The link between two seeds is never idle, so waiting for an idle period would never send the heartbeat.
            return 0;
        }

        var intervalMs = HeartbeatInterval.TotalMilliseconds;
        return peer.IsTunneled ? Math.Min(intervalMs, PingTimeoutMs / 2) : intervalMs;
    }

    /// <summary>Called whenever all heartbeats that were due have been sent.</summary>
    internal void RecordHeartbeatRound()
    {
        lock (_lock)
        {
            var nowMs = Queue.NowMs;
            if (nowMs - _lastHeartbeatRoundMs > PingTimeoutMs / 2)
            {
                _missesPingsUntilMs = nowMs + (2 * MaxSilenceMs);
            }

            _lastHeartbeatRoundMs = nowMs;
        }
    }

    /// <summary>Returns the current delay if it exceeds <see cref="MaxDelayMs"/>; otherwise, 0.</summary>
    internal long CheckDelay()
    {
        var delayMs = Queue.DelayMs;
        if (delayMs <= MaxDelayMs)
        {
            return 0;
        }

        RecordDelay(delayMs);
        return delayMs;
    }

    internal void RecordDelayedConnection(long delayMs)
    {
        RecordDelay(delayMs);
        lock (_lock)
        {
            _delaysConnectionsUntilMs = Queue.NowMs + RecoveryMs;
        }
    }

    /// <summary>Returns how long the data of a tunnel may have been waiting in the web server, and starts another measurement.</summary>
    internal long MeasureTunnelDelayMs()
    {
        lock (_lock)
        {
            if (_probeStartMs is { } startMs)
            {
                return Math.Max(_lastProbeDurationMs, Queue.NowMs - startMs);
            }

            _probeStartMs = Queue.NowMs;
            ThreadPool.UnsafeQueueUserWorkItem(ContinueProbe, TunnelHops, preferLocal: false);
            return _lastProbeDurationMs;
        }
    }

    private void ContinueProbe(int remainingHops)
    {
        if (remainingHops > 1)
        {
            ThreadPool.UnsafeQueueUserWorkItem(ContinueProbe, remainingHops - 1, preferLocal: false);
            return;
        }

        lock (_lock)
        {
            _lastProbeDurationMs = Queue.NowMs - _probeStartMs!.Value;
            _probeStartMs = null;
        }
    }

    private void RecordDelay(long delayMs)
    {
        lock (_lock)
        {
            _delayMs = delayMs;
            _behindUntilMs = Queue.NowMs + RecoveryMs;
        }
    }
}
