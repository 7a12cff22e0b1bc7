using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class NodeIncidentTests : ViewTestBase
{
    [Fact]
    public void The_top_consumers_are_shown_below_the_alert()
    {
        SampleFleet.OpenNode(_state, 1);
        var alert = new AlertInfo { Id = "a1", NodeId = _state.Node.Id, State = AlertState.Firing, Metric = "system.memory.utilization" };
        alert.Evidence = new AlertEvidence { Consumers = { "peak memory: report" } };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alert } });

        Assert.Matches(" a1 .*\n +when it fired: peak memory: report\n", ScreenText);
        Assert.Contains("by memory", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_is_down_lists_its_last_processes_with_their_age()
    {
        var row = _state.Fleet.Rows.First(r => r.State == AvailabilityState.AvailabilityDown);
        _state.OpenNode(row.Id);
        Type("p");
        var request = _state.View.GetRequests(_state).Single();
        Assert.Equal(row.Metrics.TimeMs, ((ProcessesQuery)request.Request).TimeMs);
        request.OnResponse(new ProcessList { BusiestOnly = true, Total = 1, Processes = { new ProcessLine { Name = "postgres" } } });
        Assert.Matches(@"stale, .* ago.*\n.*\n. postgres", ScreenText);
    }

    [Fact]
    public void Last_processes_are_listed_with_their_script_after_a_seed_restart()
    {
        var row = _state.Fleet.Rows.First(r => r.State == AvailabilityState.AvailabilityDown);
        var node = new FleetNode { NodeId = row.Id, Summary = new NodeSummary { TimeMs = row.Metrics.TimeMs } };
        row.Metrics.TimeMs = 0;
        _state.OpenNode(row.Id);
        Type("p");
        _state.View.GetRequests(_state).Single(r => r.Request is NodeQuery).OnResponse(new NodeDetail { Node = node });

        var request = _state.View.GetRequests(_state).Single();
        Assert.Equal(node.Summary.TimeMs, ((ProcessesQuery)request.Request).TimeMs);
        request.OnResponse(new ProcessList { Total = 1, Processes = { new ProcessLine { Name = "python3", Script = "report.py" } } });
        Assert.Matches(@"stale, .* ago.*\n.*\n. python3 report.py", ScreenText);
    }

    [Theory]
    [InlineData(110, 1)]
    [InlineData(33, 2)]
    [InlineData(33, 3)]
    public void All_cores_are_shown_in_a_short_pane(int width, int height)
    {
        SampleFleet.OpenNode(_state, 1);
        var screen = new Screen(width, height);
        CoreGrid.Draw(screen, new Rect(0, 0, width, height), _state, new Theme(ColorDepth.None, GlyphTier.Ascii));
        Assert.Equal(8, screen.Dump().Count(c => c == '%'));
    }
}
