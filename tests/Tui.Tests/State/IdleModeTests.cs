using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Map;

namespace ClusterMonitor.Tui.Tests.State;

public sealed class IdleModeTests
{
    [Fact]
    public void A_large_fleet_uses_idle_mode_until_a_key_press_filter_or_map_needs_all_nodes()
    {
        var time = new ManualTimeProvider(SampleFleet.Now);
        var state = SampleFleet.CreateUnconnectedState(time);
        state.Apply(SampleFleet.CreateFrame(1_001));
        Assert.False(IsIdle());

        time.Advance(TimeSpan.FromSeconds(21));
        Assert.True(IsIdle());
        InputDispatcher.OnKey(state, 'j');
        Assert.False(IsIdle());

        time.Advance(TimeSpan.FromSeconds(21));
        state.Nodes.FilterText = "cpu>50";
        Assert.False(IsIdle());
        state.Nodes.FilterText = "";
        Assert.True(IsIdle());
        state.ShowView<MapView>();
        Assert.False(IsIdle());

        bool IsIdle() => state.GetRequests().Select(q => q.Request).OfType<FleetPull>().Single().Viewport.IsIdle;
    }
}
