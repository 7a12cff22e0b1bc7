namespace ClusterMonitor.Hosting.Links;

/// <param name="Run">Must be quick and must not throw: all others wait for it.</param>
/// <param name="Every">From one run to the next; null: it runs once.</param>
/// <param name="IsCancelled">Asked before each run.</param>
internal sealed record TimerEntry(Action Run, TimeSpan? Every, Func<bool> IsCancelled);

/// <summary>
/// Runs alarms on one thread, which sleeps until the next one is due. Those that repeat run on whole quarters or else tenths of a second,
/// so that ten of them wake this thread, and the threads that do the work, once instead of ten times.
/// </summary>
internal sealed class TimerThread(TimeProvider time)
{
    private const long QuarterTicks = 250 * TimeSpan.TicksPerMillisecond;
    private const long TenthTicks = 100 * TimeSpan.TicksPerMillisecond;

    private static readonly TimeSpan s_longestSleep = TimeSpan.FromHours(1);

    private readonly object _gate = new();
    private readonly long _began = time.GetTimestamp();

    /// <summary>The next one first; of those that are due together, the one that was set first.</summary>
    private readonly PriorityQueue<TimerEntry, (TimeSpan Due, long Order)> _alarms = new();
    private long _order;
    private bool _hasThread;
    private TimeSpan _sleepsUntil;

    /// <summary>Time since this clock was made.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Sets an alarm, from any thread.</summary>
    public void Set(TimerEntry alarm, TimeSpan delay) => Enqueue(alarm, DueAfter(Now, delay, alarm.Every));

    /// <summary>Drops cancelled alarms before they are due, which may be in a day: each keeps its actor system in memory.</summary>
    public void DropCancelled()
    {
        lock (_gate)
        {
            var kept = _alarms.UnorderedItems.Where(entry => !entry.Element.IsCancelled()).ToList();
            _alarms.Clear();
            _alarms.EnqueueRange(kept);
        }
    }

    /// <summary>
    /// An await continues on the thread that wakes it, so Akka's channel-executor runs actors on this one. That saves half of all wake-ups,
    /// but no alarm rings until the actors are idle. From this call on, they run on the pool.
    /// </summary>
    public void StopInlining() =>
        Set(new TimerEntry(() => SynchronizationContext.SetSynchronizationContext(new NoInlining()), null, () => false), TimeSpan.Zero);

    /// <param name="every">Null: it runs once, exactly then.</param>
    internal static TimeSpan DueAfter(TimeSpan from, TimeSpan delay, TimeSpan? every)
    {
        var beat = every?.Ticks % QuarterTicks == 0 ? QuarterTicks : every?.Ticks % TenthTicks == 0 ? TenthTicks : 1;
        return new TimeSpan(((from + delay).Ticks + beat - 1) / beat * beat);
    }

    private void Enqueue(TimerEntry alarm, TimeSpan due)
    {
        lock (_gate)
        {
            _alarms.Enqueue(alarm, (due, _order++));
            if (!_hasThread)
            {
                _hasThread = true;
                new Thread(Run) { IsBackground = true, Name = "alarms" }.UnsafeStart();
            }
            else if (due < _sleepsUntil)
            {
                Monitor.Pulse(_gate);
            }
        }
    }

    private void Run()
    {
        while (true)
        {
            var (alarm, due) = Next();
            if (alarm.IsCancelled())
            {
                continue;
            }

            alarm.Run();
            if (alarm.Every is { } every)
            {
                // Runs that were missed, as the machine slept, are left out.
                var earliest = Now - every;
                Enqueue(alarm, DueAfter(due > earliest ? due : earliest, every, every));
            }
        }
    }

    /// <summary>Waits for the next alarm that is due, or was cancelled.</summary>
    private (TimerEntry Alarm, TimeSpan Due) Next()
    {
        lock (_gate)
        {
            while (true)
            {
                var sleep = s_longestSleep;
                if (_alarms.TryPeek(out var alarm, out var place))
                {
                    var left = place.Due - Now;
                    if (left <= TimeSpan.Zero || alarm.IsCancelled())
                    {
                        return (_alarms.Dequeue(), place.Due);
                    }

                    sleep = left < sleep ? left : sleep;
                }

                _sleepsUntil = Now + sleep;
                Monitor.Wait(_gate, (int)Math.Ceiling(sleep.TotalMilliseconds));
                _sleepsUntil = TimeSpan.Zero; // awake: it will see alarms that are set now
            }
        }
    }

    private sealed class NoInlining : SynchronizationContext;
}
