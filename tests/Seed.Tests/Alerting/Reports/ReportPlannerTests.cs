using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

public sealed class ReportPlannerTests
{
    private const string Monthly = "report { every = month }, zone = Europe/Berlin";

    private readonly List<string> _keys = [];
    private AlertsState _state = new();

    [Fact]
    public void Plans_each_monthly_report_once_at_month_end_in_the_receiver_time_zone()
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
    public void Plans_at_most_two_missed_reports_after_seed_downtime()
    {
        Plan(Monthly, "2026-06-10T12:00Z");
        Restart();
        Assert.Equal(["2026-10", "2026-11"], Plan(Monthly, "2026-12-03T12:00Z"));
        Assert.Empty(Plan(Monthly, "2026-12-03T12:01Z"));
    }

    [Fact]
    public void Changing_the_time_zone_does_not_repeat_a_report()
    {
        Plan(Monthly, "2026-11-10T12:00Z");
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-02T12:00Z"));
        Assert.Empty(Plan("report { every = month, zone = America/Los_Angeles }", "2026-12-02T12:01Z"));
        Assert.Empty(Plan("report { every = month, zone = Pacific/Kiritimati }", "2026-12-02T12:02Z"));
    }

    [Fact]
    public void Resumes_reports_after_a_future_clock_is_corrected()
    {
        Plan(Monthly, "2036-05-10T12:00Z");
        Assert.Empty(Plan(Monthly, "2026-11-10T12:00Z"));
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-01T12:00Z"));
    }

    [Fact]
    public void Resends_a_report_with_a_new_key_when_a_clock_jump_sent_it_early()
    {
        Plan(Monthly, "2026-11-10T12:00Z");
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-12-02T12:00Z"));
        Assert.Empty(Plan(Monthly, "2026-11-10T12:01Z"));
        Assert.Equal(["2026-11"], Plan(Monthly, "2026-11-30T23:00Z"));
        Assert.Equal(2, _keys.Distinct().Count());
    }

    [Fact]
    public void Defers_a_report_until_quiet_hours_end()
    {
        const string quiet = Monthly + """, quiet { from = "22:00", to = "07:00" }""";
        Plan(quiet, "2026-11-10T12:00Z");
        Assert.Empty(Plan(quiet, "2026-12-01T05:59Z"));
        Assert.Equal(["2026-11"], Plan(quiet, "2026-12-01T06:00Z"));
    }

    private List<string> Plan(string receiverConfig, string time)
    {
        var rules = AlertScenario.ParseRules($"receivers.boss {{ {receiverConfig} }}");
        var events = new AlertEventLog(_state);
        var now = new ClockReading(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds(), 1);
        foreach (var e in ReportPlanner.Plan(_state, rules, now))
        {
            events.Emit(e, now);
        }

        var planned = events.Drain().OfType<NotificationPlanned>().ToList();
        Assert.Equal(planned.Count, planned.DistinctBy(p => p.Key).Count());
        Assert.All(planned, p => Assert.Contains(p.Key, _state.Notifications.Pending));
        _keys.AddRange(planned.Select(p => p.Key));
        return planned.ConvertAll(p => p.Report.Period);
    }

    private void Restart()
    {
        var snapshot = _state.ToSnapshot(default);
        _state = new AlertsState();
        _state.Load(snapshot, default);
    }
}
