namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Applies backpressure to the link of one agent while the seed is busy. The link waits for its turn, and then reads everything that has
/// arrived in the meantime, which costs much less than reading each frame. This type is thread-safe.
/// </summary>
internal sealed class LinkThrottle(SeedBacklog backlog)
{
    /// <summary>Covers the round trips of an Akka association and of the agent's handshake, which have short timeouts.</summary>
    internal const long ExemptionMs = 10_000;

    /// <summary>Half of the default receive window on Linux.</summary>
    internal const int FullWindowBytes = 32 << 10;

    /// <summary>An agent closes a link whose window has been full for 7 s, and it takes two checks to notice a full window.</summary>
    internal const long MaxCheckIntervalMs = 3_000;

    private volatile TaskCompletionSource? _turn;
    private long _lastCheckMs = backlog.Queue.NowMs;
    private volatile bool _wasCheckLate;
    private volatile int _lastUnreadBytes;
    private long _exemptUntilMs = backlog.Queue.NowMs + ExemptionMs;

    public SeedBacklog Backlog => backlog;

    public bool IsWaiting => _turn is { Task.IsCompleted: false };

    public Task WaitForTurnAsync()
    {
        Volatile.Write(ref _lastCheckMs, backlog.Queue.NowMs);
        _wasCheckLate = false;
        if (!backlog.Queue.IsBusy || backlog.Queue.NowMs < Volatile.Read(ref _exemptUntilMs))
        {
            return Task.CompletedTask;
        }

        _lastUnreadBytes = -1;
        return (_turn = backlog.Queue.EnqueueInput()).Task;
    }

    /// <summary>Lets the link skip the queue for a while.</summary>
    public void Exempt()
    {
        Volatile.Write(ref _exemptUntilMs, backlog.Queue.NowMs + ExemptionMs);
        Release();
    }

    /// <summary>
    /// Ends the wait if nothing has arrived since the previous call. The agent may have stopped, which the seed can only tell after it has
    /// read the remaining data. The receive window may also be full, which would make the agent close the link.
    /// </summary>
    public void ReleaseIfQuiet(int unreadBytes)
    {
        var nowMs = backlog.Queue.NowMs;
        _wasCheckLate |= nowMs - Interlocked.Exchange(ref _lastCheckMs, nowMs) > MaxCheckIntervalMs;
        if (unreadBytes == _lastUnreadBytes)
        {
            Release();
        }

        _lastUnreadBytes = unreadBytes;
    }

    /// <summary>Returns whether the seed's own delay may have ended the link, in which case that is no evidence of an outage.</summary>
    /// <param name="backlogBytes">The amount of data that had built up during the last wait.</param>
    public bool MayHaveBlockedPeer(long backlogBytes) => backlogBytes >= FullWindowBytes && backlog.Load.IsBehind
        && (_wasCheckLate || backlog.Queue.NowMs - Volatile.Read(ref _lastCheckMs) > MaxCheckIntervalMs);

    private void Release()
    {
        if (_turn is { Task.IsCompleted: false } turn)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static waiting => waiting.TrySetResult(), turn, preferLocal: false);
        }
    }
}
