namespace ClusterMonitor.Tui.Tests.Views;

public sealed class ChangesViewTests : ViewTestBase
{
    private ChangesQuery Query => (ChangesQuery)_state.View.GetRequests(_state).Single().Request;

    [Fact]
    public void Opens_at_the_time_of_the_alert_and_returns_to_live_alerts()
    {
        var node = _state.Fleet.Rows.First();
        var firedMs = _state.Clock.SeedNowMs - 300_400;
        var alert = new AlertInfo { Id = "a1", NodeId = node.Id, State = AlertState.Firing, SinceMs = firedMs - 60_000, FiredMs = firedMs };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alert } });
        Type("3");
        Type("W");
        Assert.Equal(new ChangesQuery { Node = node.Id, AtMs = firedMs, WindowMs = 660_000 }, Query);
        Type("L");
        var search = (LogSearch)_state.View.GetRequests(_state).Single().Request;
        Assert.Equal((node.Name, firedMs + 60_000), (search.Nodes.Single(), search.ToMs));
        Press(Key.Esc);
        Press(Key.Esc);
        Assert.Equal(("alerts", false), (_state.View.Name, _state.TimeTravel.IsActive));
    }

    [Fact]
    public void The_alert_of_a_check_without_a_node_opens_the_changes_of_the_check()
    {
        var alert = new AlertInfo { Id = "a70", NodeId = "service:shop", State = AlertState.Firing };
        _state.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } });
        Type("3");
        Assert.Contains("a70", ScreenText, StringComparison.Ordinal);
        Type("W");
        Assert.Equal(("shop", ""), (Query.Check, Query.Node));
    }

    [Fact]
    public void Marks_are_drawn_on_the_charts_of_a_node()
    {
        Type("\n");
        var request = _state.GetRequests().Single(candidate => candidate.Request is NodeEventsQuery);
        var mark = new ChangeEvent { TimeMs = _state.Clock.ViewTimeMs - 10_000, Kind = ChangeEventKind.Mark, Subject = "deploy v2" };
        _state.Apply(request, new NodeEventList { Events = { new NodeEvent { Event = mark } } });

        Assert.Equal(_state.Node.Id, ((NodeEventsQuery)request.Request).Node);
        Assert.Contains("deploy v2 ^", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_mark_keeps_its_version()
    {
        Type("\n");
        var request = _state.GetRequests().Single(candidate => candidate.Request is NodeEventsQuery);
        var subject = $"deploy {new string('x', 180)} 2.8.1";
        var mark = new ChangeEvent { TimeMs = _state.Clock.ViewTimeMs - 10_000, Kind = ChangeEventKind.Mark, Subject = subject };
        _state.Apply(request, new NodeEventList { Events = { new NodeEvent { Event = mark } } });

        Assert.Matches(@"~x+ 2\.8\.1 \^", ScreenText);
    }

    [Theory]
    [InlineData("v", @" 3 marks: v1, v2, v3 \^")]
    [InlineData("deploy the shop to all web nodes, version ", @" 3 marks \(see :events\)[^^]*\^")]
    public void Marks_that_are_close_together_share_a_label(string prefix, string expected)
    {
        Type("\n");
        var request = _state.GetRequests().Single(candidate => candidate.Request is NodeEventsQuery);
        var marks = Enumerable.Range(1, 3).Select(age => new NodeEvent
        {
            Event = new() { TimeMs = _state.Clock.ViewTimeMs - (age * 2_000), Kind = ChangeEventKind.Mark, Subject = $"{prefix}{4 - age}" },
        });
        _state.Apply(request, new NodeEventList { Events = { marks } });

        Assert.Matches(expected, ScreenText);
    }

    [Fact]
    public void The_event_list_shows_the_full_text_of_the_selected_mark()
    {
        var subject = $"deploy {string.Join(' ', Enumerable.Repeat("shop", 30))} 2.8.1";
        var mark = new ChangeEvent { TimeMs = _state.Clock.SeedNowMs, Kind = ChangeEventKind.Mark, Subject = subject, Text = subject };
        _state.Events.SetNodeEvents(new NodeEventList { Events = { new NodeEvent { Event = mark } } });
        Type("7/deploy\n");

        Assert.Contains("2.8.1", string.Join('\n', Draw(80, 24)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_event_of_a_check_opens_the_check_at_its_time()
    {
        var firedMs = (_state.Clock.SeedNowMs / 1000 * 1000) - 3_600_000;
        var alert = new AlertInfo { Id = "a70", NodeId = "service:shop", Node = "shop", Text = "sluggish", FiredMs = firedMs };
        alert.State = AlertState.Firing;
        _state.Events.AppendAlerts(_state.Events.CreateAlertsQuery(0, _state.Clock.SeedNowMs), new AlertsResponse { Alerts = { alert } });
        Type("7/sluggish\n");
        Assert.Contains("shop", ScreenText, StringComparison.Ordinal);
        Type("\n");

        Assert.Equal(("checks", firedMs + 10_000), (_state.View.Name, _state.TimeTravel.SelectedTimeMs));
    }

    [Fact]
    public void Follows_time_travel_without_showing_the_previous_result()
    {
        Type("\nW");
        SampleChanges.Load(_state);
        Assert.Contains("pg_dump", ScreenText, StringComparison.Ordinal);
        Press(Key.CursorLeft);
        Assert.Equal(_state.TimeTravel.SelectedTimeMs, Query.AtMs);
        Assert.DoesNotContain("pg_dump", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Package_changes_are_collapsed_until_they_are_expanded()
    {
        Type("W");
        SampleChanges.Load(_state);
        Assert.Matches(@"restarted.*\n.*20 package changes.*\n.*\n.*Processes and containers", ScreenText);
        Type("e");
        Assert.Contains("package lib19 upgraded", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_leak_and_an_earlier_slowdown_precede_the_events_and_a_disk_scan_follows_them()
    {
        var changes = SampleChanges.Create();
        changes.Consumers.Add(Enumerable.Range(0, 50).Select(i => $"largest: /directory{i}"));
        changes.Workloads.Add(new BusyWorkload { Text = "program leak memory", SinceMs = changes.FromMs });
        changes.Metrics.Add(new MetricChange { Text = "latest", SinceMs = changes.ToMs });
        changes.Metrics.Add(
            new MetricChange { Text = "earlier", SinceMs = changes.FromMs - 1, UntilMs = changes.ToMs, PrecededBy = { "job dump" } });
        Type("W");
        _state.View.GetRequests(_state).Single().OnResponse(changes);

        Assert.Matches(
            @"(?s)program leak memory.*earlier, from \S+ \(before this window\) until .*job dump.*Events.*restarted", ScreenText);
    }

    [Theory]
    [InlineData("3")]
    [InlineData("9")]
    [InlineData("L")]
    public void The_now_key_returns_to_live_data_in_views_without_time_travel(string viewKey)
    {
        Type($"\nW[{viewKey}");
        Assert.True(_state.TimeTravel.IsActive);
        Type("n");
        Assert.False(_state.TimeTravel.IsActive);
        Assert.Null(_state.Form);
    }
}
