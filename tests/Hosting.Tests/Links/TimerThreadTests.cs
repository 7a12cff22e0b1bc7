namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class TimerThreadTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1_234, 100, 1_400)]
    [InlineData(1_234, 1_000, 2_250)]
    [InlineData(1_200, 5_000, 6_250)]
    public void DueAfter_aligns_repeating_timers_to_a_quarter_or_tenth_of_a_second(int startMs, int intervalMs, int expectedDueMs) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(expectedDueMs),
            TimerThread.GetDueTime(
                TimeSpan.FromMilliseconds(startMs), TimeSpan.FromMilliseconds(intervalMs), TimeSpan.FromMilliseconds(intervalMs)));

    [Fact]
    public void DueAfter_does_not_align_one_shot_timers_or_irregular_intervals()
    {
        var (from, delay) = (TimeSpan.FromMilliseconds(1_234), TimeSpan.FromMilliseconds(333));
        Assert.Equal(from + delay, TimerThread.GetDueTime(from, delay, interval: null));
        Assert.Equal(from + delay, TimerThread.GetDueTime(from, delay, interval: delay));
    }

    [Fact]
    public async Task Earlier_timer_fires_without_waiting_for_a_previously_scheduled_timer()
    {
        var timerThread = new TimerThread(TimeProvider.System);
        var fired = new TaskCompletionSource();
        timerThread.Schedule(new TimerEntry(() => { }, null, () => false), TimeSpan.FromHours(1));
        timerThread.Schedule(new TimerEntry(fired.SetResult, null, () => false), TimeSpan.FromMilliseconds(20));
        await fired.Task.WaitAsync(TestTimeout);
    }

    [Fact]
    public async Task Blocking_continuation_does_not_delay_the_next_timer()
    {
        var timerThread = new TimerThread(TimeProvider.System);
        var signal = new TaskCompletionSource();
        using var next = new ManualResetEventSlim();
        var work = WorkAsync();
        timerThread.Schedule(new TimerEntry(signal.SetResult, null, () => false), TimeSpan.Zero);
        timerThread.Schedule(new TimerEntry(next.Set, null, () => false), TimeSpan.FromMilliseconds(20));
        Assert.True(await work);

        async Task<bool> WorkAsync()
        {
            await signal.Task.ConfigureAwait(false);
            return next.Wait(TestTimeout);
        }
    }

    [Fact]
    public async Task Timers_fire_in_order_of_due_time()
    {
        var timerThread = new TimerThread(TimeProvider.System);
        var executionOrder = new List<int>();
        var completed = new TaskCompletionSource();
        foreach (var number in (int[])[3, 1, 2])
        {
            timerThread.Schedule(
                new TimerEntry(() => executionOrder.Add(number), null, () => false), TimeSpan.FromMilliseconds(100 * number));
        }

        timerThread.Schedule(new TimerEntry(completed.SetResult, null, () => false), TimeSpan.FromMilliseconds(400));
        await completed.Task.WaitAsync(TestTimeout);
        Assert.Equal([1, 2, 3], executionOrder);
    }
}
