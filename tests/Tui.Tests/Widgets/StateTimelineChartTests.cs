namespace ClusterMonitor.Tui.Tests.Widgets;

public sealed class StateTimelineChartTests
{
    [Theory]
    [InlineData(1000, 2000, AvailabilityUp)]
    [InlineData(1000, 3500, AvailabilityUnknown)]
    [InlineData(3500, 9000, AvailabilityDown)]
    public void Shows_the_corrected_states(long fromMs, long toMs, AvailabilityState expected)
    {
        var left = new StateChanged { TimeMs = 4000, From = AvailabilityDown, To = AvailabilityLeft };
        left.Corrections.Add(new AvailabilityCorrection { FromMs = 4000, ToMs = long.MaxValue, State = AvailabilityDown });
        var down = new StateChanged { TimeMs = 3000, From = AvailabilityUp, To = AvailabilityDown };
        down.Corrections.Add(new AvailabilityCorrection { FromMs = 3000, ToMs = 4000, State = AvailabilityUnknown });
        var detail = new NodeDetail { Transitions = { left, down } };

        Assert.Equal(expected, StateTimelineChart.GetWorstState(detail, AvailabilityLeft, fromMs, toMs));
    }

    [Fact]
    public void Shows_the_worst_state_per_interval_and_none_before_the_known_history()
    {
        var detail = new NodeDetail { FirstSeenMs = 1000 };
        detail.Transitions.Add(new StateChanged
        {
            TimeMs = 5000,
            From = AvailabilityDown,
            To = AvailabilityUp,
        });
        detail.Transitions.Add(new StateChanged
        {
            TimeMs = 4500,
            From = AvailabilityUp,
            To = AvailabilityDown,
        });

        Assert.Equal(AvailabilityUp, GetWorstState(6000, 7000));
        Assert.Equal(AvailabilityDown, GetWorstState(4000, 6000));
        Assert.Equal(AvailabilityDown, GetWorstState(4600, 4700));
        Assert.Equal(AvailabilityUp, GetWorstState(2000, 3000));
        Assert.Equal(AvailabilityUnspecified, GetWorstState(0, 900));

        // The seed returns at most 100 transitions, so the state before the oldest one is unknown.
        detail.Transitions.Add(Enumerable.Repeat(detail.Transitions[1], 98));
        Assert.Equal(AvailabilityUnspecified, GetWorstState(2000, 3000));

        AvailabilityState GetWorstState(long fromMs, long toMs) => StateTimelineChart.GetWorstState(detail, AvailabilityUp, fromMs, toMs);
    }
}
