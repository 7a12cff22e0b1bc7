using ClusterMonitor.Tui.Tests.Terminal;

namespace ClusterMonitor.Tui.Tests.Views.Actions;

/// <summary>Tests the dashboard workflow from an alert to a remote action on the affected node.</summary>
public sealed class RemoteActionTests : WindowTestBase
{
    private readonly FleetRow _node;

    public RemoteActionTests()
        : base(120, 40) => _node = _state.Fleet.Rows.First();

    [Fact]
    public void Restarts_a_failed_unit_from_its_alert_and_shows_the_result()
    {
        RaiseAlert("unit", "nginx.service");
        Type("3x");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains($"nginx.service on {_node.Name}: failed (Result: exit-code)", ScreenText);

        Type("y");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        var command = GetActiveRequest<RunAction>();
        Assert.Equal((_node.Id, "restart", "nginx.service", "a70", 7UL), (command.Node, command.Verb, command.Target, command.Alert,
            command.Ticket));
        Respond(command, new ActionOutput { Id = 7, Next = 1, Lines = { "Reloading" } });
        Assert.Contains("Reloading", ScreenText);
        Respond(GetActiveRequest<ActionNext>(), new ActionOutput { Id = 7, Next = 1, End = new ActionEnd { Text = "active (running)" } });
        Assert.Contains("succeeded: active (running)", ScreenText);
        Assert.Contains("a70 is still firing", ScreenText);

        RaiseAlert("unit", "nginx.service", AlertState.Resolved);
        Assert.Contains("a70 is resolved", ScreenText);
        _window.NewKeyDownEvent(Key.Esc);
        Assert.Equal("alerts", _state.View.Name);
    }

    [Fact]
    public void The_output_view_reports_missing_output_and_shows_the_exit_code_once()
    {
        RaiseAlert("unit", "nginx.service");
        Type("3x");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Type("y");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Respond(GetActiveRequest<RunAction>(), new ActionOutput { Id = 7 });
        Assert.Contains("no output yet", ScreenText);
        Assert.DoesNotContain("filter log", ScreenText);

        Respond(GetActiveRequest<ActionNext>(), new ActionOutput { Id = 7, End = new ActionEnd { ExitCode = 2, Text = "exit code 2" } });
        Assert.Contains("failed with exit code 2 ", ScreenText);
    }

    [Fact]
    public void An_alert_without_a_unit_lists_the_node_actions_with_the_best_match_first()
    {
        RaiseAlert("url", "http://nginx.example/");
        Type("3x");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("alert a70", ScreenText);
        Type("\r");
        Assert.Contains("nginx.service on", ScreenText);
        Type("y");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Equal(("restart", "nginx.service", "a70"), (GetActiveRequest<RunAction>().Verb, GetActiveRequest<RunAction>().Target,
            GetActiveRequest<RunAction>().Alert));
    }

    [Fact]
    public void The_log_key_lists_only_logs_and_explains_if_there_are_none()
    {
        RaiseAlert("application", "nginx");
        Type("3l");
        Respond(GetActiveRequest<ActionsQuery>(), new AllowedActions { Actions = { SampleActions.Allowed.Actions[1] } });
        Assert.Contains("does not allow reading any log", ScreenText);

        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("nginx.service", ScreenText);
        Assert.DoesNotContain("restart", ScreenText);

        Type("1X");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("restart", ScreenText);
    }

    [Theory]
    [InlineData("cron.service", "", "does not allow any action on cron.service")]
    [InlineData("cron.service", "no actions are allowed on this node", "no actions are allowed on this node")]
    public void Shows_the_reason_and_offers_no_action_when_none_is_allowed(string unit, string problem, string reason)
    {
        RaiseAlert("unit", unit);
        Type("3x");
        Respond(GetActiveRequest<ActionsQuery>(), problem.Length > 0 ? new AllowedActions { Problem = problem } : SampleActions.Allowed);
        Assert.Contains(reason, ScreenText);
        Type("y");
        Assert.Equal("Cancel", Assert.Single(_state.Form!.Actions).Name);
        Type("n");
        Assert.Null(_state.Form);
    }

    [Fact]
    public void Killing_a_process_sends_its_PID_and_start_time()
    {
        Type("p");
        SampleViews.LoadProcesses(_state);
        Type("jx");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("process 774 (postgres, user postgres)", ScreenText);
        Assert.Contains("Confirm kill?", ScreenText);
        Type("y");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        var command = GetActiveRequest<RunAction>();
        Assert.Equal(("end", "774"), (command.Verb, command.Target));
        Assert.NotEqual(0, command.StartedMs);
    }

    [Fact]
    public void The_log_view_follows_scrolls_and_filters_output()
    {
        SampleActions.OpenLog(_state);
        Assert.Contains("signal 39", ScreenText);
        Assert.DoesNotContain("signal 0 ", ScreenText);
        _window.NewKeyDownEvent(Key.Home);
        _window.NewKeyDownEvent(Key.PageDown);
        Assert.Contains("signal 0 ", ScreenText);

        // New log lines must not change the scroll position.
        SampleActions.Respond(_state, new ActionOutput { Id = 7, Next = 41, Lines = { "the newest" } });
        Assert.Contains("signal 0 ", ScreenText);
        _window.NewKeyDownEvent(Key.End);
        Assert.Contains("the newest", ScreenText);

        Type("/refused\r");
        Respond(GetActiveRequest<ActionsQuery>(), SampleActions.Allowed);
        Assert.Equal(("refused", true), (GetActiveRequest<RunAction>().Filter, GetActiveRequest<RunAction>().Follow));
    }

    private void RaiseAlert(string attribute, string value, AlertState state = AlertState.Firing)
    {
        var alert = new AlertInfo
        {
            Id = "a70",
            Rule = "unit-failed",
            NodeId = _node.Id,
            Node = _node.Name,
            Text = "unit failed",
            State = state,
            Severity = Severity.Critical,
            Attributes = { [attribute] = value },
        };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        _ = ScreenText;
    }
}
