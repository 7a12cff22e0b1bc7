using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class RecurringMaintenanceTests
{
    private const string Rules = """
        maintenance.updates { nodes { name = "web-*" }, days = "first sunday", from = "02:00", to = "04:00", reason = updates }
        """;

    private readonly MembershipState _state = new();
    private readonly AvailabilityTracker _tracker;
    private ClockReading _now = ParseClockReading("2026-12-06T01:59:50Z");

    public RecurringMaintenanceTests()
    {
        _tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed-1", FailureDetectionTimeouts.CreateDefault(20_000)));
        _tracker.Start(_now);
        Join("web-1");
        Join("db-1");
    }

    [Fact]
    public void Rejects_a_duration_without_a_unit()
    {
        Assert.Null(new Client.Fleet.MaintenanceDraft("web-*", "sunday", "18:00", "2", "UTC", "").ToCommand("a", "ann", out var error));
        Assert.Contains("include a unit", error);
    }

    [Theory]
    [InlineData("role=db", "web-1", "db", true)]
    [InlineData("role=db", "db-1", "web", false)]
    [InlineData("role=db role=cache", "web-1", "cache", true)]
    [InlineData("db-* role=db", "web-1", "db", false)]
    public void Command_selects_nodes_by_label(string nodes, string name, string role, bool matches)
    {
        var command = new Client.Fleet.MaintenanceDraft(nodes, "sunday", "18:00", "2h", "UTC", "").ToCommand("a", "ann", out _)!;
        var schedule = AlertScenario.ParseRules($"maintenance.a {{ {command.Maintenance} }}").MaintenanceSchedules.Single();
        Assert.Equal(matches, schedule.Nodes.Matches(name, new Dictionary<string, string> { ["role"] = role }));
        Assert.Equal(nodes, schedule.ToProto(_now.WallMs, []).Nodes);
    }

    [Theory]
    [InlineData("on", true)]
    [InlineData("off", false)]
    public void Only_an_enabled_schedule_has_windows(string enabled, bool hasWindows)
    {
        var schedule = AlertScenario.ParseRules($"{Rules}\nmaintenance.updates.enabled = {enabled}").MaintenanceSchedules.Single();
        var during = ParseClockReading("2026-12-06T03:00:00Z").WallMs;
        Assert.Equal(hasWindows, schedule.GetActiveWindow(during) is not null);
        Assert.Equal(hasWindows, schedule.GetUpcomingWindow(_now.WallMs) is not null);
        Assert.Equal(hasWindows, schedule.ToProto(_now.WallMs, []).FromMs > 0);
    }

    [Fact]
    public void Applies_each_occurrence_once_and_only_to_matching_nodes()
    {
        Assert.Null(GetDueMaintenance());
        ApplyDueMaintenanceAt("2026-12-06T02:00:00Z");
        ApplyDueMaintenanceAt("2026-12-06T02:00:01Z");
        var window = Assert.Single(GetWindows("web-1"));
        Assert.Equal(
            (ParseClockReading("2026-12-06T04:00Z").WallMs, "updates", "maintenance.updates"), (window.ToMs, window.Reason, window.User));
        Assert.Empty(GetWindows("db-1"));

        _now = ParseClockReading("2026-12-06T04:00:00Z");
        Assert.Null(GetDueMaintenance());
        ApplyDueMaintenanceAt("2027-01-03T02:10:00Z");
        Assert.Equal(2, GetWindows("web-1").Count);
    }

    [Fact]
    public void Applies_to_a_node_that_joins_during_the_window()
    {
        ApplyDueMaintenanceAt("2026-12-06T02:00:00Z");
        Join("web-2");
        ApplyDueMaintenanceAt("2026-12-06T02:30:00Z");
        Assert.Single(GetWindows("web-2"));
    }

    [Fact]
    public void Manual_maintenance_takes_precedence_over_the_schedule()
    {
        SetManualMaintenance("web-1", 5 * 3_600_000);
        ApplyDueMaintenanceAt("2026-12-06T02:00:00Z");
        Assert.Single(GetWindows("web-1"));

        SetManualMaintenance("web-1", 0);
        ApplyDueMaintenanceAt("2026-12-06T02:10:00Z");
        Assert.Equal(2, GetWindows("web-1").Count);
        Assert.Null(_state.FindByName("web-1")!.History.GetMaintenanceAt(_now.WallMs));
    }

    [Theory]
    [InlineData("""a { days = [friday, saturday], from = "18:00", to = "18:00" }""")]
    [InlineData("""a { days = friday, from = "18:00", to = "18:00" }, b { days = saturday, from = "18:00", for = 1d }""")]
    [InlineData("""a { days = friday, from = "18:00", for = 48h }""")]
    [InlineData("""a { days = saturday, from = "17:00", to = "18:00" }, b { days = "saturday to sunday" }""")]
    public void Adjacent_windows_leave_no_gap(string schedules)
    {
        var rules = AlertScenario.ParseRules($"maintenance {{ {schedules} }}");
        var node = _state.FindByName("web-1")!;
        _now = ParseClockReading("2026-12-12T17:58:00.500Z");
        Poll();
        _tracker.HandleGracefulShutdown(node.Address!, _now);
        for (var second = 0; second < 240; second++)
        {
            _now = new ClockReading(_now.WallMs + 1_000, _now.MonotonicMs + 1_000);
            _tracker.Tick(new NullPeerEvidence(), _now);
            Assert.Equal(AvailabilityExpectedOff, node.Observations.State);
            Poll();
        }

        Assert.InRange(node.History.MaintenanceWindows.Count, 1, 2);
        Assert.Contains(TimestampFormat.Format(node.Observations.MaintenanceToMs), node.Observations.Reason, StringComparison.Ordinal);

        void Poll()
        {
            foreach (var due in rules.GetDueMaintenance(_now.WallMs).ToList())
            {
                _tracker.HandleMaintenance(due, _now);
            }
        }
    }

    [Fact]
    public void Window_without_a_predecessor_does_not_start_early()
    {
        _tracker.HandleMaintenance(Assert.Single(AlertScenario.ParseRules(Rules).GetDueMaintenance(_now.WallMs)), _now);
        Assert.Empty(GetWindows("web-1"));
    }

    [Theory]
    [InlineData("days = \"monday to friday\"", "2026-12-09T12:00Z", "2026-12-07T00:00Z", "2026-12-12T00:00Z")]
    [InlineData("days = \"monday to friday\"", "2026-12-06T12:00Z", "2026-12-07T00:00Z", "2026-12-12T00:00Z")]
    [InlineData(
        "days = friday, from = \"18:00\", for = 62h, zone = Europe/Berlin", "2026-10-26T06:00Z", "2026-10-23T16:00Z", "2026-10-26T07:00Z")]
    public void Lists_adjacent_windows_as_one(string schedule, string now, string from, string to)
    {
        var listed = AlertScenario.ParseRules($"maintenance.a {{ {schedule} }}").MaintenanceSchedules.Single()
            .ToProto(ParseClockReading(now).WallMs, []);
        Assert.Equal((ParseClockReading(from).WallMs, ParseClockReading(to).WallMs), (listed.FromMs, listed.ToMs));
    }

    [Theory]
    [InlineData("on", "in the window", "2026-12-07T00:00Z")]
    [InlineData("on", "not applied yet", "2026-12-07T00:00Z")]
    [InlineData("on", "ended", "2026-12-14T00:00Z")]
    [InlineData("off", "in the window", "2026-12-07T00:00Z")]
    [InlineData("off", "ended", null)]
    public void Lists_the_window_that_the_nodes_are_in(string enabled, string node, string? expectedStart)
    {
        var schedule = AlertScenario.ParseRules($"maintenance.a {{ days = monday, enabled = {enabled} }}").MaintenanceSchedules.Single();
        var nowMs = ParseClockReading("2026-12-07T12:00Z").WallMs;
        (long, long) subject = node switch
        {
            "in the window" => (ParseClockReading("2026-12-08T00:00Z").WallMs, 0),
            "ended" => (0, nowMs - 1_000),
            _ => (0, 0),
        };

        var listed = schedule.ToProto(nowMs, [subject]);

        Assert.Equal(expectedStart is null ? 0 : ParseClockReading(expectedStart).WallMs, listed.FromMs);
        Assert.Equal("monday all day, UTC", listed.When);
    }

    [Fact]
    public void Command_accepts_a_multi_day_window()
    {
        var command = new Client.Fleet.MaintenanceDraft("web-*", "friday", "18:00", "48h", "UTC", "").ToCommand("a", "ann", out _)!;
        var listed = AlertScenario.ParseRules($"maintenance.a {{ {command.Maintenance} }}").MaintenanceSchedules.Single()
            .ToProto(_now.WallMs, []);
        Assert.Equal(
            (ParseClockReading("2026-12-04T18:00Z").WallMs, ParseClockReading("2026-12-06T18:00Z").WallMs), (listed.FromMs, listed.ToMs));
        Assert.Equal("friday 18:00 for 48h, UTC", listed.When);
    }

    [Theory]
    [InlineData("maintenance.x { from = \"02:00\", to = \"04:00\", for = 2d }", "maintenance.x.for cannot be combined with \"to\"")]
    [InlineData("maintenance.x { days = sunday, for = 32d }", "between 1m and 31d")]
    [InlineData("maintenance.x { days = someday }", "maintenance.x.days has invalid value \"someday\"")]
    [InlineData("maintenance.x { from = \"25:00\", to = \"04:00\" }", "maintenance.x.from must be a time of day")]
    [InlineData("maintenance.x { days = sunday, form = \"02:00\" }", "unknown key \"maintenance.x.form\"")]
    [InlineData("maintenance.x { days = sunday, zone = Mars }", "Europe/Berlin")]
    [InlineData("maintenance.\"a b\" { days = sunday }", "name must be")]
    [InlineData("quota { \"web-*\" = much }", "expected a size with an optional direction, such as 20TB")]
    [InlineData("receivers.a { report { every = year } }", "receivers.a.report.every must be one of week, month, got \"year\"")]
    public void Reports_the_cause_of_invalid_config(string text, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => AlertScenario.ParseRules(text)).Message, StringComparison.Ordinal);

    private static ClockReading ParseClockReading(string time)
    {
        var ms = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
        return new ClockReading(ms, ms - 1_000_000_000_000);
    }

    private MaintenanceDue? GetDueMaintenance() =>
        AlertScenario.ParseRules(Rules).MaintenanceSchedules.Single().GetActiveWindow(_now.WallMs);

    private void ApplyDueMaintenanceAt(string time)
    {
        _now = ParseClockReading(time);
        _tracker.HandleMaintenance(GetDueMaintenance()!, _now);
    }

    private void SetManualMaintenance(string name, long forMs) =>
        _tracker.HandleMaintenance(_state.FindByName(name)!, new SetMaintenance { ForMs = forMs, User = "ann" }, _now);

    private List<MaintenanceSet> GetWindows(string name) => _state.FindByName(name)!.History.MaintenanceWindows;

    private void Join(string name) => _tracker.HandleHello(
        new NodeHello { NodeId = "id-" + name, Name = name, Incarnation = 1, StartedMs = 1 },
        new Address("akka.ssl.tcp", "clustermonitor", name, 4100),
        _now,
        out _);
}
