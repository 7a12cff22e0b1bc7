namespace ClusterMonitor.Simulation.Simulated;

/// <summary>
/// Provides the clock and execution context of a simulated process. Work is deferred while the process is paused and discarded after it is
/// killed.
/// </summary>
internal sealed class SimulatedProcess(SimulatedTime time, WallClock wallClock) : TimeProvider
{
    private readonly Queue<Action> _deferred = new();

    public bool IsDead { get; private set; }
    public bool IsPaused { get; private set; }

    /// <summary>The time that the host has spent suspended, which the monotonic clock does not count.</summary>
    public TimeSpan SuspendedTime { get; set; }

    public bool IsRunning => !IsDead && !IsPaused;

    public override long TimestampFrequency => time.TimestampFrequency;

    public override long GetTimestamp() => time.GetTimestamp() - SuspendedTime.Ticks;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + wallClock.Offset;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new SimulatedTimer(this, () => callback(state), dueTime, period);

    public void Pause() => IsPaused = true;

    public void Resume()
    {
        IsPaused = false;
        while (_deferred.TryDequeue(out var action))
        {
            time.After(TimeSpan.Zero, () => Run(action));
        }
    }

    public void Kill()
    {
        IsDead = true;
        _deferred.Clear();
    }

    /// <summary>Runs the action immediately, defers it if the process is paused, or discards it if the process has been killed.</summary>
    public void Run(Action action)
    {
        if (IsRunning)
        {
            action();
        }
        else if (IsPaused)
        {
            _deferred.Enqueue(action);
        }
    }

    public void After(TimeSpan delay, Action action) => time.After(delay, () => Run(action));
}

/// <summary>A timer that runs in a simulated process, used for task timeouts.</summary>
internal sealed class SimulatedTimer : ITimer
{
    private readonly SimulatedProcess _process;
    private readonly Action _callback;
    private int _version;

    public SimulatedTimer(SimulatedProcess process, Action callback, TimeSpan dueTime, TimeSpan period)
    {
        (_process, _callback) = (process, callback);
        Change(dueTime, period);
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        var version = ++_version;
        if (dueTime >= TimeSpan.Zero)
        {
            _process.After(dueTime, () =>
            {
                if (version == _version)
                {
                    Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                    _callback();
                }
            });
        }

        return true;
    }

    public void Dispose() => _version++;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>The adjustable wall clock of a host, which persists across process restarts.</summary>
internal sealed class WallClock
{
    /// <summary>The difference from the true simulated time.</summary>
    public TimeSpan Offset
    {
        get;
        set
        {
            field = value;
            HasChanged = true;
        }
    }

    public bool HasChanged { get; private set; }
}
