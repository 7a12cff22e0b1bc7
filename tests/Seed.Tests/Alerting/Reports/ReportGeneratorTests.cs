using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

public sealed class ReportGeneratorTests : AkkaTestKit
{
    private static readonly DateTimeOffset Noon = new(2026, 12, 2, 12, 0, 0, TimeSpan.Zero);

    private readonly TestProbe _membership;
    private readonly IActorRef _generator;

    public ReportGeneratorTests()
    {
        _membership = CreateTestProbe();
        ICanTell checks = CreateResponder(new StateTimelines([])), alerts = CreateResponder(new AlertsResponse());
        var sources = new ReportSources(_membership.Ref, checks, alerts, new EmptyNodeHistory(), new ManualTimeProvider(Noon));
        _generator = Sys.ActorOf(Props.Create(() => new ReportGenerator(sources)));
    }

    [Theory]
    [InlineData("2026-13", "", "invalid period \"2026-13\"; expected a month such as 2026-11")]
    [InlineData("2026-11", "Mars", "unknown time zone \"Mars\"")]
    [InlineData("2027-01", "", "January 2027 has not started yet")]
    public void Rejects_an_invalid_period_or_time_zone(string period, string zone, string text)
    {
        _generator.Tell(new ReportQuery { Period = period, Zone = zone }, TestActor);
        Assert.Contains(text, ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Generates_reports_sequentially_and_renders_a_scheduled_report_for_email()
    {
        var query = new ReportQuery { Period = "2026-11", Zone = "Europe/Berlin" };
        _generator.Tell(new GenerateReport(query), TestActor);
        _generator.Tell(new ReportQuery { Period = "2026-W48" }, TestActor);

        var november = _membership.ExpectMsg<StateTimelinesQuery>();
        var requester = _membership.LastSender;
        _membership.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        requester.Tell(new StateTimelines(
            [new StateTimeline("id", "web-1", [new StateInterval(AvailabilityDown, november.FromMs, november.ToMs, "off")])]));
        var generated = ExpectMsg<ReportGenerated>();
        Assert.Equal((query, "November 2026 report: 0.00% availability, 1 outage"), (generated.Query, generated.Report.Subject));

        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new StateTimelines([]));
        Assert.Equal("2026-W48", ExpectMsg<ReportResponse>().Period);
    }

    // In Berlin, clocks move back on October 25, 2026. In São Paulo, clocks moved forward at midnight on November 4, 2018.
    [Theory]
    [InlineData("2026-10", "Europe/Berlin", 31, (31 * 24) + 1)]
    [InlineData("2018-11", "America/Sao_Paulo", 30, (30 * 24) - 1)]
    [InlineData("2026-02", "Asia/Kolkata", 28, 28 * 24)]
    public void Month_has_the_correct_days_and_hours_across_DST_changes(string month, string zone, int days, int hours)
    {
        _generator.Tell(new ReportQuery { Period = month, Zone = zone }, TestActor);
        var query = _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(
            new StateTimelines([new StateTimeline("id", "web-1", [new StateInterval(AvailabilityUp, query.FromMs, query.ToMs, "")])]));
        var node = Assert.Single(ExpectMsg<ReportResponse>().Nodes);
        Assert.Equal(TimeSpan.FromHours(hours), TimeSpan.FromMilliseconds(node.UpMs));
        Assert.Equal(Enumerable.Repeat(1f, days), node.Days);
    }

    [Fact]
    public void Returns_a_source_error_and_continues_with_the_next_report()
    {
        _generator.Tell(new ReportQuery { Period = "2026-11" }, TestActor);
        _generator.Tell(new ReportQuery { Period = "2026-10" }, TestActor);
        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new QueryRefused { Text = "the journal is unavailable" });
        Assert.Equal("the journal is unavailable", ExpectMsg<QueryRefused>().Text);
        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new StateTimelines([]));
        ExpectMsg<ReportResponse>();
    }

    private IActorRef CreateResponder(object response) => Sys.ActorOf(Props.Create(() => new FixedResponseActor(response)));

    private sealed class FixedResponseActor : ReceiveActor
    {
        public FixedResponseActor(object response) => ReceiveAny(_ => Sender.Tell(response));
    }
}
