namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>
/// Shortens the timeout of a check once it has reached the step under test. On a busy machine, a timeout that is short from the start can
/// expire in an earlier step.
/// </summary>
internal sealed class DeferredTimeout(CheckTask task) : TimeProvider
{
    private ITimer? _timer;

    public void ExpireAfter(TimeSpan delay) => Assert.True(_timer!.Change(delay, Timeout.InfiniteTimeSpan));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        if (dueTime == TimeSpan.FromMilliseconds(task.TimeoutMs))
        {
            _timer ??= timer;
        }

        return timer;
    }
}
