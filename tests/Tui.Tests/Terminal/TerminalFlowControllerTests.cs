using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Tui.Tests.Terminal;

public sealed class TerminalFlowControllerTests
{
    private static readonly DateTimeOffset Start = SampleFleet.Now;

    private readonly TerminalFlowController _flow = new();

    [Fact]
    public void The_next_frame_waits_until_the_previous_one_is_acknowledged()
    {
        _flow.OnRequestSent(Start);
        Assert.False(_flow.CanDraw(Start));
        _flow.OnResponseReceived();
        Assert.True(_flow.CanDraw(Start));
    }

    [Fact]
    public void A_missing_acknowledgment_delays_a_frame_by_at_most_five_seconds()
    {
        _flow.OnRequestSent(Start);
        _flow.OnResponseReceived();
        _flow.OnRequestSent(Start);
        Assert.False(_flow.CanDraw(Start.AddSeconds(4.9)));
        Assert.Equal(TimeSpan.FromSeconds(0.5), _flow.GetRemainingTime(Start.AddSeconds(4.5)));
        Assert.True(_flow.CanDraw(Start.AddSeconds(5)));
    }

    [Fact]
    public void Stops_requesting_acknowledgments_after_three_timeouts()
    {
        var now = Start;
        for (var i = 0; i < 3; i++)
        {
            Assert.True(_flow.IsEnabled);
            _flow.OnRequestSent(now);
            now += TerminalFlowController.InitialResponseTimeout;
            Assert.True(_flow.CanDraw(now));
        }

        Assert.False(_flow.IsEnabled);
        Assert.True(_flow.CanDraw(now));
        Assert.Equal(TimeSpan.Zero, _flow.GetRemainingDrainTime(now));
    }

    [Fact]
    public void Exiting_waits_for_every_response_including_those_that_have_timed_out()
    {
        _flow.OnRequestSent(Start);
        Assert.True(_flow.CanDraw(Start.AddSeconds(1)));
        _flow.OnRequestSent(Start.AddSeconds(1));
        _flow.OnResponseReceived();
        Assert.Equal(TimeSpan.FromSeconds(4), _flow.GetRemainingDrainTime(Start.AddSeconds(2)));

        _flow.OnResponseReceived();

        Assert.Equal(TimeSpan.Zero, _flow.GetRemainingDrainTime(Start.AddSeconds(2.5)));
    }

    [Fact]
    public void A_late_acknowledgment_enables_flow_control_again()
    {
        Stops_requesting_acknowledgments_after_three_timeouts();
        _flow.OnResponseReceived();
        Assert.True(_flow.IsEnabled);
    }
}
