using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Views.Checks;

public sealed class ChecksViewTests : ViewTestBase
{
    public ChecksViewTests()
    {
        var frame = new ChecksFrame { Full = true };
        for (var i = 0; i < 55; i++)
        {
            frame.Checks.Add(new CheckInfo
            {
                Name = $"site-{i}",
                Kind = CheckKind.Http,
                Status = new NodeStatus { State = i == 30 ? AvailabilityDown : AvailabilityUp },
                Locations =
                {
                    Enumerable.Range(0, 6).Select(n => new LocationStatus { Node = $"db-{n}", Result = LocationResult.NotRun }),
                    new LocationStatus { Node = "oslo", Result = LocationResult.Passed },
                    new LocationStatus { Node = "tokyo", Result = LocationResult.Failed },
                },
            });
        }

        Type("2");
        _state.View.GetRequests(_state).First().OnResponse(frame);
    }

    [Fact]
    public void One_key_shows_the_full_reason_and_the_error_in_the_file()
    {
        var status = new NodeStatus { State = AvailabilityDown, Reason = $"TLS handshake failed: {new string('x', 100)}; use http://" };
        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame
        {
            Full = true,
            Problem = "checks.conf:3:1: missing brace",
            Checks = { new CheckInfo { Name = "shop", Status = status } },
        });

        Type("i");

        Assert.Matches("(?s)shop: TLS handshake failed.*use http://.*checks.conf:3:1: missing brace", ScreenText);
    }

    [Theory]
    [InlineData(80, 24, 12)]
    [InlineData(160, 45, 24)]
    public void Skipped_locations_take_no_rows_from_the_list(int width, int height, int rowCount)
    {
        var screen = new Screen(width, height);
        DashboardRenderer.Draw(screen, _state);
        Assert.Equal(rowCount, screen.Dump().Split('\n').Count(line => line.StartsWith("| site-", StringComparison.Ordinal)));
        Assert.Matches(@"\| tokyo .*\n\| oslo .*\n.* 6 skipped", screen.Dump());
    }

    [Fact]
    public void A_check_that_is_up_sorts_above_healthy_ones_while_it_has_an_alert()
    {
        string[] names = ["healthy-site", "slow-site"];
        var checks = names.Select(name => new CheckInfo { Name = name, Status = new NodeStatus { State = AvailabilityUp } });
        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame { Full = true, Checks = { checks } });
        var alert = new AlertInfo { Id = "a1", NodeId = "service:slow-site", State = AlertState.Firing };

        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alert } });
        Assert.Matches("slow-site .*\n. healthy-site", ScreenText);

        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 2 });
        Assert.Matches("healthy-site .*\n. slow-site", ScreenText);
    }

    [Fact]
    public void A_check_that_is_up_sorts_above_healthy_ones_while_it_has_a_warning()
    {
        string[] names = ["healthy-site", "slow-site"];
        var checks = names.Select(name => new CheckInfo { Name = name, Status = new NodeStatus { State = AvailabilityUp } });
        var frame = new ChecksFrame { Full = true, Checks = { checks } };
        frame.Checks[1].HasWarning = true;

        _state.View.GetRequests(_state).First().OnResponse(frame);
        Assert.Matches("slow-site .*\n. healthy-site", ScreenText);

        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame { Checks = { checks } });
        Assert.Matches("healthy-site .*\n. slow-site", ScreenText);
    }

    [Fact]
    public void The_tab_opens_at_the_failing_check()
    {
        Press(Key.End);
        Assert.DoesNotContain("site-30", ScreenText, StringComparison.Ordinal);
        Type("12");
        Assert.Contains("site-30", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_short_outage_marks_its_hour_in_the_history()
    {
        Assert.Contains("LAST 24 h", ScreenText, StringComparison.Ordinal);
        var request = _state.View.GetRequests(_state).Single(r => r.Request is CheckTimelinesQuery);
        var nowMs = _state.Clock.SeedNowMs;
        var up = new CheckPeriod { State = AvailabilityUp, FromMs = nowMs - 7_200_000, ToMs = nowMs - 1000 };
        var down = new CheckPeriod { State = AvailabilityDown, FromMs = up.ToMs, ToMs = nowMs };
        request.OnResponse(new CheckTimelines { Checks = { new CheckTimeline { Check = "site-30", Periods = { up, down } } } });
        var theme = _state.Theme;
        var expected = $" {new string(theme.DotGlyph, 22)}{theme.StateTimelineGlyph}{theme.GetStateGlyph(AvailabilityDown)} ";
        Assert.Contains(expected, ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_edits_the_slow_response_warning()
    {
        Type(":warn-if-slow\n");
        _state.PendingCommands.Dequeue().OnResponse(new ConfigItem { Name = "site-30", Source = ConfigItemSource.Store, Body = "ping=a" });
        Assert.Equal("Warn if slower than", _state.Form?.FieldToFocus?.Label);
    }
}
