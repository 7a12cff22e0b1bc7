using Akka.Dispatch;

namespace ClusterMonitor.Simulation.Simulated;

/// <summary>An Akka.NET scheduler that uses simulated time. Timers of a paused process are deferred until the process resumes.</summary>
internal sealed class SimulatedScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDateTimeOffsetNowTimeProvider
{
    public SimulatedSystem System { get; } = SimulatedSystem.Starting;

    public override TimeSpan MonotonicClock => System.Time.Elapsed;

    public override TimeSpan HighResMonotonicClock => System.Time.Elapsed;

    protected override DateTimeOffset TimeNow => System.Time.GetUtcNow();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        ScheduleOnceCore(GetProcess(receiver), delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        ScheduleRepeatedlyCore(GetProcess(receiver), initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        ScheduleOnceCore(null, delay, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        ScheduleOnceCore(null, delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        ScheduleRepeatedlyCore(null, initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        ScheduleRepeatedlyCore(null, initialDelay, interval, action.Run, cancelable);

    private SimulatedProcess? GetProcess(ICanTell receiver) => receiver is IActorRef actor ? System.GetProcess(actor.Path) : null;

    private void ScheduleOnceCore(SimulatedProcess? process, TimeSpan delay, Action action, ICancelable? cancelable) =>
        System.After(process, delay, () =>
        {
            if (cancelable is not { IsCancellationRequested: true })
            {
                action();
            }
        });

    private void ScheduleRepeatedlyCore(
        SimulatedProcess? process, TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable) =>
            System.After(process, delay, () =>
        {
            if (cancelable is not { IsCancellationRequested: true })
            {
                ScheduleRepeatedlyCore(process, interval, interval, action, cancelable);
                action();
            }
        });
}
