using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Nodes;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests.Views.Nodes;

public sealed class ProblemsPanelTests : ViewTestBase
{
    private StatusProblem? SelectedProblem => ((NodesView)_state.View).SelectedProblem;

    [Fact]
    public void The_first_screen_selects_the_most_urgent_problem_and_the_arrow_keys_continue_into_the_node_list()
    {
        ShowProblems();
        Assert.Equal("id-5", SelectedProblem?.NodeId);
        Type("jjjjjj");
        Assert.Equal((null, 0), (SelectedProblem, _state.Nodes.SelectedIndex));
        Press(Key.CursorUp);
        Assert.Equal("memory-pressure", SelectedProblem?.Cause);
        Press(Key.Home);
        Assert.Equal("id-5", SelectedProblem?.NodeId);
        Press(Key.End);
        Assert.Null(SelectedProblem);
        Type("!");
        Assert.Equal("id-5", SelectedProblem?.NodeId);
    }

    [Fact]
    public void A_later_problem_does_not_take_the_selection()
    {
        Assert.DoesNotContain("checks down", ScreenText, StringComparison.Ordinal);
        ShowProblems();
        Assert.Null(SelectedProblem);
    }

    [Theory]
    [InlineData("\n", "node", "id-5")]
    [InlineData("jjj\n", "node", "id-2")]
    [InlineData("jp", "processes", "id-12")]
    [InlineData("W", "changes", "id-5")]
    [InlineData("jjjW", "changes", "id-2")]
    [InlineData("jj\n", "checks", null)]
    [InlineData("jjW", "changes", null)]
    public void One_key_opens_the_selected_problem(string keys, string view, string? nodeId)
    {
        ShowProblems();
        Type(keys);
        Assert.Equal((view, nodeId ?? _state.Node.Id), (_state.View.Name, _state.Node.Id));
    }

    [Fact]
    public void Acknowledging_a_problem_acknowledges_all_of_its_alerts()
    {
        ShowProblems();
        _state.Fleet.Status!.Problems[3].AlertIds.Add("a12");
        Type("jjja");
        Assert.Equal(["a17", "a12"], AnswerCommands<AckAlert>().Select(ack => ack.Id));
    }

    [Theory]
    [InlineData("a", "a900 a901", "300 more alerts skipped")]
    [InlineData(":ack-group\n", "i90 a901", "300 more alerts may be in other groups")]
    public void Acknowledging_a_large_problem_includes_unlisted_alerts_and_reports_the_remainder(string key, string ids, string warning)
    {
        ShowProblems();
        var frame = SampleAlerts.CreateFrame();
        frame.Omitted.Add(new OmittedAlerts { State = AlertState.Firing, Count = 700 });
        _state.Alerts.Apply(frame);
        var problem = _state.Fleet.Status!.Problems[3];
        problem.AlertIds.Clear();
        problem.AlertIds.Add(["a900", "a901"]);
        problem.GroupIdsByAlert["a900"] = "i90";
        problem.OmittedAlertCount = 300;

        Type("jjj" + key);

        Assert.Equal(ids.Split(' '), AnswerCommands<AckAlert>().Select(ack => ack.Id));
        Assert.Contains(warning, ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Muting_applies_to_the_marked_problems_instead_of_the_highlighted_one()
    {
        ShowProblems();
        Type("j j m2h\n");
        Assert.Equal(["a18", "a17"], AnswerCommands<SetMute>().Select(mute => mute.AlertId));
    }

    [Fact]
    public void A_problem_without_an_alert_is_muted_by_name()
    {
        ShowProblems();
        Type("m2h\n");
        Assert.Equal(["gpu-a005.hall1"], AnswerCommands<SetMute>().Select(mute => mute.Node));
        Type(":start-maintenance\n");
        Assert.Equal("gpu-a005.hall1", _state.Form?.Fields[0].Text);
    }

    [Fact]
    public void An_alert_on_the_response_time_opens_the_check_instead_of_the_probing_node()
    {
        ShowProblems();
        var alert = _state.Alerts.Find("a17")!;
        alert.Metric = "check.duration";
        alert.Attributes["check"] = "shop";
        Type("jjj\n");
        SampleViews.LoadChecks(_state);
        Assert.Contains("https://shop.example/", ScreenText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "Enter W m")]
    [InlineData("jj", "Enter W m")]
    [InlineData("jjj", "Enter W F a m L x")]
    public void The_footer_offers_only_the_keys_that_apply_to_the_problem(string keys, string expected)
    {
        ShowProblems();
        Type(keys);
        var hints = _state.View.Keys.Hints.Where(key => key.IsVisible(_state)).Select(key => key.Name).TakeWhile(name => name != "/");
        Assert.Equal(expected, string.Join(' ', hints));
    }

    [Fact]
    public void Several_acknowledged_alerts_are_opened_in_their_own_list()
    {
        ShowProblems();
        _state.Fleet.Status!.Problems[5].Count = 2;
        Type("jjjjj\n");
        Assert.Equal("a9", Assert.IsType<AlertsView>(_state.View).SelectedAlert?.Id);
    }

    [Theory]
    [InlineData("L", "gpu-a005.hall1")]
    [InlineData("jjjL", "gpu-a002.hall1")]
    public void The_logs_key_searches_the_node_of_the_problem(string keys, string node)
    {
        ShowProblems();
        Type(keys);
        Assert.Equal([node], _state.GetRequests().Select(request => request.Request).OfType<LogSearch>().Single().Nodes);
    }

    [Fact]
    public void Ages_change_at_most_once_per_minute()
    {
        ShowProblems();
        var before = GetProblemLines();
        _time.Advance(TimeSpan.FromSeconds(50));
        Assert.Equal(before, GetProblemLines());
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.NotEqual(before, GetProblemLines());

        string[] GetProblemLines() => [.. ScreenText.Split('\n').Where(line => line.StartsWith("| ! ", StringComparison.Ordinal)).Take(4)];
    }

    [Fact]
    public void A_seed_without_a_status_gets_an_upgrade_hint_and_its_down_nodes_stay_first()
    {
        var state = SampleFleet.CreateUnconnectedState(_time);
        state.Apply(SampleFleet.CreateFrame(26));
        state.Apply(new FleetFrame(SampleFleet.CreateFrame(26)) { Status = null, TimeMs = state.Fleet.TimeMs + 1000 });
        var screen = new Screen(80, 24);
        DashboardRenderer.Draw(screen, state);
        Assert.Contains("upgrade the seed", screen.Dump(), StringComparison.Ordinal);
        Assert.True(state.Nodes.Rows[0].IsUnavailable);
    }

    private IEnumerable<T> AnswerCommands<T>()
    {
        while (_state.PendingCommands.TryDequeue(out var command))
        {
            command.OnResponse(new CommandSucceeded());
            yield return Assert.IsType<T>(command.Request);
        }
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(26, false)]
    public void Long_texts_wrap_only_into_the_rows_that_the_node_list_does_not_need(int nodes, bool isWrapped)
    {
        var state = SampleFleet.CreateState(new Theme(ColorDepth.None, GlyphTier.Ascii), _time, nodes);
        var text = "/srv is 97% full (/dev/loop0) and has been growing by 2 GiB per hour since midnight";
        var problems = new[] { "first", "second", "third" }
            .Select(cause => new StatusProblem { Cause = cause, Names = { "web-1" }, Count = 1, Text = text });
        var status = new StatusSummary { Version = 2, ProblemCount = 3, Problems = { problems } };
        state.Apply(new FleetFrame { SeedIncarnation = 77, Version = 1, Status = status });
        var screen = new Screen(80, 24);
        DashboardRenderer.Draw(screen, state);
        var lines = screen.Dump(trimRight: true).Split('\n');
        Assert.Equal(isWrapped ? 3 : 0, lines.Count(line => line.Contains("midnight", StringComparison.Ordinal)));

        var y = Array.FindIndex(lines, line => line.Contains("third", StringComparison.Ordinal)) - 1;
        InputDispatcher.OnMouse(state, new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = new(40, y) });
        Assert.Equal("second", ((NodesView)state.View).SelectedProblem?.Cause);
    }

    private void ShowProblems()
    {
        SampleStatus.ApplyProblems(_state);
        Assert.Contains("5 checks down", ScreenText, StringComparison.Ordinal);
    }
}
