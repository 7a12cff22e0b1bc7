namespace ClusterMonitor.Tui.Tests.Views;

public sealed class NodeViewTests : ViewTestBase
{
    private string SmallScreenText => string.Join('\n', Draw(80, 24));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5)]
    public void The_essentials_fit_at_80x24_with_any_number_of_alerts(int alertCount)
    {
        var alerts = Enumerable.Range(1, alertCount)
            .Select(i => new AlertInfo { Id = $"a{i}", NodeId = "id-2", State = AlertState.Firing });
        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alerts } });
        SampleFleet.OpenNode(_state, 2);
        var detail = _state.Node.Detail!;
        detail.Processes[3].Name = "kworker/u16:3-e"; // The kernel truncates names to 15 characters.

        string[] patterns =
        [
            "uptime 17d 4h . load 6.42 4.80 2.07", "cpu -+ 85%", "memory -+ 46%  swap 3%", "net -+ rx 741 MB/s  tx 23.9 kB/s",
            "disk -+ r 2.17 kB/s  w 15.3 MB/s", "/var/lib/postgresql .* 93%", .. detail.Processes.Select(process => process.Name),
        ];
        Assert.All(patterns, pattern => Assert.Matches(pattern, SmallScreenText));
        Assert.Equal(8, detail.Processes.Count);
        Assert.DoesNotMatch(@"[\w/]~|~[\w/]", SmallScreenText); // "~" is the ASCII ellipsis.
    }

    [Fact]
    public void Facts_that_do_not_fit_in_the_header_are_in_the_last_pane()
    {
        SampleFleet.OpenNode(_state, 2);
        Assert.DoesNotContain("10.0.1.3:41000", SmallScreenText, StringComparison.Ordinal);
        Press(Key.End);
        Assert.Contains("10.0.1.3:41000", SmallScreenText, StringComparison.Ordinal);
    }
}
