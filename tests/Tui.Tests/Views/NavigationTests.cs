using System.Drawing;
using System.Text.RegularExpressions;
using ClusterMonitor.Tui.Views;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class NavigationTests : ViewTestBase
{
    private string Path => string.Join(' ', _state.BackStack.Append(_state.View).Select(v => v.Name));

    [Fact]
    public void The_cluster_command_opens_the_seeds_view()
    {
        Type(":cluster\n");
        Assert.Equal("seeds", _state.View.Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_kubernetes_sub_tab_is_hidden_while_it_is_unused(bool isUnused)
    {
        _state.LiveFleet.Seed.KubernetesUnused = isUnused;
        Type("4");
        Assert.Equal(!isUnused, ScreenText.Contains(" kubernetes ", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_view_is_listed_in_help_with_a_key_or_command_that_opens_it() => Assert.All(ViewCatalog.Entries, entry =>
    {
        var keys = entry.Key?.ToString() ?? $":{entry.Name}";
        Type($"1?views {entry.Name}\n");
        Assert.Matches($"{Regex.Escape(keys)} +{entry.Name}: ", ScreenText);
        Type(entry.Key is null ? $"1{keys}\n" : $"1{keys}");
        Assert.Equal(entry.Name, _state.View.Name);
    });

    [Fact]
    public void Number_keys_open_tabs_and_Tab_visits_every_sub_tab()
    {
        Assert.All(ViewCatalog.Tabs, tab =>
        {
            Type($"1\n{tab.Key}");
            Assert.Equal(tab.Views[0].Name, Path);
        });
        Type("1");
        Assert.All(ViewCatalog.Tabs.SelectMany(tab => tab.Views).Where(entry => entry.IsAvailable(_state)), entry =>
        {
            Assert.Equal(entry.Name, Path);
            Press(Key.Tab);
        });
        Assert.Equal("nodes", Path);
    }

    [Fact]
    public void Esc_and_Backspace_retrace_the_breadcrumb()
    {
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        Type("3\np?");
        Assert.Contains($" alerts > {_state.Fleet.Find(_state.Node.Id)!.Name} > processes > help", ScreenText, StringComparison.Ordinal);
        Press(Key.Esc);
        Assert.Equal("alerts node processes", Path);
        Press(Key.Backspace);
        Press(Key.Esc);
        Assert.Equal("alerts", Path);
    }

    [Fact]
    public void Esc_goes_back_from_every_view() => Assert.All(_state.Views.Skip(1).Where(v => v.Name != "events"), view =>
    {
        Type("7");
        _state.Show(view);
        Press(Key.Esc);
        Assert.Equal("events", Path);
    });

    [Fact]
    public void Sub_tabs_and_the_breadcrumb_are_clickable_and_keep_the_node()
    {
        Type("\nP");
        Press(Key.Tab.WithShift);
        Assert.Equal("nodes node kubernetes", Path);
        Click("units");
        Assert.Contains($"units on {_state.Nodes.Selected!.Name}", ScreenText, StringComparison.Ordinal);
        Click(_state.Nodes.Selected.Name);
        Assert.Equal("nodes node", Path);

        void Click(string text)
        {
            var position = new Point(ScreenText.Split('\n')[1].IndexOf(text, StringComparison.Ordinal), 1);
            InputDispatcher.OnMouse(_state, new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = position });
        }
    }

    [Theory]
    [InlineData(100, " 1 nodes  2 checks    3 alerts      4 workloads  5 metrics  6 boards  7 events  8 logs  9 settings")]
    [InlineData(90, " 1 nodes 2 checks  3 alerts  4 workloads 5 metrics 6 boards 7 events 8 logs 9 settings")]
    [InlineData(80, " 1nodes 2checks  3alerts  4workloads 5metrics 6boards 7events 8logs 9settings")]
    [InlineData(66, " 1nodes 2checks  3alerts  4workloads 5metrics 6 7 8logs 9settings")]
    [InlineData(26, " 1nodes 2  3  4 5 6 7 8 9")]
    public void Tabs_drop_their_names_before_they_disappear(int width, string expected) =>
        Assert.StartsWith(expected, Draw(width, 24)[0], StringComparison.Ordinal);

    [Fact]
    public void A_prompt_error_that_does_not_fit_beside_the_text_is_shown_above_it()
    {
        Type(":mute rack=a1 30 replacing the disks in the lower half of the rack\n");

        Assert.Equal("duration 30 must include a unit, such as 30s, 30m or 30h", Draw(80, 24)[22].Trim());
    }

    [Fact]
    public void The_logs_tab_is_hidden_from_viewers_and_its_key_explains_why()
    {
        var state = new AppState(new Clock(_time), "seed", _state.Theme, ViewCatalog.Default) { IsOperator = false };
        var screen = new Screen(120, 24);
        DashboardRenderer.Draw(screen, state);
        Assert.DoesNotContain("8 logs", screen.Dump(), StringComparison.Ordinal);
        SampleViews.Type(state, "8");
        DashboardRenderer.Draw(screen, state);
        Assert.Contains(OperatorKeyFilter.AccessDeniedMessage, screen.Dump(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_node_view_lists_the_applications_of_the_node()
    {
        SampleFleet.OpenNode(_state, 2);
        var detail = SampleFleet.CreateDetail(2);
        detail.Metrics.Add(new MetricDescriptorProto
        {
            Name = "application.up",
            Attributes = { new MetricAttribute { Key = "application", Value = "redis" } },
        });
        detail.Metrics.Add(new MetricDescriptorProto(detail.Metrics[^1]) { Name = "application.error_code" });
        detail.Current.Add([0, 6]);
        _state.Node.ApplyDetail(detail);
        Draw(80, 24);
        Press(Key.CursorDown);

        Assert.Matches(@"applications.*\n.*redis +timed out", string.Join('\n', Draw(80, 24)));
    }

    [Fact]
    public void The_setup_snippet_of_the_selected_application_is_copied()
    {
        Type("P");
        SampleViews.LoadApplications(_state);
        Type("c");
        Assert.Equal("monitor.agent.applications.sessions {\n  password = \"PASSWORD\"\n}", _state.PendingClipboardText);
    }

    [Fact]
    public void The_sort_key_skips_columns_that_applications_do_not_have()
    {
        Type("P");
        SampleViews.LoadApplications(_state);
        Assert.Matches("sessions.*\n.*cache", ScreenText);
        Type("s");
        Assert.Matches("cache.*\n.*sessions", ScreenText);
    }

    [Fact]
    public void Opening_a_check_clears_the_filter_and_selects_it_once_it_is_listed()
    {
        Type("2/mail\n");
        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame { Full = true });
        Type("1");
        _state.OpenCheck("shop");
        SampleViews.LoadChecks(_state);
        Assert.Contains("https://shop.example/", ScreenText, StringComparison.Ordinal);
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
    [InlineData(80)]
    [InlineData(120)]
    public void Tabs_do_not_move_when_problems_appear(int width)
    {
        var before = Draw(width, 24)[0];
        SampleStatus.ApplyProblems(_state);
        var after = Draw(width, 24)[0];
        Assert.NotEqual(before, after);
        Assert.Equal(before.IndexOf("workloads", StringComparison.Ordinal), after.IndexOf("workloads", StringComparison.Ordinal));
    }

    [Fact]
    public void The_mesh_has_no_tab_when_it_is_off()
    {
        Assert.Contains("mesh", ScreenText, StringComparison.Ordinal);
        _state.LiveFleet.Seed.MeshDisabled = true;
        Assert.DoesNotContain("mesh", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void The_list_of_boards_can_be_filtered()
    {
        Type("6");
        SampleBoard.Load(_state);
        Type("/SERV");
        Assert.Contains("Web servers", ScreenText, StringComparison.Ordinal);
        Type("x");
        Assert.Contains("no boards match", ScreenText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1N", "Add node")]
    [InlineData("3N", "New receiver")]
    [InlineData("9N", "New alert rule")]
    public void N_opens_the_form_that_adds_an_entry(string keys, string title)
    {
        Type(keys);
        Assert.Equal(title, _state.Form?.Title);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(110)]
    public void Every_footer_has_the_global_keys(int width)
    {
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
    public void The_header_keeps_the_nodes_that_are_off_and_the_alert_badge_in_every_view(int width)
    {
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        Assert.All(_state.Views, view =>
        {
            _state.Show(view);
            var header = string.Concat(Draw(width, 24)[..2]);
            Assert.Contains($"{_state.Theme.GetStateGlyph(AvailabilityDown)} 1", header, StringComparison.Ordinal);
            Assert.Contains($"{_state.Theme.GetStateGlyph(AvailabilityLeft)} 1", header, StringComparison.Ordinal);
            Assert.Matches(width > 100 ? @"alerts!2\*1" : "3( ?alerts)?!", header);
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
        Assert.StartsWith(" ! alert a17  /var is 93 % full", lines[3], StringComparison.Ordinal);
        Assert.EndsWith("+2 more", lines[5], StringComparison.Ordinal);
    }
}
