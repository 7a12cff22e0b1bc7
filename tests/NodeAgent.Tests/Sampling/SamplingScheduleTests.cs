using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

public sealed class SamplingScheduleTests
{
    [Theory]
    [InlineData(10_000, 0)] // exactly on time
    [InlineData(10_100, 0)]
    [InlineData(10_101, 1)]
    [InlineData(10_999, 1)]
    [InlineData(9_990, 0)] // timers can fire slightly early
    public void Sample_within_its_second_uses_the_scheduled_timestamp(long nowMs, int expectedFlags)
    {
        var step = SamplingSchedule.GetNextStep(nowMs, 10_000, 9_000, TimeSpan.FromSeconds(1));
        Assert.Equal(new SamplingStep(true, 10_000, (SampleFlags)expectedFlags, 0, 11_000), step);
    }

    [Fact]
    public void Timer_that_fires_too_early_is_rescheduled() =>
        Assert.Equal(
            new SamplingStep(false, 0, SampleFlags.None, 0, 10_000),
            SamplingSchedule.GetNextStep(9_500, 10_000, 9_000, TimeSpan.FromMilliseconds(500)));

    [Fact]
    public void Seconds_during_a_process_pause_are_counted_as_missed()
    {
        var step = SamplingSchedule.GetNextStep(15_250, 10_000, 9_000, TimeSpan.FromSeconds(6.25));
        Assert.Equal(new SamplingStep(true, 15_000, SampleFlags.Late, 5, 16_000), step);
    }

    [Fact]
    public void Forward_clock_jump_is_not_counted_as_missed_ticks()
    {
        var step = SamplingSchedule.GetNextStep(3_610_000, 10_000, 9_000, TimeSpan.FromSeconds(1));
        Assert.Equal(new SamplingStep(true, 3_610_000, SampleFlags.None, 0, 3_611_000), step);
    }

    [Fact]
    public void Backward_clock_jump_takes_effect_immediately()
    {
        var step = SamplingSchedule.GetNextStep(3_600_040, 7_200_000, 7_199_000, TimeSpan.FromSeconds(1));
        Assert.Equal(new SamplingStep(true, 3_600_000, SampleFlags.None, 0, 3_601_000), step);
    }

    [Fact]
    public void No_ticks_are_missed_before_the_first_sample() =>
        Assert.Equal(0, SamplingSchedule.GetNextStep(10_000, 10_000, 0, TimeSpan.FromDays(3)).MissedSeconds);
}
