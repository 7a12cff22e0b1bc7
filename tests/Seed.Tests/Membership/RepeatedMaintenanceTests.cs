using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Tests.Alerts;

namespace ClusterMonitor.Seed.Tests.Membership;

public sealed class RepeatedMaintenanceTests
{
    private const string Rules = """
        maintenance.updates { nodes { name = "web-*" }, days = "first sunday", from = "02:00", to = "04:00", why = updates }
        """;

    private readonly MembershipState _book = new();
    private readonly AvailabilityTracker _judge;
    private ClockReading _now = At("2026-12-06T01:59:50Z");

    public RepeatedMaintenanceTests()
    {
        _judge = new AvailabilityTracker(_book, new NodeStateMachine("seed-1", AvailabilityTiming.Usual(20_000)));
        _judge.Start(_now);
        Join("web-1");
        Join("db-1");
    }

    [Fact]
    public void A_length_without_a_unit_is_refused_instead_of_becoming_a_whole_day()
    {
        Assert.Null(new Client.MaintenanceDraft("web-*", "sunday", "18:00", "2", "UTC", "").ToCommand("a", "ann", out var problem));
        Assert.Contains("write a unit", problem);
    }

    [Theory]
    [InlineData("role=db", "web-1", "db", true)]
    [InlineData("role=db", "db-1", "web", false)]
    [InlineData("role=db role=cache", "web-1", "cache", true)]
    [InlineData("db-* role=db", "web-1", "db", false)]
    public void The_command_selects_nodes_by_label(string nodes, string name, string role, bool matches)
    {
        var keep = new Client.MaintenanceDraft(nodes, "sunday", "18:00", "2h", "UTC", "").ToCommand("a", "ann", out _)!;
        var plan = AlertScenario.Read($"maintenance.a {{ {keep.Maintenance} }}").Maintenance.Single();
        Assert.Equal(matches, plan.Nodes.Fit(name, new Dictionary<string, string> { ["role"] = role }));
        Assert.Equal(nodes, plan.ToProto(_now.WallMs).Nodes);
    }

    [Fact]
    public void Each_time_the_nodes_that_it_names_may_be_away_until_its_end()
    {
        Assert.Null(Due());
        Announce("2026-12-06T02:00:00Z");
        Announce("2026-12-06T02:00:01Z");
        var set = Assert.Single(Of("web-1"));
        Assert.Equal(
            (At("2026-12-06T04:00Z").WallMs, "updates", "maintenance.updates"), (set.ToMs, set.Why, set.Who));
        Assert.Empty(Of("db-1"));

        _now = At("2026-12-06T04:00:00Z");
        Assert.Null(Due());
        Announce("2027-01-03T02:10:00Z");
        Assert.Equal(2, Of("web-1").Count);
    }

    [Fact]
    public void A_node_that_joins_during_it_may_be_away_too()
    {
        Announce("2026-12-06T02:00:00Z");
        Join("web-2");
        Announce("2026-12-06T02:30:00Z");
        Assert.Single(Of("web-2"));
    }

    [Fact]
    public void An_operator_who_ends_it_early_or_announced_more_has_the_last_word()
    {
        Operate("web-1", 5 * 3_600_000);
        Announce("2026-12-06T02:00:00Z");
        Assert.Single(Of("web-1"));

        Operate("web-1", 0);
        Announce("2026-12-06T02:10:00Z");
        Assert.Equal(2, Of("web-1").Count);
        Assert.Null(_book.FindByName("web-1")!.Ledger.MaintenanceAt(_now.WallMs));
    }

    [Theory]
    [InlineData("""a { days = [friday, saturday], from = "18:00", to = "18:00" }""")]
    [InlineData("""a { days = friday, from = "18:00", to = "18:00" }, b { days = saturday, from = "18:00", for = 1d }""")]
    [InlineData("""a { days = friday, from = "18:00", for = 48h }""")]
    [InlineData("""a { days = saturday, from = "17:00", to = "18:00" }, b { days = "saturday to sunday" }""")]
    public void Windows_that_touch_leave_no_gap(string plans)
    {
        var rules = AlertScenario.Read($"maintenance {{ {plans} }}");
        var node = _book.FindByName("web-1")!;
        _now = At("2026-12-12T17:58:00.500Z");
        Poll();
        _judge.Goodbye(node.Address!, _now);
        for (var second = 0; second < 240; second++)
        {
            _now = new ClockReading(_now.WallMs + 1_000, _now.MonoMs + 1_000);
            _judge.Tick(new NoLinks(), _now);
            Assert.Equal(AvailabilityExpectedOff, node.Facts.State);
            Poll();
        }

        Assert.InRange(node.Ledger.Maintenance.Count, 1, 2);
        Assert.Contains(TimestampFormat.Time(node.Facts.MaintenanceToMs), node.Facts.Reason, StringComparison.Ordinal);

        void Poll() => rules.DueMaintenance(_now.WallMs).ToList().ForEach(due => _judge.Maintenance(due, _now));
    }

    [Fact]
    public void A_window_that_follows_no_other_does_not_start_early()
    {
        _judge.Maintenance(Assert.Single(AlertScenario.Read(Rules).DueMaintenance(_now.WallMs)), _now);
        Assert.Empty(Of("web-1"));
    }

    [Theory]
    [InlineData("days = \"monday to friday\"", "2026-12-09T12:00Z", "2026-12-07T00:00Z", "2026-12-12T00:00Z")]
    [InlineData("days = \"monday to friday\"", "2026-12-06T12:00Z", "2026-12-07T00:00Z", "2026-12-12T00:00Z")]
    [InlineData(
        "days = friday, from = \"18:00\", for = 62h, zone = Europe/Berlin", "2026-10-26T06:00Z", "2026-10-23T16:00Z", "2026-10-26T07:00Z")]
    public void Windows_that_touch_are_listed_as_one(string plan, string now, string from, string to)
    {
        var listed = AlertScenario.Read($"maintenance.a {{ {plan} }}").Maintenance.Single().ToProto(At(now).WallMs);
        Assert.Equal((At(from).WallMs, At(to).WallMs), (listed.FromMs, listed.ToMs));
    }

    [Fact]
    public void The_command_accepts_a_window_of_several_days()
    {
        var keep = new Client.MaintenanceDraft("web-*", "friday", "18:00", "48h", "UTC", "").ToCommand("a", "ann", out _)!;
        var listed = AlertScenario.Read($"maintenance.a {{ {keep.Maintenance} }}").Maintenance.Single().ToProto(_now.WallMs);
        Assert.Equal((At("2026-12-04T18:00Z").WallMs, At("2026-12-06T18:00Z").WallMs), (listed.FromMs, listed.ToMs));
        Assert.Equal("friday 18:00 for 48h, UTC", listed.When);
    }

    [Theory]
    [InlineData("maintenance.x { from = \"02:00\", to = \"04:00\", for = 2d }", "maintenance.x.for and to both set the end")]
    [InlineData("maintenance.x { days = sunday, for = 32d }", "from 1m to 31d")]
    [InlineData("maintenance.x { days = someday }", "maintenance.x.days has \"someday\"")]
    [InlineData("maintenance.x { from = \"2:00\", to = \"04:00\" }", "maintenance.x.from must be a time of the day")]
    [InlineData("maintenance.x { days = sunday, form = \"02:00\" }", "maintenance.x.form is no key")]
    [InlineData("maintenance.x { days = sunday, zone = Mars }", "Europe/Berlin")]
    [InlineData("maintenance.\"a b\" { days = sunday }", "its name must be")]
    [InlineData("quota { \"web-*\" = much }", "it must be a size such as 20TB")]
    [InlineData("receivers.a { report { every = year } }", "receivers.a.report.every is \"year\"")]
    public void A_mistake_is_named(string text, string problem) =>
        Assert.Contains(problem, Assert.Throws<HoconException>(() => AlertScenario.Read(text)).Message, StringComparison.Ordinal);

    private static ClockReading At(string time)
    {
        var ms = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
        return new ClockReading(ms, ms - 1_000_000_000_000);
    }

    private MaintenanceDue? Due() => AlertScenario.Read(Rules).Maintenance.Single().Due(_now.WallMs);

    private void Announce(string at)
    {
        _now = At(at);
        _judge.Maintenance(Due()!, _now);
    }

    private void Operate(string name, long forMs) =>
        _judge.Maintenance(_book.FindByName(name)!, new SetMaintenance { ForMs = forMs, Who = "ann" }, _now);

    private List<MaintenanceSet> Of(string name) => _book.FindByName(name)!.Ledger.Maintenance;

    private void Join(string name) => _judge.Hello(
        new NodeHello { NodeId = "id-" + name, Name = name, Incarnation = 1, StartedMs = 1 },
        new Address("akka.ssl.tcp", "clustermonitor", name, 4100),
        _now,
        out _);
}
