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

    /// <summary>Slightly less than the 7 s after which an agent closes a link whose window is full.</summary>
    internal const long MaxFullWindowMs = 6_000;

    private volatile TaskCompletionSource? _turn;
    private long _lastCheckMs;
    private int _lastUnreadBytes;

    /// <summary>The latest time at which the window was certainly open.</summary>
    private long _windowOpenMs = backlog.Queue.NowMs;
    private long _excusedUntilMs = long.MinValue;
    private long _exemptUntilMs = backlog.Queue.NowMs + ExemptionMs;

    public SeedBacklog Backlog => backlog;

    public bool IsWaiting => _turn is { Task.IsCompleted: false };

    public Task WaitForTurnAsync()
    {
        var nowMs = backlog.Queue.NowMs;
        Volatile.Write(ref _windowOpenMs, nowMs);
        if (!backlog.Queue.IsBusy || nowMs < Volatile.Read(ref _exemptUntilMs))
        {
            return Task.CompletedTask;
        }

        _lastCheckMs = nowMs;
        _lastUnreadBytes = -1;
        return (_turn = backlog.Queue.EnqueueInput()).Task;
    }

    /// <summary>
    /// Called when the link has read all available data. If the agent closed the link because its window was full, the error surfaces only
    /// after this call, so the full window is remembered for a while.
    /// </summary>
    public void EndTurn(long bytesRead)
    {
        if (WasWindowLeftFull(bytesRead))
        {
            Volatile.Write(ref _excusedUntilMs, backlog.Queue.NowMs + SeedBacklog.MaxSilenceMs);
        }
    }

    /// <summary>Lets the link skip the queue for a while.</summary>
    public void Exempt()
    {
        Volatile.Write(ref _exemptUntilMs, backlog.Queue.NowMs + ExemptionMs);
        Release();
    }

    /// <summary>
    /// Ends the wait if nothing has arrived since the previous call. Either the agent has stopped, which the seed can detect only after
    /// reading the remaining data, or the receive window is full, which would make the agent close the link.
    /// </summary>
    public void ReleaseIfQuiet(int unreadBytes)
    {
        if (unreadBytes == _lastUnreadBytes)
        {
            Release();
        }
        else
        {
            Volatile.Write(ref _windowOpenMs, _lastCheckMs);
        }

        _lastCheckMs = backlog.Queue.NowMs;
        _lastUnreadBytes = unreadBytes;
    }

    /// <summary>Returns whether the seed's own delay may have ended the link, in which case that is no evidence of an outage.</summary>
    /// <param name="backlogBytes">The amount of data that has built up since the last turn ended.</param>
    public bool MayHaveBlockedPeer(long backlogBytes) =>
        WasWindowLeftFull(backlogBytes) || backlog.Queue.NowMs < Volatile.Read(ref _excusedUntilMs);

    private bool WasWindowLeftFull(long backlogBytes) =>
        backlogBytes >= FullWindowBytes && backlog.Queue.NowMs - Volatile.Read(ref _windowOpenMs) > MaxFullWindowMs && backlog.IsBusy;

    /// <summary>Ends the current wait.</summary>
    private void Release()
    {
        if (_turn is { Task.IsCompleted: false } turn)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static waiting => waiting.TrySetResult(), turn, preferLocal: false);
        }
    }
}
