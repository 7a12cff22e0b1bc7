namespace ClusterMonitor.Tui.Tests.Views;

public sealed class NodeViewTests : ViewTestBase
{
    private string SmallScreenText => string.Join('\n', Draw(80, 24));

    private HistoryQuery CpuQuery => _state.View.GetRequests(_state).Select(request => request.Request).OfType<HistoryQuery>().First();

    [Fact]
    public void The_alert_of_a_dead_node_does_not_repeat_its_reason()
    {
        SampleFleet.OpenNode(_state, 5);
        var node = _state.Fleet.Find(_state.Node.Id)!;
        var text = $"{node.Name} is down: {node.Status.Reason}";
        var alert = new AlertInfo { Id = "a1", NodeId = node.Id, State = AlertState.Firing, Text = text };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alert } });

        Assert.Contains($"a1  {node.Name} is down  ", SmallScreenText);
        Assert.Single(Draw(80, 24), line => line.Contains("no heartbeat", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5)]
    public void The_essentials_fit_at_80x24_with_any_number_of_alerts(int alertCount)
    {
        var alerts = Enumerable.Range(1, alertCount)
            .Select(i => new AlertInfo
            {
                Id = $"a{i}",
                NodeId = "id-2",
                State = AlertState.Firing,
                Evidence = new AlertEvidence { Consumers = { $"consumers of a{i}" } },
            });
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

    [Fact]
    public void The_charts_of_a_dead_node_end_at_its_last_sample_and_are_marked_as_old()
    {
        _time.Advance(TimeSpan.FromHours(3));
        SampleFleet.OpenNode(_state, 5);
        var row = _state.Fleet.Find("id-5")!;
        row.Status.Reason = "connection lost: the connection was reset by the remote host";

        Assert.Equal(row.Metrics.TimeMs + 1000, CpuQuery.ToMs);
        Assert.Matches(@"cpu -+ until 18:01 .*processes 3h 02m ago.*\n.*\*.*\n.*postgres", SmallScreenText);
        Assert.Contains(row.Status.Reason, SmallScreenText, StringComparison.Ordinal);
        Assert.Contains("last load 6.42", SmallScreenText, StringComparison.Ordinal);

        Press('[');
        Assert.Equal((row.Metrics.TimeMs / 1000) - 10, _state.TimeTravel.SelectedTimeMs / 1000);
    }

    [Fact]
    public void The_process_history_of_a_dead_node_starts_at_its_last_sample()
    {
        _time.Advance(TimeSpan.FromHours(3));
        SampleFleet.OpenNode(_state, 5);

        Type("p[");

        Assert.Equal("processes", _state.View.Name);
        Assert.Equal((_state.LiveFleet.Find("id-5")!.Metrics.TimeMs / 1000) - 10, _state.TimeTravel.SelectedTimeMs / 1000);
    }

    [Fact]
    public void The_charts_return_to_the_present_when_the_node_reports_again()
    {
        SampleFleet.OpenNode(_state, 5);
        var detail = SampleFleet.CreateDetail(2);
        detail.Node.NodeId = "id-5";
        _state.Node.ApplyDetail(detail);

        Assert.Equal(_state.Clock.ViewTimeMs + 1000, CpuQuery.ToMs);
    }

    [Theory]
    [InlineData("5m", 20, "", "1m")]
    [InlineData("5m", 130, "", "3m")]
    [InlineData("5m", 130, "+", "1m")]
    [InlineData("5m", 130, "-", "5m")]
    [InlineData("5m", 20, "-", "5m")]
    [InlineData("5m", 400, "", "5m")]
    [InlineData("30d", 9000, "", "3h")]
    public void The_charts_of_a_new_node_fit_its_age_until_the_user_zooms(string selected, int ageSeconds, string keys, string expected)
    {
        _state.RestorePreferences(new Preferences { Zoom = selected });
        _state.OpenNode("id-2");
        var detail = SampleFleet.CreateDetail(2);
        detail.FirstSeenMs = detail.TimeMs - (ageSeconds * 1000);
        _state.Node.ApplyDetail(detail);
        Type(keys);
        _state.Node.ApplyDetail(detail);

        Assert.Contains($"last {expected}\n", SmallScreenText, StringComparison.Ordinal);
        Assert.Equal(keys.Length == 0 ? selected : expected, _state.GetPreferences().Zoom);
    }
}
