using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class NavigationTests : ViewTestBase
{
    [Fact]
    public void Every_view_has_a_key_that_is_listed_in_help() => Assert.All(ViewCatalog.Entries, entry =>
    {
        Type("1?");
        Assert.Contains($"{entry.Key,-16}{entry.Name}: ", ScreenText, StringComparison.Ordinal);
        Type($"1{entry.Key}");
        Assert.Equal(entry.Name, _state.View.Name);
    });

    [Fact]
    public void The_setup_snippet_of_the_selected_application_is_copied()
    {
        Type("P");
        SampleViews.LoadApplications(_state);
        Type("c");
        Assert.Equal("monitor.agent.applications.sessions {\n  password = \"PASSWORD\"\n}", _state.PendingClipboardText);
    }

    [Fact]
    public void Workload_keys_in_the_node_view_select_the_open_node()
    {
        Type("\nU");
        Assert.Contains($"units on {_state.Nodes.Selected!.Name}", ScreenText, StringComparison.Ordinal);
        Type("1U");
        Assert.Contains("units on all nodes", ScreenText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1N", "Add node")]
    [InlineData("1a", "Add node")]
    [InlineData("6N", "New receiver")]
    [InlineData("6n", "New receiver")]
    [InlineData("8N", "New alert rule")]
    public void Keys_and_their_aliases_open_the_same_form(string keys, string title)
    {
        Type(keys);
        Assert.Equal(title, _state.Form?.Title);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(110)]
    public void Help_is_never_truncated_and_every_footer_has_the_global_keys(int width)
    {
        Press('?');
        Assert.DoesNotMatch(@"\S~", string.Concat(Draw(width, 300))); // "~" is the ASCII ellipsis, and after a space the suspect glyph.
        Assert.All(_state.Views, view =>
        {
            _state.Show(view);
            Assert.EndsWith(": command  ? help  q quit", Draw(width, 24)[23], StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(40)]
    [InlineData(60)]
    [InlineData(80)]
    [InlineData(110)]
    public void The_header_keeps_the_down_count_and_alert_counts_in_every_view(int width)
    {
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        Assert.All(_state.Views, view =>
        {
            _state.Show(view);
            var header = Draw(width, 24)[0];
            Assert.Contains($"{_state.Theme.GetStateGlyph(AvailabilityDown)} 1", header, StringComparison.Ordinal);
            Assert.Contains("!2  *1", header, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void The_node_view_lists_firing_alerts_first_and_counts_those_that_do_not_fit()
    {
        var frame = SampleAlerts.CreateFrame();
        frame.Alerts.Add(Enumerable.Range(30, 4).Select(i => new AlertInfo
        {
            Id = $"a{i}",
            NodeId = "id-2",
            State = AlertState.Firing,
            Severity = Severity.Warning,
        }));
        _state.Alerts.Apply(frame);
        SampleFleet.OpenNode(_state, 2);

        var lines = Draw(80, 24);
        Assert.StartsWith(" ! a17  /var is 93 % full", lines[2], StringComparison.Ordinal);
        Assert.EndsWith("+2 more", lines[4], StringComparison.Ordinal);
    }

    private string[] Draw(int width, int height)
    {
        var screen = new Screen(width, height);
        DashboardRenderer.Draw(screen, _state);
        return screen.Dump(trimRight: true).Split('\n');
    }
}
