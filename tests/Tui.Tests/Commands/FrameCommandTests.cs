using System.Threading.Channels;
using ClusterMonitor.Hosting;
using ClusterMonitor.Tui.Commands;
using ClusterMonitor.Tui.Tests.Views;
using Microsoft.Extensions.Time.Testing;

namespace ClusterMonitor.Tui.Tests.Commands;

public sealed class FrameCommandTests : ViewTestBase
{
    [Fact]
    public async Task A_past_frame_fails_if_its_history_does_not_arrive()
    {
        var options = new FrameCommand.FrameOptions(AtMs: SampleFleet.Now.AddMinutes(-10).ToUnixTimeMilliseconds());

        var error = await Assert.ThrowsAsync<UserError>(() => LoadUntilTimeoutAsync(options));

        Assert.Contains("loading the history", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_live_frame_keeps_partial_data() =>
        Assert.Null(await Record.ExceptionAsync(() => LoadUntilTimeoutAsync(new FrameCommand.FrameOptions())));

    [Fact]
    public void A_frame_does_not_wait_for_a_mesh_that_is_off()
    {
        var view = _state.Views.Single(candidate => candidate.Name == "mesh");
        Assert.False(view.IsReady(_state));

        _state.LiveFleet.Seed.MeshDisabled = true;

        Assert.True(view.IsReady(_state));
    }

    private async Task LoadUntilTimeoutAsync(FrameCommand.FrameOptions options)
    {
        var changes = Channel.CreateUnbounded<Action<AppState>>();
        changes.Writer.TryWrite(_ => { });
        var view = _state.Views.Single(candidate => candidate.Name == "node");
        var time = new FakeTimeProvider();
        var load = FrameCommand.LoadViewDataAsync(_state, view, options, () => { }, changes.Reader, _ => { }, time);
        Assert.False(load.IsCompleted);

        time.Advance(options.Timeout);
        await load;
    }
}
