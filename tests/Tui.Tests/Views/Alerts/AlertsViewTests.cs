using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Nodes;

namespace ClusterMonitor.Tui.Tests.Views.Alerts;

public sealed class AlertsViewTests : ViewTestBase
{
    public AlertsViewTests()
    {
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        _state.ShowView<AlertsView>();
    }

    [Theory]
    [InlineData(1, "mute disk-full on n for 2h")]
    [InlineData(300, "mute disk-full on n+.* 2h")]
    public void The_mute_prompt_names_its_subject_and_leaves_room_for_input(int nameLength, string expected)
    {
        var alert = new AlertInfo { Id = "a1", Rule = "disk-full", Node = new string('n', nameLength), State = AlertState.Firing };
        new Tui.Views.Alerts.AlertKeys(_ => [alert]).BeginMute(_state);
        Type("2h");
        Assert.Matches(expected, ScreenText);
    }

    [Fact]
    public void A_truncated_list_shows_the_omitted_count_and_is_filtered_by_the_seed()
    {
        var frame = SampleAlerts.CreateFrame();
        frame.Omitted.Add(new OmittedAlerts { State = AlertState.Firing, Count = 700 });
        frame.Omitted.Add(new OmittedAlerts { State = AlertState.Firing, Muted = true, Count = 5 });
        _state.Alerts.Apply(frame);
        Assert.Contains("(700 more not shown", ScreenText, StringComparison.Ordinal);

        Type("/billing");
        var alert = new AlertInfo { Id = "a900", Node = "billing", State = AlertState.Firing };
        _state.GetRequests().Single(request => request.Request is AlertsPull { Filter: "billing" })
            .OnResponse(new AlertsFrame { Full = true, Alerts = { alert } });

        Assert.Contains("a900", ScreenText, StringComparison.Ordinal);
        Assert.DoesNotContain("not shown", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void An_alert_that_an_open_alert_inhibits_is_neither_listed_nor_counted()
    {
        var cause = new AlertInfo { Id = "a1", State = AlertState.Firing, Severity = Severity.Critical };
        var symptom = new AlertInfo { Id = "a2", State = AlertState.Firing, Severity = Severity.Warning, Cause = "a1" };

        Assert.Equal([cause], AlertListState.WithoutSymptoms([cause, symptom]));
        Assert.Equal(new AlertCounts { Critical = 1 }, AlertFormatter.Count([cause, symptom]));

        // A filter or a scope can hide the cause.
        Assert.Equal([symptom], AlertListState.WithoutSymptoms([symptom]));
    }

    [Fact]
    public void Each_alert_belongs_to_exactly_one_category()
    {
        var categories = SampleAlerts.CreateFrame().Alerts.ToLookup(AlertListState.GetCategory, a => a.Id);

        Assert.Equal(["a17", "a18", "a12", "", "a3"], categories[AlertCategory.Firing]);
        Assert.Equal(["a9"], categories[AlertCategory.Acknowledged]);
        Assert.Equal(["a15", "a16"], categories[AlertCategory.Muted]);
    }

    [Fact]
    public void Sorts_by_severity_and_recency_with_pending_alerts_last()
    {
        var text = ScreenText;

        Assert.True(text.IndexOf("a18", StringComparison.Ordinal) < text.IndexOf("a17", StringComparison.Ordinal));
        Assert.True(text.IndexOf("a12", StringComparison.Ordinal) < text.IndexOf("swap-storm", StringComparison.Ordinal));
        Assert.DoesNotContain("a9 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_A_toggles_acknowledgment_of_the_selected_alert()
    {
        Press('a');
        Assert.Equal(new AckAlert { Id = "a18" }, DequeueRequest());

        Press(Key.CursorRight);
        Press('a');
        Assert.Equal(new AckAlert { Id = "a9", Undo = true }, DequeueRequest());
    }

    [Theory]
    [InlineData("2h")]
    [InlineData("2 hours")]
    public void Key_M_prompts_for_a_mute_duration_and_reason(string duration)
    {
        Press('m');
        Type($"{duration} moving the rack\n");
        Assert.Equal(new SetMute { AlertId = "a18", ForMs = 7_200_000, Reason = "moving the rack" }, DequeueRequest());

        Press('m');
        Type("soon\n");
        Assert.Empty(_state.PendingCommands);
        Assert.Contains("start with a duration", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Shows_a_chart_for_the_metric_of_the_selected_alert()
    {
        Press(Key.CursorDown);
        var alert = _state.Alerts.Alerts.Single(a => _state.GetRequests().Any(q => q.Key == $"curve {a.Id}"));
        var query = AlertChartData.CreateQuery(alert, SampleFleet.Now.ToUnixTimeMilliseconds())!;
        Assert.Equal(("id-2", "/var"), (query.Node, query.Selectors[0].Attributes["mountpoint"]));
        var response = new HistoryResponse { FromMs = query.FromMs, ToMs = query.ToMs, StepMs = query.StepMs };
        response.Series.Add(new HistorySeries { Unit = "1" });
        for (var ms = query.FromMs; ms < query.ToMs; ms += query.StepMs)
        {
            response.Series[0].Add(ms, 0.93, 0.93, 0.93);
        }

        Assert.DoesNotContain("system.filesystem", ScreenText, StringComparison.Ordinal);
        _state.AlertChartData.Load(alert.Id, response);
        Assert.Contains("system.filesystem.utilization", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Shows_the_warning_of_an_incomplete_chart()
    {
        Press(Key.CursorDown);
        var request = _state.GetRequests().Single(r => r.Request is HistoryQuery);

        _state.Apply(request, new HistoryResponse { StepMs = 1000, Warnings = { "part of the history is unreadable" } });

        Assert.Contains("part of the history is unreadable", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_U_ends_the_mute_of_the_selected_alert()
    {
        Press('u');
        Assert.Contains("the alert was not muted manually", ScreenText, StringComparison.Ordinal);
        Press(Key.CursorRight);
        Press(Key.CursorRight);
        Press(Key.End);
        Press('u');
        Assert.Equal(new EndMute { Id = "s2" }, DequeueRequest());
    }

    [Fact]
    public void Acknowledging_a_pending_alert_shows_an_error()
    {
        Press(Key.End);
        Press('a');

        Assert.Empty(_state.PendingCommands);
        Assert.Contains("cannot acknowledge a pending alert", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rejection_is_shown_until_the_next_key_press()
    {
        _state.SendCommand(new AckAlert { Id = "a17" });
        _state.PendingCommands.Dequeue().OnResponse(new QueryRefused { Text = "permission denied: an operator certificate is required" });
        Assert.Contains("permission denied: an operator certificate is required", ScreenText, StringComparison.Ordinal);
        Press(Key.CursorDown);
        Assert.DoesNotContain("permission denied", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Enter_opens_the_node_live_and_T_opens_it_at_the_firing_time()
    {
        Press(Key.Enter);
        Assert.Equal("id-12", _state.Node.Id);
        Assert.Null(_state.TimeTravel.SelectedTimeMs);

        _state.ShowView<AlertsView>();
        Press('t');
        Assert.Equal(SampleFleet.Now.ToUnixTimeMilliseconds() - 131_000 + 10_000, _state.TimeTravel.SelectedTimeMs!.Value, 1_000.0);
    }

    [Fact]
    public void Enter_on_a_check_alert_opens_the_check()
    {
        var frame = SampleAlerts.CreateFrame(version: 2);
        frame.Alerts[1].NodeId = "service:shop";
        frame.Alerts[1].Node = "shop";
        _state.Alerts.Apply(frame);
        Press(Key.Enter);
        var request = _state.GetRequests().Single(q => q.Request is ChecksPull);
        request.OnResponse(new ChecksFrame { Full = true, Checks = { CreateCheck("api"), CreateCheck("shop") } });
        Assert.Contains("- shop on web-1 -", ScreenText, StringComparison.Ordinal);

        static CheckInfo CreateCheck(string name) => new() { Name = name, HostNode = "web-1", Status = new NodeStatus() };
    }

    [Fact]
    public void The_filter_matches_alert_labels()
    {
        Press('/');
        Type("rack=a2\n");
        var text = ScreenText;

        Assert.Contains("a17", text, StringComparison.Ordinal);
        Assert.DoesNotContain("a18", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Queries_alert_history_only_while_the_view_is_active()
    {
        Assert.Contains(_state.GetRequests(), q => q.Request is AlertsQuery);
        _state.ShowView<NodesView>();
        Assert.DoesNotContain(_state.GetRequests(), q => q.Request is AlertsQuery);
    }

    [Fact]
    public void Requests_a_full_frame_after_a_delta_from_another_seed_incarnation()
    {
        Assert.NotEqual(0ul, GetPullRequest().SeedIncarnation);
        Assert.False(_state.Alerts.Apply(new AlertsFrame { SeedIncarnation = 78, Version = 2 }));
        Assert.Equal((0ul, 0L), (GetPullRequest().SeedIncarnation, GetPullRequest().KnownVersion));

        AlertsPull GetPullRequest() => _state.GetRequests().Select(q => q.Request).OfType<AlertsPull>().Single();
    }

    [Fact]
    public void Applies_changes_and_removals_and_keeps_the_selection()
    {
        Press(Key.CursorDown);
        var delta = new AlertsFrame
        {
            SeedIncarnation = 77,
            Version = 2,
            Removed = { "swap-storm/id-9/" },
            Counts = new AlertCounts { Critical = 1 },
        };
        delta.Alerts.Add(SampleAlerts.CreateFrame().Alerts[1].Clone());
        delta.Alerts[0].State = AlertState.Resolved;
        _state.Alerts.Apply(delta);
        Press('a');

        Assert.Equal("a17", ((AckAlert)DequeueRequest()).Id);
        Assert.DoesNotContain("swap-storm", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_mute_applies_to_the_alert_selected_when_the_prompt_opened()
    {
        Press('m');
        var delta = new AlertsFrame { SeedIncarnation = 77, Version = 2, Counts = new AlertCounts { Critical = 1 } };
        delta.Alerts.Add(SampleAlerts.CreateFrame().Alerts[1].Clone());
        delta.Alerts[0].State = AlertState.Resolved;
        _state.Alerts.Apply(delta);
        _ = ScreenText;
        Type("2h moving the rack\n");
        Assert.Equal("a18", ((SetMute)DequeueRequest()).AlertId);
    }

    [Fact]
    public void The_header_and_node_rows_show_markers_for_firing_alerts()
    {
        SampleStatus.ApplyProblems(_state);
        _state.ShowView<NodesView>();
        var lines = ScreenText.Split('\n');

        Assert.Contains("alerts!2*1", lines[0], StringComparison.Ordinal);
        Assert.Contains(lines, l => l.Contains("!gpu-a002.hall1", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains(" gpu-a008.hall1", StringComparison.Ordinal));
    }

    private object DequeueRequest() => _state.PendingCommands.Dequeue().Request;
}
