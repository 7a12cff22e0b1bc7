namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A call that did not return in time.</summary>
/// <param name="Index">The argument of the call.</param>
/// <param name="Completion">Completes when the call returns, even if it fails.</param>
internal sealed record BlockedCall(int Index, Task Completion);

/// <summary>
/// Runs system calls that normally return immediately but cannot be interrupted if they block. The calls run on a dedicated thread, which
/// is replaced if one of them takes longer than a second.
/// </summary>
/// <param name="threadName">The thread name, at most 15 characters long.</param>
internal sealed class BlockingCallRunner(string threadName, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressCheckInterval = TimeSpan.FromMilliseconds(100);

    private CallThread? _worker;

    /// <summary>Invokes <paramref name="call"/> for each index below <paramref name="count"/>, and rethrows any exception.</summary>
    /// <returns>The call that blocked, or null if all calls returned. The calls after a blocked one are skipped.</returns>
    public BlockedCall? Run(int count, Action<int> call)
    {
        var worker = _worker ??= new CallThread(threadName);
        worker.Start(count, call);
        var index = 0;
        var startTimestamp = time.GetTimestamp();
        while (worker.Wait(ProgressCheckInterval) is { } currentIndex)
        {
            if (currentIndex != index)
            {
                index = currentIndex;
                startTimestamp = time.GetTimestamp();
            }
            else if (time.GetElapsedTime(startTimestamp) >= Timeout)
            {
                _worker = null;
                return worker.Stop();
            }
        }

        return null;
    }

    /// <summary>Stops the thread. The next call to <see cref="Run"/> starts a new one.</summary>
    public void Dispose()
    {
        _worker?.Stop();
        _worker = null;
    }
}
