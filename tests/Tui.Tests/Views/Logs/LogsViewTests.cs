using ClusterMonitor.Tui.Tests.Terminal;

namespace ClusterMonitor.Tui.Tests.Views.Logs;

public sealed class LogsViewTests() : WindowTestBase(80, 24)
{
    [Fact]
    public void Opens_the_logs_around_a_log_alert_with_its_pattern_and_source()
    {
        var (node, firedMs) = (_state.Fleet.Rows.First(), _state.Clock.SeedNowMs - 3_600_000);
        var alert = new AlertInfo
        {
            Id = "a70",
            NodeId = node.Id,
            State = AlertState.Firing,
            Metric = "log.matches",
            SinceMs = firedMs,
            FiredMs = firedMs,
            Attributes = { ["pattern"] = "timed out", ["source"] = "nginx.service", ["window"] = "30m" },
        };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        Type("3");
        Assert.Contains("a70", ScreenText);

        Type("L");

        var search = GetActiveRequest<LogSearch>();
        Assert.Equal(("timed out", node.Name, "nginx.service"), (search.Text, search.Nodes.Single(), search.Sources.Single()));
        Assert.Equal((firedMs - 1_800_000, firedMs + 60_000), (search.FromMs, search.ToMs));
        _window.NewKeyDownEvent(Key.Esc);
        Assert.Equal("alerts", _state.View.Name);
    }

    [Fact]
    public void Keeps_the_scroll_position_while_following_and_lists_all_warnings()
    {
        var offline = new LogWarning { Kind = "offline", Nodes = { Enumerable.Range(0, 60).Select(i => $"far-{i}") } };
        Type("Lf");
        Respond(GetActiveRequest<LogSearch>(), new LogResults
        {
            Cursor = "next",
            Lines = { Enumerable.Range(0, 50).Select(i => new LogLine { Text = $"line {i}." }) },
            Warnings = { offline },
        });
        Assert.Contains("line 49.", ScreenText);
        Type("\e[H");
        Assert.Contains("line 0.", ScreenText);

        Respond(GetActiveRequest<LogPoll>(), new LogResults
        {
            Cursor = "last",
            Lines = { new LogLine { Text = "new line" } },
            Warnings = { offline },
        });

        Assert.Contains("line 0.", ScreenText);
        Assert.DoesNotContain("far-59", ScreenText);
        Type("e");
        Assert.Contains("far-59", ScreenText);
        _window.NewKeyDownEvent(Key.Esc);
        Assert.Contains("new line", ScreenText);
    }

    [Fact]
    public void Resumes_following_after_a_failover_without_repeating_lines()
    {
        var first = new LogLine { TimeUs = 1, Text = "first line" };
        var offline = new LogWarning { Kind = "offline", Nodes = { "far-1" } };
        Type("Lf");
        Respond(GetActiveRequest<LogSearch>(), new LogResults { Cursor = "a", Lines = { first }, Warnings = { offline } });

        Respond(GetActiveRequest<LogPoll>(), new QueryRefused { Reason = QueryRefusal.NotFound });
        Respond(GetActiveRequest<LogSearch>(), new LogResults { Cursor = "b", Lines = { first, new LogLine(first) { Text = "second" } } });

        Assert.Matches("(?s)live, 2 lines.*lines may be missing.*first line.*second", ScreenText);
        Assert.DoesNotContain("far-1", ScreenText);
    }

    [Theory]
    [InlineData(true, "not available for SNMP devices")]
    [InlineData(false, "does not belong to a monitored node")]
    public void Does_not_offer_logs_for_a_device_or_an_external_check(bool isDevice, string expected)
    {
        var node = _state.Fleet.Rows.First();
        node.Identity.IsDevice = isDevice;
        var alert = new AlertInfo { Id = "a70", NodeId = isDevice ? node.Id : "service:shop", State = AlertState.Firing };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        Type("3");
        Assert.DoesNotContain("L logs", ScreenText);

        Type("L");

        Assert.Equal("alerts", _state.View.Name);
        Assert.Contains(expected, ScreenText);
    }

    [Fact]
    public void A_new_search_does_not_inherit_the_filters_of_an_earlier_selection()
    {
        Type("\rL");
        Assert.Single(GetActiveRequest<LogSearch>().Nodes);
        Type("1L/error\r");
        Assert.Empty(GetActiveRequest<LogSearch>().Nodes);
    }

    [Theory]
    [InlineData(0, "no nodes were searched")]
    [InlineData(1, "wildcards")]
    public void Explains_an_empty_result(int searchedNodes, string expected)
    {
        Type("L/error|fatal\r");
        Respond(GetActiveRequest<LogSearch>(), new LogResults { SearchedNodes = searchedNodes });
        Assert.Contains(expected, ScreenText);
    }

    [Theory]
    [InlineData("3jj", "open  W changes  a ack  m mute  L logs")]
    [InlineData("3j", "open  W changes  F disk  a ack  m mute")]
    [InlineData("\r", "p processes  W changes  m mute  w rule")]
    public void The_footer_fits_the_investigation_keys_in_80_columns(string keys, string expected)
    {
        _state.Alerts.Apply(SampleAlerts.CreateFrame());
        Type(keys);
        Assert.Contains(expected, ScreenText);
    }
}
