namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Starts TLS handshakes one after another, and lets other work finish in between. Handshakes that share the CPU would all miss their
/// timeout. The newest peer goes first, because it has the most time left. This type is thread-safe.
/// </summary>
internal sealed class HandshakeQueue(SeedBacklog backlog)
{
    /// <summary>A peer gives up after 5 s, so a handshake that starts later would be wasted.</summary>
    internal const long MaxWaitMs = 3_500;

    private readonly LinkedList<(TaskCompletionSource<bool> Result, long QueuedMs)> _waiting = [];
    private bool _isRunning;

    /// <returns>True when the handshake may start, or false if the peer has waited too long.</returns>
    public Task<bool> WaitAsync()
    {
        RejectExpired();
        lock (_waiting)
        {
            if (_isRunning)
            {
                return _waiting.AddLast((new TaskCompletionSource<bool>(), backlog.Queue.NowMs)).Value.Result.Task;
            }

            _isRunning = true;
        }

        _ = RunAsync();
        return Task.FromResult(true);
    }

    /// <summary>Reports a handshake that either side gave up on. The seed is the likely cause only if it is already behind.</summary>
    public void OnInterrupted()
    {
        if (backlog.Load is { IsBehind: true } load)
        {
            backlog.RecordDelayedConnection(load.DelayMs);
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            // The thread pool first continues the handshakes that are in progress.
            await Task.Yield();
            if (backlog.Queue.IsBusy)
            {
                await backlog.Queue.EnqueueInput().Task.ConfigureAwait(false);
            }

            RejectExpired();
            TaskCompletionSource<bool> next;
            lock (_waiting)
            {
                if (_waiting.Last is not { } newest)
                {
                    _isRunning = false;
                    return;
                }

                next = newest.Value.Result;
                _waiting.RemoveLast();
            }

            // The expensive first step of the handshake runs within this call.
            next.SetResult(true);
        }
    }

    private void RejectExpired()
    {
        while (TakeExpired() is var (result, queuedMs))
        {
            backlog.RecordDelayedConnection(backlog.Queue.NowMs - queuedMs);
            result.SetResult(false);
        }
    }

    private (TaskCompletionSource<bool> Result, long QueuedMs)? TakeExpired()
    {
        lock (_waiting)
        {
            if (_waiting.First is not { } oldest || backlog.Queue.NowMs - oldest.Value.QueuedMs <= MaxWaitMs)
            {
                return null;
            }

            _waiting.RemoveFirst();
            return oldest.Value;
        }
    }
}
