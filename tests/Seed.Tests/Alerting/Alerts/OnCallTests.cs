using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class OnCallTests
{
    private const string Preamble = """
        receivers.ann { type = command, run = [true] }
        receivers.bob { type = command, run = [true] }
        receivers.chat { type = command, run = [true] }
        rules.disk { metric = system.filesystem.utilization, above = 90% }
        rules.away { state = [unreachable], severity = critical }
        grouping.repeat = 0s

        """;

    // In Berlin, 02:30 does not exist on 2027-03-28, and occurs twice on 2027-10-31.
    [Theory]
    [InlineData("starts = \"2027-03-28 02:30\"", "2027-03-28T01:30:00Z", "")]
    [InlineData("starts = \"2027-10-31 02:30\"", "2027-10-31T00:30:00Z", "")]
    [InlineData("starts = \"2027-10-31 02:30\"", "2027-10-31T00:30:00Z", ", chat")]
    [InlineData("days = sunday, from = \"9:00\", to = \"17:00\"", "2027-03-28T07:00:00Z", "")]
    [InlineData("days = sunday, from = \"02:30\", to = \"17:00\"", "2027-10-31T00:30:00Z", ", chat")]
    public void A_handover_notifies_the_new_receiver_of_an_open_alert_once(string schedule, string handover, string shared)
    {
        var scenario = new AlertScenario(Preamble + $$"""
            routes = [{ match { {{schedule}}, zone = Europe/Berlin }, receivers = [bob{{shared}}] }, { receivers = [ann{{shared}}] }]
            """).AddNodes("x");
        scenario.StepClock(TimeSpan.FromMilliseconds(ToMs(handover) - 7_200_000 - scenario.WallMs));

        scenario.SetDiskUsage("x", 0.95).Advance(3 * 3600, stepMs: 10_000).Restart(TimeSpan.FromMinutes(1)).Advance(3600, stepMs: 10_000);

        Assert.Equal(["ann", "bob"], scenario.Notifications.Select(n => n.Receiver).Where(name => name != "chat"));
        Assert.Equal(shared.Length > 0 ? 3 : 2, scenario.Notifications.Count);
        Assert.InRange(scenario.Notifications[^1].TimeMs - ToMs(handover), 0, 20_000);

        scenario.SetDiskUsage("x", 0.1).Advance(600, stepMs: 10_000);
        Assert.Equal(
            scenario.Notifications.Select(n => n.Receiver).Distinct().Order(),
            scenario.Notifications.Where(n => n.Kind == (int)NotificationKind.Resolved).Select(n => n.Receiver).Order());
    }

    // The expected times are those of Python's zoneinfo. Dublin and Casablanca have negative daylight saving time.
    [Theory]
    [InlineData("Europe/Dublin", "2027-03-28T01:30", "2027-03-28T01:30Z", "2027-03-28T01:30Z")]
    [InlineData("Europe/Dublin", "2027-10-31T01:30", "2027-10-31T00:30Z", "2027-10-31T01:30Z")]
    [InlineData("Africa/Casablanca", "2025-02-23T02:30", "2025-02-23T01:30Z", "2025-02-23T02:30Z")]
    [InlineData("Australia/Lord_Howe", "2027-04-04T01:45", "2027-04-03T14:45Z", "2027-04-03T15:15Z")]
    public void Skipped_and_repeated_times_follow_the_time_zone_database(string zoneName, string time, string first, string last)
    {
        var (local, zone) = (DateTime.Parse(time, CultureInfo.InvariantCulture), TestTimeZones.Find(zoneName));

        Assert.Equal(ToMs(first), TimeParser.GetFirstOccurrence(local, zone).ToUnixTimeMilliseconds());
        Assert.Equal(ToMs(last), TimeParser.GetLastOccurrence(local, zone).ToUnixTimeMilliseconds());
    }

    [Fact]
    public void An_alert_that_fires_in_a_gap_is_sent_when_the_next_shift_starts()
    {
        var scenario = new AlertScenario(Preamble + "routes = [{ match { starts = 2027-01-05 }, receivers = bob }]").AddNodes("x");
        scenario.StepClock(TimeSpan.FromMilliseconds(ToMs("2027-01-04T23:00:00Z") - scenario.WallMs));

        Assert.Empty(scenario.SetDiskUsage("x", 0.95).Advance(3500, stepMs: 10_000).Notifications);
        Assert.Equal("bob", Assert.Single(scenario.Advance(200, stepMs: 10_000).Notifications).Receiver);
    }

    [Fact]
    public void The_calendar_lists_each_change_and_an_end_date_is_inclusive()
    {
        var calendar = CreateCalendar("""
            { match { severity = critical, starts = 2027-01-06, ends = 2027-01-07, zone = Europe/Berlin }, receivers = bob }
            { match { node = "db-*" }, receivers = chat, continue = on }
            { receivers = ann }
            """);

        const string Usual = "ann (for some nodes or rules: chat)";
        Assert.Equal(
            [
                $"now: {Usual}",
                $"Wed 6 Jan 00:00 Europe/Berlin: critical: bob; warning, info: {Usual}",
                $"Fri 8 Jan 00:00 Europe/Berlin: {Usual}",
            ],
            calendar.Shifts.Select(shift => $"{shift.FromText}: {shift.Receivers}"));
        Assert.Empty(calendar.Warnings);
    }

    [Theory]
    [InlineData("{ match.days = \"monday to friday\", receivers = ann }", "from Sat 9 Jan 00:00 UTC until Mon 11 Jan 00:00 UTC: no route")]
    [InlineData("{ match.days = \"monday to friday\", receivers = ann }, { receivers = [] }", "from Sat 9 Jan")]
    [InlineData("{ match.days = Mon-Fri, receivers = ann }", "from Sat 9 Jan 00:00 UTC until Mon 11 Jan 00:00 UTC")]
    [InlineData("{ match.days = \"monday:friday\", receivers = ann }", "from Sat 9 Jan 00:00 UTC until Mon 11 Jan 00:00 UTC")]
    [InlineData("{ match.days = weekdays, receivers = ann }", "from Sat 9 Jan 00:00 UTC until Mon 11 Jan 00:00 UTC")]
    [InlineData("{ match.days = weekends, receivers = ann }", "notified until Sat 9 Jan 00:00 UTC")]
    [InlineData("{ match { from = \"9:00\", to = \"24:00\" }, receivers = ann }", "from Tue 5 Jan 00:00 UTC until Tue 5 Jan 09:00 UTC")]
    [InlineData("{ match.starts = 2027-01-05, receivers = ann }", "notified until Tue 5 Jan 00:00 UTC")]
    [InlineData("{ match.ends = 2027-01-16, receivers = ann }", "from Sun 17 Jan 00:00 UTC onward")]
    [InlineData("{ match.ends = 2027-01-01, receivers = ann }", "no route matches")]
    [InlineData("{ match.severity = critical, receivers = ann }, { match.days = monday, receivers = bob }", "notified of warning alerts")]
    [InlineData("{ match.ends = 2027-01-20, receivers = ann }", null)]
    [InlineData("{ match.days = monday, receivers = ann }, { match.days = \"tuesday to sunday\", receivers = [] }", null)]
    [InlineData(
        "{ match { from = \"9:00\", to = \"18:00\" }, receivers = ann }, { match { from = \"18:00\", to = \"9:00\" }, receivers = bob }",
        null)]
    public void A_gap_within_two_weeks_is_reported(string routes, string? expected)
    {
        var warnings = CreateCalendar(routes).Warnings;

        Assert.Equal(expected is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(expected!, warning.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void The_time_after_the_last_route_has_ended_is_a_gap() =>
        Assert.True(Assert.Single(CreateCalendar("{ match.ends = 2027-01-01, receivers = ann }").Shifts).IsGap);

    [Theory]
    [InlineData("starts = tomorrow", "starts has invalid value")]
    [InlineData("starts = 2027-02-30", "starts has invalid value")]
    [InlineData("starts = 2027-01-05, ends = 2027-01-04", "ends must be later")]
    [InlineData("from = \"09:00\"", "to must be a time of day")]
    [InlineData("days = someday", "days has invalid value")]
    [InlineData("days = monday, zone = Berlin", "zone has invalid value")]
    [InlineData("zone = UTC", "zone has no effect")]
    public void An_invalid_schedule_names_its_field(string match, string expected) => Assert.Contains(
        expected,
        Assert.Throws<HoconException>(() => CreateCalendar($"{{ match {{ {match} }}, receivers = ann }}")).Message,
        StringComparison.Ordinal);

    private static long ToMs(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private static OnCallCalendar CreateCalendar(string routes) =>
        new(AlertScenario.ParseRules($"{Preamble}routes = [\n{routes}\n]"), ToMs("2027-01-04T12:00:00Z"));
}
