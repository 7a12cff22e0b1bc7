using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Tests.Alerts;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class ReportPlannerTests
{
    private const string Monthly = "report { every = month }, zone = Europe/Berlin";

    private readonly List<string> _keys = [];
    private AlertsState _book = new();

    [Fact]
    public void A_receiver_gets_each_month_once_when_it_is_over_in_its_time_zone()
    {
        Assert.Empty(Plan(Monthly, "2026-11-10T12:00Z"));
        Assert.Empty(Plan(Monthly, "2026-11-30T22:59Z"));
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-11-30T23:00Z"));
        Assert.Empty(Plan(Monthly, "2026-11-30T23:01Z"));
        Restart();
        Assert.Empty(Plan(Monthly, "2026-12-01T08:00Z"));
        Assert.Equal(["2026-12"], Plan(Monthly, "2026-12-31T23:00Z"));
    }

    [Fact]
    public void What_fell_due_while_the_seed_was_off_is_sent_when_it_is_back_but_no_more_than_two()
    {
        Plan(Monthly, "2026-06-10T12:00Z");
        Restart();
        Assert.Equal(["2026-10", "2026-11"], Plan(Monthly, "2026-12-03T12:00Z"));
        Assert.Empty(Plan(Monthly, "2026-12-03T12:01Z"));
    }

    [Fact]
    public void Another_time_zone_repeats_no_report()
    {
        Plan(Monthly, "2026-11-10T12:00Z");
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-02T12:00Z"));
        Assert.Empty(Plan("report { every = month, zone = America/Los_Angeles }", "2026-12-02T12:01Z"));
        Assert.Empty(Plan("report { every = month, zone = Pacific/Kiritimati }", "2026-12-02T12:02Z"));
    }

    [Fact]
    public void A_clock_that_was_wrong_for_a_while_stops_no_reports()
    {
        Plan(Monthly, "2036-05-10T12:00Z");
        Assert.Empty(Plan(Monthly, "2026-11-10T12:00Z"));
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-01T12:00Z"));
    }

    [Fact]
    public void A_report_that_a_clock_jump_sent_early_is_sent_again_with_another_key()
    {
        Plan(Monthly, "2026-11-10T12:00Z");
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-02T12:00Z"));
        Assert.Empty(Plan(Monthly, "2026-11-10T12:01Z"));
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-11-30T23:00Z"));
        Assert.Equal(2, _keys.Distinct().Count());
    }

    [Fact]
    public void A_report_waits_for_the_end_of_quiet_hours()
    {
        const string quiet = Monthly + """, quiet { from = "22:00", to = "07:00" }""";
        Plan(quiet, "2026-11-10T12:00Z");
        Assert.Empty(Plan(quiet, "2026-12-01T05:59Z"));
        Assert.Equal(["2026-11"], Plan(quiet, "2026-12-01T06:00Z"));
    }

    private List<string> Plan(string keys, string at)
    {
        var rules = AlertScenario.Read($"receivers.boss {{ {keys} }}");
        var life = new AlertLifecycle(_book);
        var now = new ClockReading(DateTimeOffset.Parse(at, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds(), 1);
        ReportPlanner.Plan(_book, life, rules, now);
        var planned = life.Take().OfType<PagePlanned>().ToList();
        Assert.Equal(planned.Count, planned.DistinctBy(p => p.Key).Count());
        Assert.All(planned, p => Assert.Contains(p.Key, _book.Pages));
        _keys.AddRange(planned.Select(p => p.Key));
        return planned.ConvertAll(p => p.Report.Period);
    }

    private void Restart()
    {
        var saved = _book.ToSnapshot(default);
        _book = new AlertsState();
        _book.Load(saved, default);
    }
}
