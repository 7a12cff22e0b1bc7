using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify.Sending;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class AlertsActorTests : AlertLives
{
    private static readonly Address There = new("akka.ssl.tcp", "clustermonitor", "elsewhere", 1);

    private AlertsKit Start(string of = "", ICanTell? peers = null, bool second = false, TimeSpan? tick = null) =>
        Begin(new AlertsKit(Directory.CreateDirectory(Path.Combine(Folder, of)).FullName)
        {
            Peers = peers ?? ActorRefs.Nobody,
            MayBeSecond = second,
            TickEvery = tick ?? TimeSpan.FromMilliseconds(20),
        });

    [Fact]
    public void A_sample_past_the_limit_is_paged_once_and_shown_to_dashboards()
    {
        var life = Start();
        var notification = life.Fire();
        Assert.Equal(("ops", NotificationKind.Firing), (notification.Receiver, notification.Kind));
        Assert.Equal("critical: web-1: / is 95% full", notification.Title);
        Assert.Equal("a1", Assert.Single(notification.Alerts).Id);
        life.Deliver(notification);

        var frame = life.Shown();
        var shown = Assert.Single(frame.Alerts);
        Assert.Equal(("a1", AlertState.Firing, "web-1"), (shown.Id, shown.State, shown.Node));
        Assert.Equal(1, frame.Counts.Critical);
        Assert.Equal(["ops"], shown.Told);

        Assert.Contains(
            "a1 is acknowledged", life.Ask<OperatorDone>(new AckAlert { Id = "a1", Who = "ann" }).Text, StringComparison.Ordinal);
        var pull = new AlertsPull { SeedIncarnation = frame.SeedIncarnation, KnownVersion = frame.Version, MaxWaitMs = 5_000 };
        var next = life.Ask<AlertsFrame>(pull);
        Assert.False(next.Full);
        Assert.Equal("ann", Assert.Single(next.Alerts).Acknowledged.Who);
        Assert.Equal(1, next.Counts.Acknowledged);
    }

    [Fact]
    public void A_seed_that_dies_between_firing_and_sending_sends_the_page_after_its_restart_under_the_same_key()
    {
        var keys = new HashSet<string>();
        var first = Start();
        keys.Add(first.Fire().Key);
        first.Dispose();
        for (var i = 0; i < 3; i++)
        {
            var again = Start();
            keys.Add(again.NextPage().Key);
            again.Dispose();
        }

        Assert.Single(keys);
        var last = Start();
        last.Deliver(last.NextPage());
        last.Dispose();

        // What was delivered is not sent again: the first notification is that of the end.
        var over = Start();
        over.Introduce();
        over.Sample(0.2);
        Assert.Equal(NotificationKind.Resolved, over.NextPage().Kind);
    }

    [Fact]
    public void The_first_answer_after_a_restart_has_the_open_alerts()
    {
        var first = Start();
        first.Deliver(first.Fire());
        first.Dispose();

        var again = Start(tick: TimeSpan.FromHours(1));
        again.AwaitRecovery();
        Assert.Equal("a1", Assert.Single(again.Shown().Alerts).Id);
    }

    [Fact]
    public void A_broken_file_keeps_the_rules_before_it_and_says_where_it_is_broken()
    {
        var life = Start();
        life.Introduce();
        life.File.Text = "rules.disk { metric = a, abovee = 1 }";
        AwaitTrue(() => life.Shown().RulesProblem.StartsWith("rules.conf:1:", StringComparison.Ordinal));
        life.Sample(0.95);
        Assert.NotNull(life.NextPage());
        life.File.Text = AlertScenario.Receivers;
        AwaitTrue(() => life.Shown() is { RulesProblem: "", Counts.Critical: 0 });
        var over = Assert.Single(life.Known());
        Assert.Equal("the rule was removed", over.Ended);
    }

    [Fact]
    public void A_node_that_is_forgotten_takes_its_alerts_along()
    {
        var life = Start();
        life.Introduce();
        life.Sample(0.95);
        AwaitTrue(() => life.Shown().Counts.Critical == 1);
        life.Alerts.Tell(new NodeRemoved("id-1"), ActorRefs.NoSender);
        AwaitTrue(() => life.Shown() is { Counts.Critical: 0, Alerts: [{ Ended: "the node was forgotten" }] });
    }

    [Fact]
    public void A_receiver_that_breaks_is_an_alert_and_ends_when_it_works()
    {
        var life = Start();
        life.Alerts.Tell(new ReceiverFailed("ops", "refused", DateTimeOffset.UnixEpoch), life.Pages.Ref);
        Assert.Equal("boss", life.NextPage().Receiver);
        Assert.Equal("refused", Assert.Single(life.Shown().Troubles).Error);
        life.Alerts.Tell(new ReceiverRecovered("ops"), life.Pages.Ref);
        AwaitTrue(() => life.Shown() is { Troubles.Count: 0, Counts.Critical: 0 });
    }

    [Fact]
    public void Another_seed_goes_on_with_the_alerts_of_the_one_that_spoke_and_tells_nobody_twice()
    {
        var (a, b) = StartTwo();
        var told = a.Fire();

        // The other one shows the same, under the same number, and says nothing of its own.
        b.Sample(0.97);
        AwaitTrue(() => b.Shown() is { Counts.Critical: 1, Alerts: [{ Id: "a1", Told: ["ops"] }] });
        a.Deliver(told);
        AwaitTrue(() => a.Shown() is { Alerts: [{ Id: "a1" }] });

        // It takes over: what was delivered is not told again, and its end is told by whoever speaks then.
        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        b.Introduce();
        b.Sample(0.96);
        b.Sample(0.5);
        var end = b.NextPage();
        Assert.Equal((NotificationKind.Resolved, "ops"), (end.Kind, end.Receiver));
        Assert.NotEqual(told.Key, end.Key);
    }

    [Fact]
    public void A_message_that_the_seed_that_spoke_had_not_delivered_is_sent_by_the_next_one_under_the_same_key()
    {
        var (a, b) = StartTwo();
        var told = a.Fire();
        AwaitTrue(() => b.Shown() is { Alerts: [{ Told: ["ops"] }] });
        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        Assert.Equal(told.Key, b.NextPage().Key);
    }

    [Fact]
    public void Who_fails_and_begins_anew_has_its_rules_again()
    {
        var life = Start();
        life.Introduce();
        life.File.Fails = true;
        AwaitTrue(() => !life.File.Fails);
        life.Introduce();
        AwaitTrue(() =>
        {
            life.Sample(0.95);
            return life.Shown() is { Alerts.Count: 1 };
        });
    }

    [Fact]
    public void What_was_for_a_receiver_that_is_no_more_breaks_nobody()
    {
        var life = Start();
        life.Introduce();
        life.Alerts.Tell(new NotificationEnded("k", "gone", false, "there is no receiver gone"), life.Pages.Ref);
        Assert.Empty(life.Shown().Alerts);
        life.Alerts.Tell(new NotificationEnded("k", "ops", false, "refused"), life.Pages.Ref);
        AwaitTrue(() => life.Shown() is { Alerts.Count: 1 });
    }

    [Fact]
    public void What_another_seed_delivered_is_not_open_any_more_when_this_one_speaks_again()
    {
        var heard = new ConcurrentQueue<AlertsSaid>();
        var seed = Start(peers: new Peers(heard.Enqueue));
        seed.Introduce();
        seed.Alerts.Tell(new PeerAppeared("b"), ActorRefs.NoSender);
        seed.Sample(0.95);
        var told = seed.NextPage();
        AwaitTrue(() => seed.Shown() is { Alerts: [{ Told: ["ops"] }] });

        seed.Alerts.Tell(new LeaderElected("b", There), ActorRefs.NoSender);
        seed.Alerts.Tell(new PeerMessage("b", new AlertsSaid { All = new AlertsSnapshot() }), ActorRefs.NoSender);
        heard.Clear();
        seed.Alerts.Tell(new LeaderElected("a", null), ActorRefs.NoSender);

        AwaitTrue(() => heard.Any(s => s.All is not null));
        Assert.Empty(heard.First(s => s.All is not null).All.Pages);
    }

    [Fact]
    public void A_report_that_is_due_is_sent_once_by_the_seed_that_speaks()
    {
        var b = Start(of: "b", second: true);
        b.File.Text += "\nreceivers.ops.report { every = month }";
        b.Alerts.Tell(new LeaderElected("a", There), ActorRefs.NoSender);
        var thisMonth = ReportPeriod.At(ReportLength.Month, TimeZoneInfo.Utc, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var told = new ReportsTold { Receiver = "ops", UntilMs = thisMonth.Before.FromMs };
        b.AwaitRecovery();
        b.Alerts.Tell(
            new PeerMessage("a", new AlertsSaid { All = new AlertsSnapshot { Reports = { told } } }), ActorRefs.NoSender);
        b.Reports.ExpectMsg<QuotasKnown>(TimeSpan.FromSeconds(30));
        b.Reports.ExpectNoMsg(TimeSpan.FromMilliseconds(500));

        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        var wanted = b.Reports.FishForMessage<GenerateReport>(_ => true, TimeSpan.FromSeconds(30));
        Assert.Equal(thisMonth.Before.Id, wanted.Report.Period);
        var written = wanted.Notification with { Report = new WrittenReport("November", "", "", []) };
        b.Alerts.Tell(new SendNotification(written), ActorRefs.NoSender);
        Assert.Equal("November", b.NextPage().Report!.Subject);

        b.Deliver(written);
        b.Reports.ExpectNoMsg(TimeSpan.FromMilliseconds(500));
        b.Alerts.Tell(new SendNotification(written), ActorRefs.NoSender);
        b.Pages.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    /// <summary>Two seeds that know each other; the first speaks to people.</summary>
    private (AlertsKit First, AlertsKit Second) StartTwo()
    {
        var b = Start(of: "b", second: true);
        var a = Start(of: "a", peers: new Peers(said => b.Alerts.Tell(new PeerMessage("a", said), ActorRefs.NoSender)));
        b.Alerts.Tell(new LeaderElected("a", There), ActorRefs.NoSender);
        b.Introduce();
        a.Alerts.Tell(new PeerAppeared("b"), ActorRefs.NoSender);
        return (a, b);
    }

    /// <summary>What one seed's alerts tell those of others.</summary>
    private sealed class Peers(Action<AlertsSaid> hear) : ICanTell
    {
        public void Tell(object message, IActorRef? sender) => hear((AlertsSaid)((ToPeers)message).Message);
    }
}
