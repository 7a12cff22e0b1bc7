namespace Hocon.Tests.Links;

public sealed class TimerThreadTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1_234, 100, 1_400)]
    [InlineData(1_234, 1_000, 2_250)]
    [InlineData(1_200, 5_000, 6_250)]
    public void What_repeats_in_quarters_or_tenths_of_a_second_is_due_on_whole_ones(int from, int every, int due) => Assert.Equal(
        TimeSpan.FromMilliseconds(due),
        TimerThread.DueAfter(TimeSpan.FromMilliseconds(from), TimeSpan.FromMilliseconds(every), TimeSpan.FromMilliseconds(every)));

    [Fact]
    public void What_runs_once_or_in_other_steps_is_due_exactly()
    {
        var (from, delay) = (TimeSpan.FromMilliseconds(1_234), TimeSpan.FromMilliseconds(333));
        Assert.Equal(from + delay, TimerThread.DueAfter(from, delay, every: null));
        Assert.Equal(from + delay, TimerThread.DueAfter(from, delay, every: delay));
    }

    [Fact]
    public async Task An_alarm_that_is_due_sooner_does_not_wait_for_the_one_before()
    {
        var clock = new TimerThread(TimeProvider.System);
        var soon = new TaskCompletionSource();
        clock.Set(new TimerEntry(() => { }, null, () => false), TimeSpan.FromHours(1));
        clock.Set(new TimerEntry(soon.SetResult, null, () => false), TimeSpan.FromMilliseconds(20));
        await soon.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task Work_that_an_alarm_wakes_does_not_hold_up_the_next_alarm()
    {
        var clock = new TimerThread(TimeProvider.System);
        clock.StopInlining();
        var woken = new TaskCompletionSource();
        using var next = new ManualResetEventSlim();
        var work = WorkAsync();
        clock.Set(new TimerEntry(woken.SetResult, null, () => false), TimeSpan.Zero);
        clock.Set(new TimerEntry(next.Set, null, () => false), TimeSpan.FromMilliseconds(20));
        Assert.True(await work);

        async Task<bool> WorkAsync()
        {
            await woken.Task.ConfigureAwait(false);
            return next.Wait(Patience);
        }
    }

    [Fact]
    public async Task Alarms_run_in_the_order_in_which_they_are_due()
    {
        var clock = new TimerThread(TimeProvider.System);
        var ran = new List<int>();
        var all = new TaskCompletionSource();
        foreach (var number in (int[])[3, 1, 2])
        {
            clock.Set(new TimerEntry(() => ran.Add(number), null, () => false), TimeSpan.FromMilliseconds(100 * number));
        }

        clock.Set(new TimerEntry(all.SetResult, null, () => false), TimeSpan.FromMilliseconds(400));
        await all.Task.WaitAsync(Patience);
        Assert.Equal([1, 2, 3], ran);
    }
}
