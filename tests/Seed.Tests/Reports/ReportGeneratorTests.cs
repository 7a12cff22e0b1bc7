using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class ReportGeneratorTests : TestKit
{
    private static readonly DateTimeOffset Noon = new(2026, 12, 2, 12, 0, 0, TimeSpan.Zero);

    private readonly TestProbe _membership;
    private readonly IActorRef _desk;

    public ReportGeneratorTests()
    {
        _membership = CreateTestProbe();
        ICanTell checks = Answers(new StateTimelines([])), alerts = Answers(new AlertsAnswer());
        var sources = new ReportSources(_membership.Ref, checks, alerts, new NoHistory(), new HandClock(Noon));
        _desk = Sys.ActorOf(Props.Create(() => new ReportGenerator(sources)));
    }

    [Theory]
    [InlineData("2026-13", "", "\"2026-13\" is no period; write a month such as 2026-11")]
    [InlineData("2026-11", "Mars", "there is no time zone \"Mars\"")]
    [InlineData("2027-01", "", "January 2027 has not begun")]
    public void A_question_that_makes_no_sense_is_refused_in_words(string period, string zone, string text)
    {
        _desk.Tell(new ReportQuery { Period = period, Zone = zone }, TestActor);
        Assert.Contains(text, ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Reports_are_made_one_after_the_other_and_a_mail_gets_its_own()
    {
        var mail = new Notification("report-2026-11/boss", "boss", NotificationKind.Report, Severity.Info, "", [], Noon);
        _desk.Tell(new GenerateReport(mail, new ReportQuery { Period = "2026-11", Zone = "Europe/Berlin" }), TestActor);
        _desk.Tell(new ReportQuery { Period = "2026-W48" }, TestActor);

        var november = _membership.ExpectMsg<StateTimelinesQuery>();
        var asker = _membership.LastSender;
        _membership.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
        asker.Tell(new StateTimelines(
            [new StateTimeline("id", "web-1", [new StateInterval(AvailabilityDown, november.FromMs, november.ToMs, "off")])]));
        var made = ExpectMsg<SendNotification>().Notification;
        Assert.Equal((mail.Key, "Report about November 2026: 0.00% available, 1 outage"), (made.Key, made.Report!.Subject));

        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new StateTimelines([]));
        Assert.Equal("2026-W48", ExpectMsg<ReportAnswer>().Period);
    }

    // Clocks are set back on 25 October in Berlin, and forward at midnight on 4 November 2018 in São Paulo.
    [Theory]
    [InlineData("2026-10", "Europe/Berlin", 31, (31 * 24) + 1)]
    [InlineData("2018-11", "America/Sao_Paulo", 30, (30 * 24) - 1)]
    [InlineData("2026-02", "Asia/Kolkata", 28, 28 * 24)]
    public void A_month_has_its_days_whatever_clocks_do(string month, string zone, int days, int hours)
    {
        _desk.Tell(new ReportQuery { Period = month, Zone = zone }, TestActor);
        var all = _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new StateTimelines([new StateTimeline("id", "web-1", [new StateInterval(AvailabilityUp, all.FromMs, all.ToMs, "")])]));
        var node = Assert.Single(ExpectMsg<ReportAnswer>().Nodes);
        Assert.Equal(TimeSpan.FromHours(hours), TimeSpan.FromMilliseconds(node.UpMs));
        Assert.Equal(Enumerable.Repeat(1f, days), node.Days);
    }

    [Fact]
    public void What_can_not_be_read_is_an_answer_and_the_next_report_is_made()
    {
        _desk.Tell(new ReportQuery { Period = "2026-11" }, TestActor);
        _desk.Tell(new ReportQuery { Period = "2026-10" }, TestActor);
        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new QueryRefused { Text = "the journal is not available" });
        Assert.Equal("the journal is not available", ExpectMsg<QueryRefused>().Text);
        _membership.ExpectMsg<StateTimelinesQuery>();
        _membership.Reply(new StateTimelines([]));
        ExpectMsg<ReportAnswer>();
    }

    private IActorRef Answers(object answer) => Sys.ActorOf(Props.Create(() => new Always(answer)));

    private sealed class Always : ReceiveActor
    {
        public Always(object answer) => ReceiveAny(_ => Sender.Tell(answer));
    }
}
