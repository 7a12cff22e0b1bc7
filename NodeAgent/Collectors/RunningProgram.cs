namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>A started metrics program or check command. Disposing it kills the program if it is still running.</summary>
/// <param name="exited">The exit code.</param>
/// <param name="kill">Kills the program and its descendants.</param>
/// <param name="process">Owned from now on.</param>
internal sealed class RunningProgram(ProgramOutput output, ProgramOutput errors, Task<int> exited, Action kill, IDisposable process)
    : IDisposable
{
    private CancellationToken _stop;
    private CancellationTokenRegistration _registration;
    private int _killed;

    public ProgramOutput Output => output;

    public ProgramOutput Errors => errors;

    public Task<int> Exited => exited;

    /// <summary>Kills the program during the cancellation itself, because a stopping agent may exit before any continuation runs.</summary>
    public void KillOn(CancellationToken stop)
    {
        _stop = stop;
        _registration = stop.Register(Kill);
    }

    public void Dispose()
    {
        _registration.Dispose();
        if (!exited.IsCompleted || _stop.IsCancellationRequested)
        {
            Kill();
        }

        Output.Dispose();
        Errors.Dispose();
        process.Dispose();
    }

    /// <summary>Kills the program, and the background processes that it has left behind.</summary>
    public void Kill()
    {
        if (Interlocked.Exchange(ref _killed, 1) == 0)
        {
            kill();
        }
    }
}

/// <summary>A pipe from a program. It ends shortly after the program exits, even if a background process keeps it open.</summary>
/// <param name="isReadable">Whether the pipe holds data or is closed; null if the system can't tell.</param>
internal sealed class ProgramOutput(Stream pipe, Task exited, Func<bool>? isReadable = null) : IDisposable
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _ended = new();
    private bool _isEnding;
    private bool _isDrained;

    /// <summary>Returns 0 at the end. Data that is already in the pipe is returned even after the grace period.</summary>
    public async Task<int> ReadAsync(Memory<byte> buffer, CancellationToken stop)
    {
        // A short read that starts after the exit gets the last of what the program itself wrote.
        var hadExited = exited.IsCompleted;
        var count = await ReadOnceAsync(buffer, stop).ConfigureAwait(false);
        _isDrained |= hadExited && count < buffer.Length;
        return count;
    }

    /// <summary>Returns the start of the output. The rest is read and discarded, because a full pipe would block the program.</summary>
    public async Task<string> ReadStartAsync(int maxBytes, CancellationToken stop)
    {
        var buffer = new byte[maxBytes + 4096];
        var length = 0;
        while (await ReadAsync(buffer.AsMemory(length), stop).ConfigureAwait(false) is > 0 and var read)
        {
            length = Math.Min(length + read, maxBytes);
        }

        return Encoding.UTF8.GetString(buffer, 0, length);
    }

    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
        pipe.Dispose();
    }

    /// <summary>
    /// Windows reads anonymous pipes on the thread pool, so the read may still be queued. PeekNamedPipe can't tell, because it blocks
    /// while a synchronous read is pending.
    /// </summary>
    private static async Task<bool> CompletesSoonAsync(Task read, CancellationToken stop)
    {
        do
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(GracePeriod);
            await read.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }
        while (!read.IsCompleted && ThreadPool.PendingWorkItemCount > 0);
        return read.IsCompleted;
    }

    private async Task<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken stop)
    {
        var ended = _ended.Token;
        var read = pipe.ReadAsync(buffer, stop).AsTask();
        if (!_isEnding && await Task.WhenAny(read, exited).WaitAsync(stop).ConfigureAwait(false) != read)
        {
            _isEnding = true;
            _ended.CancelAfter(GracePeriod);
        }

        try
        {
            return await read.WaitAsync(ended).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // On a busy thread pool, the timer can fire before a read that has data completes.
            var hasData = isReadable?.Invoke() ?? (!_isDrained && await CompletesSoonAsync(read, stop).ConfigureAwait(false));
            return hasData || read.IsCompleted ? await read.ConfigureAwait(false) : 0;
        }
    }
}
