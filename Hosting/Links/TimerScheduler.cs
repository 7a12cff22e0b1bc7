using Akka.Dispatch;
using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// An Akka scheduler backed by <see cref="TimerThread"/>. Akka's default scheduler wakes up 100 times per second even when nothing is due.
/// </summary>
public sealed class TimerScheduler : SchedulerBase, IDisposable
{
    /// <summary>
    /// Multiplies the gossip interval while the seed is behind. Gossip would otherwise take a quarter of its CPU time, and the seed learns
    /// of member events without it.
    /// </summary>
    private const int BusyGossipFactor = 10;

#pragma warning disable RS0030 // Akka instantiates the scheduler by name, so a TimeProvider cannot be injected.
    private static readonly TimerThread TimerThread = new(TimeProvider.System);
    private readonly TimeProvider _time = TimeProvider.System;
#pragma warning restore RS0030
    private readonly TimeSpan _startTime = TimerThread.Now;
    private volatile bool _disposed;

    /// <summary>Initializes the scheduler. Akka instantiates this type by name from the configuration.</summary>
    public TimerScheduler(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log)
    {
    }

    public override TimeSpan MonotonicClock => TimerThread.Now - _startTime;

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    public void Dispose()
    {
        _disposed = true;
        TimerThread.RemoveCanceled();
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(() => receiver.Tell(message, sender), delay, null, cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable)
    {
        TimeSpan? lastSent = null;
        var minBusyInterval = AkkaClusterInternals.IsGossipTick(message) ? BusyGossipFactor * interval : TimeSpan.Zero;
        Schedule(Tell, initialDelay, interval, cancelable);

        void Tell()
        {
            if (lastSent is null || !ShouldSkip(receiver, MonotonicClock - lastSent.Value, minBusyInterval))
            {
                lastSent = MonotonicClock;
                receiver.Tell(message, sender);
            }
        }
    }

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(action, delay, null, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(action.Run, delay, null, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(action, initialDelay, interval, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(action.Run, initialDelay, interval, cancelable);

    /// <summary>If ticks piled up on an overloaded seed, each round of its actors would take longer than the previous one.</summary>
    /// <param name="minBusyInterval">The minimum time between two ticks while the seed is behind.</param>
    private static bool ShouldSkip(ICanTell receiver, TimeSpan sinceLastTick, TimeSpan minBusyInterval)
    {
        if (receiver is not ActorRefWithCell { Underlying: var cell } || (!cell.HasMessages && sinceLastTick >= minBusyInterval)
            || LinkFailureDetector.FindLinks(cell.System.EventStream)?.Backlog is not { } backlog)
        {
            return false;
        }

        var isStillQueued = cell.HasMessages && backlog.Queue.ActorDelayMs > sinceLastTick.TotalMilliseconds;
        return isStillQueued || (sinceLastTick < minBusyInterval && backlog.Load.IsBehind);
    }

    private void Schedule(Action action, TimeSpan delay, TimeSpan? interval, ICancelable? cancelable) => TimerThread.Schedule(
        new TimerEntry(() => Run(action), interval, () => _disposed || cancelable?.IsCancellationRequested == true),
        delay);

    private void Run(Action action)
    {
        try
        {
            action();
        }
        catch (Exception e)
        {
            Log.Error(e, "Scheduled action failed: {Error}", e.Message);
        }
    }
}
