namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>A running metric script or check command. Disposing this instance kills the process if it has not exited.</summary>
/// <param name="exited">A task that completes with the exit code.</param>
/// <param name="kill">Kills the process and its descendants.</param>
/// <param name="process">The underlying process, which this instance disposes.</param>
internal sealed class RunningProgram(
    ProgramOutput standardOutput, ProgramOutput standardError, Task<int> exited, Action kill, IDisposable process)
    : IDisposable
{
    private CancellationToken _cancellationToken;
    private CancellationTokenRegistration _registration;
    private int _killed;

    public ProgramOutput StandardOutput => standardOutput;

    public ProgramOutput StandardError => standardError;

    public Task<int> Exited => exited;

    /// <summary>Kills the process synchronously on cancellation, because a stopping agent may exit before any continuation runs.</summary>
    public void KillOnCancellation(CancellationToken cancellationToken)
    {
        _cancellationToken = cancellationToken;
        _registration = cancellationToken.Register(Kill);
    }

    public void Dispose()
    {
        _registration.Dispose();
        if (!exited.IsCompleted || _cancellationToken.IsCancellationRequested)
        {
            Kill();
        }

        StandardOutput.Dispose();
        StandardError.Dispose();
        process.Dispose();
    }

    /// <summary>Kills the process and any background processes that it started.</summary>
    public void Kill()
    {
        if (Interlocked.Exchange(ref _killed, 1) == 0)
        {
            kill();
        }
    }
}

/// <summary>
/// Reads an output pipe of a process. The stream ends shortly after the process exits, even if a background process keeps the pipe open.
/// </summary>
/// <param name="isReadable">Returns whether the pipe has data or is closed. Null if the platform does not support this check.</param>
internal sealed class ProgramOutput(Stream pipe, Task exited, Func<bool>? isReadable = null) : IDisposable
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _gracePeriodSource = new();
    private bool _isGracePeriodStarted;
    private bool _isDrained;

    /// <summary>
    /// Reads from the pipe and returns 0 at the end of the output. Buffered data is returned even after the grace period.
    /// </summary>
    public async Task<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // If the process exited before the read started, a short read means that all of its output has been consumed.
        var hadExited = exited.IsCompleted;
        var count = await ReadOnceAsync(buffer, cancellationToken).ConfigureAwait(false);
        _isDrained |= hadExited && count < buffer.Length;
        return count;
    }

    /// <summary>Returns the start of the output. The rest is read and discarded, because a full pipe would block the process.</summary>
    public async Task<string> ReadPrefixAsync(int maxBytes, CancellationToken cancellationToken)
    {
        var buffer = new byte[maxBytes + 4096];
        var length = 0;
        while (await ReadAsync(buffer.AsMemory(length), cancellationToken).ConfigureAwait(false) is > 0 and var bytesRead)
        {
            length = Math.Min(length + bytesRead, maxBytes);
        }

        return Encoding.UTF8.GetString(buffer, 0, length);
    }

    public void Dispose()
    {
        _gracePeriodSource.Cancel();
        _gracePeriodSource.Dispose();
        pipe.Dispose();
    }

    /// <summary>
    /// Waits briefly for a read that may still be queued, because Windows reads anonymous pipes on the thread pool. PeekNamedPipe cannot be
    /// used because it blocks while a synchronous read is pending.
    /// </summary>
    private static async Task<bool> WaitForPendingReadAsync(Task readTask, CancellationToken cancellationToken)
    {
        do
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(GracePeriod);
            await readTask.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
        while (!readTask.IsCompleted && ThreadPool.PendingWorkItemCount > 0);
        return readTask.IsCompleted;
    }

    private async Task<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var gracePeriodToken = _gracePeriodSource.Token;
        var readTask = pipe.ReadAsync(buffer, cancellationToken).AsTask();
        if (!_isGracePeriodStarted && await Task.WhenAny(readTask, exited).WaitAsync(cancellationToken).ConfigureAwait(false) != readTask)
        {
            _isGracePeriodStarted = true;
            _gracePeriodSource.CancelAfter(GracePeriod);
        }

        try
        {
            return await readTask.WaitAsync(gracePeriodToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // On a busy thread pool, the timer can fire before the read completes, even if data is available.
            var hasData = isReadable?.Invoke()
                ?? (!_isDrained && await WaitForPendingReadAsync(readTask, cancellationToken).ConfigureAwait(false));
            return hasData || readTask.IsCompleted ? await readTask.ConfigureAwait(false) : 0;
        }
    }
}
