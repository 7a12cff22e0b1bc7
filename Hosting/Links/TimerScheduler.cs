using Akka.Dispatch;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Akka's scheduler on <see cref="TimerThread"/>. The one that Akka brings wakes a hundred times a second whether something is due or not.
/// </summary>
public sealed class TimerScheduler : SchedulerBase, IDisposable
{
#pragma warning disable RS0030 // Akka makes the scheduler by its name: nobody can hand it a clock.
    private static readonly TimerThread s_clock = new(TimeProvider.System);
    private readonly TimeProvider _time = TimeProvider.System;
#pragma warning restore RS0030
    private readonly TimeSpan _began = s_clock.Now;
    private volatile bool _disposed;

    /// <summary>Akka makes it, by its name in the configuration.</summary>
    public TimerScheduler(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log)
    {
        if (scheduler?.GetBoolean("akka.scheduler.punctual") == true)
        {
            s_clock.StopInlining();
        }
    }

    public override TimeSpan MonotonicClock => s_clock.Now - _began;

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    public void Dispose()
    {
        _disposed = true;
        s_clock.DropCancelled();
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Start(() => receiver.Tell(message, sender), delay, null, cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Start(() => receiver.Tell(message, sender), initialDelay, interval, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Start(action, delay, null, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Start(action.Run, delay, null, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Start(action, initialDelay, interval, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Start(action.Run, initialDelay, interval, cancelable);

    private void Start(Action action, TimeSpan delay, TimeSpan? interval, ICancelable? cancelable) => s_clock.Set(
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
            Log.Error(e, "Something that was scheduled has failed: {Why}", e.Message);
        }
    }
}
