namespace ClusterMonitor.Hosting.Links;

/// <param name="Callback">The callback. It runs on the shared timer thread, so it must be fast and must not throw.</param>
/// <param name="Interval">The interval between runs, or null to run once.</param>
/// <param name="IsCanceled">Checked before each run.</param>
internal sealed record TimerEntry(Action Callback, TimeSpan? Interval, Func<bool> IsCanceled);

/// <summary>
/// Runs timers on a single thread that sleeps until the next timer is due. Periodic timers are aligned to multiples of 250 ms or 100 ms to
/// coalesce wake-ups.
/// </summary>
internal sealed class TimerThread(TimeProvider time)
{
    private const long QuarterSecondTicks = 250 * TimeSpan.TicksPerMillisecond;
    private const long TenthSecondTicks = 100 * TimeSpan.TicksPerMillisecond;

    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);
    private static readonly TimeSpan RemovalDelay = TimeSpan.FromSeconds(1);

    private readonly object _lock = new();
    private readonly long _startTimestamp = time.GetTimestamp();

    /// <summary>The pending timers, ordered by due time and then by insertion order.</summary>
    private readonly PriorityQueue<TimerEntry, (TimeSpan Due, long Order)> _timers = new();
    private long _nextSequence;
    private bool _hasThread;
    private int _isRemovalScheduled;
    private TimeSpan _wakeTime;

    /// <summary>Gets the time elapsed since this instance was created.</summary>
    public TimeSpan Now => time.GetElapsedTime(_startTimestamp);

    /// <summary>Schedules a timer. This method is thread-safe.</summary>
    public void Schedule(TimerEntry timer, TimeSpan delay) => Enqueue(timer, GetDueTime(Now, delay, timer.Interval));

    /// <summary>
    /// Removes canceled timers without waiting for their due time. Each timer keeps its actor system alive and may not be due for a day.
    /// The removal is delayed, so that actor systems that stop together share one pass over the timers.
    /// </summary>
    public void RemoveCanceled()
    {
        if (Interlocked.Exchange(ref _isRemovalScheduled, 1) == 0)
        {
            Schedule(new TimerEntry(RemoveCanceledNow, null, () => false), RemovalDelay);
        }
    }

    /// <param name="interval">The repeat interval, or null for a one-shot timer, which is not aligned.</param>
    internal static TimeSpan GetDueTime(TimeSpan from, TimeSpan delay, TimeSpan? interval)
    {
        var granularity = interval?.Ticks % QuarterSecondTicks == 0
            ? QuarterSecondTicks
            : interval?.Ticks % TenthSecondTicks == 0 ? TenthSecondTicks : 1;
        return new TimeSpan(((from + delay).Ticks + granularity - 1) / granularity * granularity);
    }

    private void RemoveCanceledNow()
    {
        Interlocked.Exchange(ref _isRemovalScheduled, 0);
        lock (_lock)
        {
            var active = _timers.UnorderedItems.Where(entry => !entry.Element.IsCanceled()).ToList();
            _timers.Clear();
            _timers.EnqueueRange(active);
        }
    }

    private void Enqueue(TimerEntry timer, TimeSpan due)
    {
        lock (_lock)
        {
            _timers.Enqueue(timer, (due, _nextSequence++));
            if (!_hasThread)
            {
                _hasThread = true;
                new Thread(Run) { IsBackground = true, Name = "timers" }.UnsafeStart();
            }
            else if (due < _wakeTime)
            {
                Monitor.Pulse(_lock);
            }
        }
    }

    private void Run()
    {
        SynchronizationContext.SetSynchronizationContext(new NonInliningSynchronizationContext());
        while (true)
        {
            var (timer, due) = WaitForNext();
            if (timer.IsCanceled())
            {
                continue;
            }

            timer.Callback();
            if (timer.Interval is { } interval)
            {
                // Skip runs that were missed while the host was suspended.
                var earliest = Now - interval;
                Enqueue(timer, GetDueTime(due > earliest ? due : earliest, interval, interval));
            }
        }
    }

    /// <summary>Blocks until the next timer is due or is found to be canceled.</summary>
    private (TimerEntry Timer, TimeSpan Due) WaitForNext()
    {
        lock (_lock)
        {
            while (true)
            {
                var sleep = MaxSleep;
                if (_timers.TryPeek(out var timer, out var priority))
                {
                    var remaining = priority.Due - Now;
                    if (remaining <= TimeSpan.Zero || timer.IsCanceled())
                    {
                        return (_timers.Dequeue(), priority.Due);
                    }

                    if (remaining < sleep)
                    {
                        sleep = remaining;
                    }
                }

                _wakeTime = Now + sleep;
                Monitor.Wait(_lock, (int)Math.Ceiling(sleep.TotalMilliseconds));
                _wakeTime = TimeSpan.Zero; // The thread does not need to be signaled while it is running.
            }
        }
    }
}
