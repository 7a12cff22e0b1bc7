using System.Runtime.ExceptionServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// A thread that makes a series of calls, and that can be abandoned if one of them blocks. It uses a monitor, because the slim
/// synchronization primitives spin before they wait, which costs CPU time.
/// </summary>
internal sealed class CallThread
{
    private readonly object _lock = new();
    private readonly TaskCompletionSource _exited = new();
    private Action<int>? _call;
    private int _count;
    private ExceptionDispatchInfo? _error;
    private int _index;
    private bool _isStopped;
    private volatile string? _statPath;

    public CallThread(string threadName) => new Thread(RunLoop) { IsBackground = true, Name = threadName }.Start();

    /// <summary>Gets whether the thread waits for something other than CPU time. See proc_pid_stat(5).</summary>
    public bool IsSleeping => _statPath is { } path && KernelFile.ReadTextOrNull(path)?.Contains(") R ", StringComparison.Ordinal) != true;

    public void Start(int count, Action<int> call)
    {
        lock (_lock)
        {
            _call = call;
            _count = count;
            _index = 0;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>Returns the index of the call that is still running, or null if all calls have returned.</summary>
    public int? Wait(TimeSpan timeout)
    {
        lock (_lock)
        {
            if (_call is not null)
            {
                Monitor.Wait(_lock, timeout);
            }

            if (_call is not null)
            {
                return _index;
            }

            _error?.Throw();
            return null;
        }
    }

    /// <summary>Returns the call that started last. No further calls start.</summary>
    public BlockedCall Stop()
    {
        lock (_lock)
        {
            _isStopped = true;
            Monitor.PulseAll(_lock);
            return new BlockedCall(_index, _exited.Task);
        }
    }

    private void RunLoop()
    {
        _statPath = $"/proc/{new FileInfo("/proc/thread-self").LinkTarget}/stat";
        while (WaitForCall() is { } call)
        {
            var error = Invoke(call);
            lock (_lock)
            {
                _call = null;
                _error = error;
                Monitor.PulseAll(_lock);
            }
        }

        _exited.SetResult();
    }

    private Action<int>? WaitForCall()
    {
        lock (_lock)
        {
            while (_call is null && !_isStopped)
            {
                Monitor.Wait(_lock);
            }

            return _isStopped ? null : _call;
        }
    }

    private bool TryAdvanceTo(int index)
    {
        lock (_lock)
        {
            if (_isStopped || index == _count)
            {
                return false;
            }

            _index = index;
            return true;
        }
    }

    // An unhandled exception on this thread would terminate the agent.
    private ExceptionDispatchInfo? Invoke(Action<int> call)
    {
        try
        {
            for (var index = 0; TryAdvanceTo(index); index++)
            {
                call(index);
            }

            return null;
        }
        catch (Exception e)
        {
            return ExceptionDispatchInfo.Capture(e);
        }
    }
}
