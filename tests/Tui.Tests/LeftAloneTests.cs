namespace ClusterMonitor.Tui.Tests;

public sealed class LeftAloneTests
{
    [Fact]
    public void A_large_fleet_is_asked_for_less_until_a_key_a_filter_or_the_map_needs_the_other_nodes()
    {
        var time = new ManualTime(SampleFleet.Now);
        var state = SampleFleet.Unknown(time);
        state.Take(SampleFleet.Frame(1_001));
        Assert.False(IsLeftAlone());

        time.Now += TimeSpan.FromSeconds(21);
        Assert.True(IsLeftAlone());
        Input.OnKey(state, 'j');
        Assert.False(IsLeftAlone());

        time.Now += TimeSpan.FromSeconds(21);
        state.Nodes.FilterText = "cpu>50";
        Assert.False(IsLeftAlone());
        state.Nodes.FilterText = "";
        Assert.True(IsLeftAlone());
        state.ShowView<MapView>();
        Assert.False(IsLeftAlone());

        bool IsLeftAlone() => state.Questions().Select(q => q.Request).OfType<FleetPull>().Single().Sight.LeftAlone;
    }
}
