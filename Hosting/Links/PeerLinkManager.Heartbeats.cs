namespace ClusterMonitor.Hosting.Links;

// Heartbeats and liveness probes. They run on the timer thread, so busy actors do not delay them.
public sealed partial class PeerLinkManager
{
    /// <summary>
    /// The idle time after which a seed is probed. Replying to every agent each second would use about 10% of a seed's CPU time.
    /// </summary>
    private const long ProbeAfterIdleMs = 2_000;

    /// <summary>
    /// The extra delay before a heartbeat is sent. The next sample is often sent during this delay, which makes the heartbeat unnecessary.
    /// </summary>
    private static readonly TimeSpan HeartbeatSlack = TimeSpan.FromMilliseconds(20);

    /// <summary>Longer than the interval between the frames of an agent, so that a link without new data is really quiet.</summary>
    private static readonly TimeSpan BacklogCheckInterval = TimeSpan.FromSeconds(1);

    private ICancelable? _nextHeartbeat;

    /// <summary>Requests a heartbeat echo from a seed if nothing has been received recently.</summary>
    /// <returns>The time in milliseconds since the last frame was received, or null if there is no link to the seed.</returns>
    public long? ProbeIfIdle(Address seed)
    {
        var idleMs = GetIdleMs(seed);
        if (idleMs >= ProbeAfterIdleMs)
        {
            Find(seed)?.Heartbeat.RequestEcho();
        }

        return idleMs;
    }

    /// <summary>Returns a lower bound of the milliseconds for which a seed has left this host's data unread.</summary>
    public long GetReadDelayMs(Address seed) => Find(seed)?.Heartbeat.ReadDelayMs ?? 0;

    /// <summary>Returns whether another seed has reported that it is behind, which it repeats at every backlog check.</summary>
    public bool IsPeerBehind(Address seed) => Find(seed)?.Heartbeat.SincePeerBehindMs < 5 * BacklogCheckInterval.TotalMilliseconds;

    /// <summary>Returns whether a backlog at either end of a working link explains why the messages of a seed are late.</summary>
    public bool IsDelayedByBacklog(Address seed)
    {
        if (seed.HasLocalScope || LinkAddress.From(seed) == LocalAddress)
        {
            return Backlog.IsBusy;
        }

        return Find(seed) is { } link
            && (Backlog.IsBusy ? link.GetIdleMs() : link.Heartbeat.SincePeerBehindMs) < SeedBacklog.MaxSilenceMs;
    }

    /// <summary>Sends a heartbeat on each outbound link that has been idle for the heartbeat interval.</summary>
    private void SendHeartbeats()
    {
        var now = NowMs;
        var intervalMs = (long)Settings.HeartbeatInterval.TotalMilliseconds;
        var nextDueMs = intervalMs;
        foreach (var link in _links.Values.Where(l => l.IsOutbound))
        {
            link.CheckTunnel();

            // The timer can fire slightly early because of clock rounding.
            var dueMs = link.Heartbeat.LastSentMs + intervalMs - now;
            if (dueMs > 5)
            {
                nextDueMs = Math.Min(nextDueMs, dueMs);
            }
            else
            {
                link.Heartbeat.Send();
            }
        }

        ScheduleHeartbeats(TimeSpan.FromMilliseconds(nextDueMs));
    }

    private void ScheduleHeartbeats(TimeSpan delay)
    {
        lock (_lock)
        {
            _nextHeartbeat?.Cancel();
            if (!_closed)
            {
                _nextHeartbeat = _system.Scheduler.Advanced.ScheduleOnceCancelable(delay + HeartbeatSlack, SendHeartbeats);
            }
        }
    }

    private void ScheduleBacklogCheck() => _system.Scheduler.Advanced.ScheduleOnce(BacklogCheckInterval, CheckBacklog);

    /// <summary>Keeps the peers of a busy seed from giving up on their links. A seed whose threads are all blocked stays silent.</summary>
    private void CheckBacklog()
    {
        try
        {
            if (!Backlog.IsBusy)
            {
                Backlog.RecordHeartbeatRound();
                return;
            }

            var isCompletingWork = Backlog.IsCompletingWork;
            foreach (var (_, link) in _links)
            {
                link.CheckWaitingInput();
                if (isCompletingWork)
                {
                    SendBehindIfDue(link);
                }
            }

            if (isCompletingWork)
            {
                // The web server sends tunnel data from the thread pool, so the heartbeats count as sent only when the pool runs this item.
                ThreadPool.UnsafeQueueUserWorkItem(static backlog => backlog.RecordHeartbeatRound(), Backlog, preferLocal: false);
            }
        }
        finally
        {
            ScheduleBacklogCheck();
        }
    }

    private void SendBehindIfDue(Link link)
    {
        if (NowMs - link.Heartbeat.LastSentMs >= Backlog.GetHeartbeatIntervalMs(link.Peer))
        {
            link.Heartbeat.SendBehind();
        }
    }
}
