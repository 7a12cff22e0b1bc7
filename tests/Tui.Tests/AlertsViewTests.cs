namespace ClusterMonitor.Tui.Tests;

public sealed class AlertsViewTests : PageTest
{
    public AlertsViewTests()
    {
        _state.Alerts.Apply(SampleAlerts.Frame());
        _state.ShowView<AlertsView>();
    }

    [Fact]
    public void Each_alert_is_on_one_shelf()
    {
        var shelves = SampleAlerts.Frame().Alerts.ToLookup(AlertListState.ShelfOf, a => a.Id);

        Assert.Equal(["a17", "a18", "a12", "", "a3"], shelves[AlertCategory.Firing]);
        Assert.Equal(["a9"], shelves[AlertCategory.Acknowledged]);
        Assert.Equal(["a15", "a16"], shelves[AlertCategory.Silenced]);
    }

    [Fact]
    public void What_is_worst_and_newest_comes_first_and_pending_ones_last()
    {
        var text = Shown;

        Assert.True(text.IndexOf("a18", StringComparison.Ordinal) < text.IndexOf("a17", StringComparison.Ordinal));
        Assert.True(text.IndexOf("a12", StringComparison.Ordinal) < text.IndexOf("swap-storm", StringComparison.Ordinal));
        Assert.DoesNotContain("a9 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_acknowledges_the_selected_one_and_again_takes_it_back()
    {
        Press('a');
        Assert.Equal(new AckAlert { Id = "a18" }, Asked());

        Press(Key.CursorRight);
        Press('a');
        Assert.Equal(new AckAlert { Id = "a9", Undo = true }, Asked());
    }

    [Fact]
    public void M_asks_for_how_long_and_why()
    {
        Press('m');
        Type("2h moving the rack\n");
        Assert.Equal(new SetSilence { AlertId = "a18", ForMs = 7_200_000, Why = "moving the rack" }, Asked());

        Press('m');
        Type("soon\n");
        Assert.Empty(_state.Requests);
        Assert.Contains("for how long?", Shown, StringComparison.Ordinal);
    }

    [Fact]
    public void The_selected_alerts_metric_is_drawn_beside_its_words()
    {
        Press(Key.CursorDown);
        var alert = _state.Alerts.Alerts.Single(a => _state.Questions().Any(q => q.Key == $"curve {a.Id}"));
        var query = AlertCurve.Query(alert, SampleFleet.Now.ToUnixTimeMilliseconds())!;
        Assert.Equal(("id-2", "/var"), (query.Node, query.Selectors[0].Attributes["mountpoint"]));
        var answer = new HistoryAnswer { FromMs = query.FromMs, ToMs = query.ToMs, StepMs = query.StepMs };
        answer.Series.Add(new HistorySeries { Unit = "1" });
        for (var ms = query.FromMs; ms < query.ToMs; ms += query.StepMs)
        {
            answer.Series[0].Add(ms, 0.93, 0.93, 0.93);
        }

        Assert.DoesNotContain("system.filesystem", Shown, StringComparison.Ordinal);
        _state.AlertCurve.Take(alert.Id, answer);
        Assert.Contains("system.filesystem.utilization", Shown, StringComparison.Ordinal);
    }

    [Fact]
    public void U_ends_the_silence_of_the_selected_one()
    {
        Press('u');
        Assert.Contains("no silence holds", Shown, StringComparison.Ordinal);
        Press(Key.CursorRight);
        Press(Key.CursorRight);
        Press(Key.End);
        Press('u');
        Assert.Equal(new EndSilence { Id = "s2" }, Asked());
    }

    [Fact]
    public void What_is_pending_can_not_be_acknowledged_and_says_so()
    {
        Press(Key.End);
        Press('a');

        Assert.Empty(_state.Requests);
        Assert.Contains("it is pending", Shown, StringComparison.Ordinal);
    }

    [Fact]
    public void A_refusal_is_shown_until_the_next_key()
    {
        _state.Ask(new AckAlert { Id = "a17" });
        _state.Requests.Dequeue().Answered(new QueryRefused { Text = "this needs an operator's certificate" });
        Assert.Contains("this needs an operator's certificate", Shown, StringComparison.Ordinal);
        Press(Key.CursorDown);
        Assert.DoesNotContain("this needs", Shown, StringComparison.Ordinal);
    }

    [Fact]
    public void Enter_opens_the_node_as_it_is_and_t_as_it_was_when_it_fired()
    {
        Press(Key.Enter);
        Assert.Equal("id-12", _state.Node.Id);
        Assert.Null(_state.Past.AtMs);

        _state.ShowView<AlertsView>();
        Press('t');
        Assert.Equal(SampleFleet.Now.ToUnixTimeMilliseconds() - 131_000 + 10_000, _state.Past.AtMs!.Value, 1_000.0);
    }

    [Fact]
    public void Enter_on_the_alert_of_a_service_opens_the_service()
    {
        var frame = SampleAlerts.Frame(version: 2);
        frame.Alerts[1].NodeId = "service:shop";
        frame.Alerts[1].Node = "shop";
        _state.Alerts.Apply(frame);
        Press(Key.Enter);
        var question = _state.Questions().Single(q => q.Request is ChecksPull);
        question.Answered(new ChecksFrame { Full = true, Services = { Service("api"), Service("shop") } });
        Assert.Contains("- shop on web-1 -", Shown, StringComparison.Ordinal);

        static ServiceInfo Service(string name) => new() { Name = name, Machine = "web-1", Standing = new NodeStanding() };
    }

    [Fact]
    public void The_filter_looks_at_names_rules_texts_and_labels()
    {
        Press('/');
        Type("rack=a2\n");
        var text = Shown;

        Assert.Contains("a17", text, StringComparison.Ordinal);
        Assert.DoesNotContain("a18", text, StringComparison.Ordinal);
    }

    [Fact]
    public void What_was_is_wanted_only_while_it_is_looked_at()
    {
        Assert.Contains(_state.Questions(), q => q.Request is AlertsQuery);
        _state.ShowView<NodesView>();
        Assert.DoesNotContain(_state.Questions(), q => q.Request is AlertsQuery);
    }

    [Fact]
    public void After_a_frame_that_does_not_follow_everything_is_asked_for()
    {
        Assert.NotEqual(0ul, Pull().SeedIncarnation);
        Assert.False(_state.Alerts.Apply(new AlertsFrame { SeedIncarnation = 78, Version = 2 }));
        Assert.Equal((0ul, 0L), (Pull().SeedIncarnation, Pull().KnownVersion));

        AlertsPull Pull() => _state.Questions().Select(q => q.Request).OfType<AlertsPull>().Single();
    }

    [Fact]
    public void Changes_and_removals_are_applied_and_the_selection_stays()
    {
        Press(Key.CursorDown);
        var change = new AlertsFrame
        {
            SeedIncarnation = 77,
            Version = 2,
            Removed = { "swap-storm/id-9/" },
            Counts = new AlertCounts { Critical = 1 },
        };
        change.Alerts.Add(SampleAlerts.Frame().Alerts[1].Clone());
        change.Alerts[0].State = AlertState.Resolved;
        _state.Alerts.Apply(change);
        Press('a');

        Assert.Equal("a17", ((AckAlert)Asked()).Id);
        Assert.DoesNotContain("swap-storm", Shown, StringComparison.Ordinal);
    }

    [Fact]
    public void A_silence_is_for_the_alert_that_was_selected_when_it_was_begun()
    {
        Press('m');
        var change = new AlertsFrame { SeedIncarnation = 77, Version = 2, Counts = new AlertCounts { Critical = 1 } };
        change.Alerts.Add(SampleAlerts.Frame().Alerts[1].Clone());
        change.Alerts[0].State = AlertState.Resolved;
        _state.Alerts.Apply(change);
        _ = Shown;
        Type("2h moving the rack\n");
        Assert.Equal("a18", ((SetSilence)Asked()).AlertId);
    }

    [Fact]
    public void Nodes_and_header_carry_marks_of_what_fires()
    {
        _state.ShowView<NodesView>();
        var lines = Shown.Split('\n');

        Assert.Contains("!2  *1", lines[0], StringComparison.Ordinal);
        Assert.Contains(lines, l => l.Contains("!gpu-a002.hall1", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains(" gpu-a008.hall1", StringComparison.Ordinal));
    }

    private object Asked() => _state.Requests.Dequeue().Request;
}
