namespace ClusterMonitor.Tui.Tests;

/// <summary>From a fault that is seen to the action on its machine.</summary>
public sealed class ActTests : WindowTest
{
    private readonly FleetRow _node;

    public ActTests()
        : base(120, 40) => _node = _state.Fleet.Rows.First();

    [Fact]
    public void A_failed_unit_is_restarted_from_its_alert_and_seen_to_work_with_three_keys()
    {
        Fire("unit", "nginx.service");
        Type("6x");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains($"nginx.service on {_node.Name}: failed (Result: exit-code)", Text);

        Type("y");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        var order = Asked<DoAction>();
        Assert.Equal((_node.Id, "restart", "nginx.service", "a70", 7UL), (order.Node, order.Verb, order.Target, order.Alert, order.Ticket));
        Answer(order, new ActionOutput { Id = 7, Next = 1, Lines = { "Reloading" } });
        Assert.Contains("Reloading", Text);
        Answer(Asked<ActionNext>(), new ActionOutput { Id = 7, Next = 1, End = new ActionEnd { Text = "active (running)" } });
        Assert.Contains("done: active (running)", Text);
        Assert.Contains("a70 still fires", Text);

        Fire("unit", "nginx.service", AlertState.Resolved);
        Assert.Contains("a70 is over", Text);
        _window.NewKeyDownEvent(Key.Esc);
        Assert.Equal("alerts", _state.View.Name);
    }

    [Fact]
    public void An_alert_that_names_no_unit_lists_the_actions_of_its_machine_with_the_likely_one_first()
    {
        Fire("url", "http://nginx.example/");
        Type("6x");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("for a70", Text);
        Type("\r");
        Assert.Contains("nginx.service on", Text);
        Type("y");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        Assert.Equal(("restart", "nginx.service", "a70"), (Asked<DoAction>().Verb, Asked<DoAction>().Target, Asked<DoAction>().Alert));
    }

    [Theory]
    [InlineData("cron.service", "", "but none on cron.service")]
    [InlineData("cron.service", "this machine allows no actions", "this machine allows no actions")]
    public void Where_nothing_is_allowed_nothing_is_offered_and_the_reason_is_shown(string unit, string problem, string reason)
    {
        Fire("unit", unit);
        Type("6x");
        Answer(Asked<ActionsQuery>(), problem.Length > 0 ? new ActionsAllowed { Problem = problem } : SampleActions.Allowed);
        Assert.Contains(reason, Text);
        Type("y");
        Assert.Equal("no", Assert.Single(_state.Form!.Acts).Name);
        Type("n");
        Assert.Null(_state.Form);
    }

    [Fact]
    public void A_process_is_ended_by_number_and_start()
    {
        Type("p");
        SamplePages.Processes(_state);
        Type("jx");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        Assert.Contains("process 774 (postgres) of postgres", Text);
        Type("y");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        var order = Asked<DoAction>();
        Assert.Equal(("end", "774"), (order.Verb, order.Target));
        Assert.NotEqual(0, order.StartedMs);
    }

    [Fact]
    public void A_log_is_followed_filtered_and_read_from_its_end()
    {
        SampleActions.Log(_state);
        Assert.Contains("signal 39", Text);
        Assert.DoesNotContain("signal 0 ", Text);
        _window.NewKeyDownEvent(Key.Home);
        _window.NewKeyDownEvent(Key.PageDown);
        Assert.Contains("signal 0 ", Text);

        // New lines don't move what is read.
        SampleActions.Take(_state, new ActionOutput { Id = 7, Next = 41, Lines = { "the newest" } });
        Assert.Contains("signal 0 ", Text);
        _window.NewKeyDownEvent(Key.End);
        Assert.Contains("the newest", Text);

        Type("/refused\r");
        Answer(Asked<ActionsQuery>(), SampleActions.Allowed);
        Assert.Equal(("refused", true), (Asked<DoAction>().Filter, Asked<DoAction>().Follow));
    }

    private void Fire(string attribute, string value, AlertState state = AlertState.Firing)
    {
        var alert = new AlertInfo
        {
            Id = "a70",
            Rule = "unit-failed",
            NodeId = _node.Id,
            Node = _node.Name,
            Text = "it has failed",
            State = state,
            Severity = Severity.Critical,
            Attributes = { [attribute] = value },
        };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        _ = Text;
    }
}
