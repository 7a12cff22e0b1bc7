using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertsActorTests : AlertsActorTestBase
{
    private static readonly Address RemoteAddress = new("akka.ssl.tcp", "clustermonitor", "elsewhere", 1);

    private AlertsTestKit Start(
        string subdirectory = "", bool mayBeFollower = false, TimeSpan? tickInterval = null) =>
            Track(new AlertsTestKit(Directory.CreateDirectory(Path.Combine(Folder, subdirectory)).FullName)
            {
                MayBeFollower = mayBeFollower,
                TickInterval = tickInterval ?? TimeSpan.FromMilliseconds(20),
            });

    [Fact]
    public void Sample_above_the_threshold_sends_a_notification_and_updates_dashboards()
    {
        var kit = Start();
        var notification = kit.FireDiskAlert();
        Assert.Equal(("ops", NotificationKind.Firing), (notification.Receiver, notification.Kind));
        Assert.Equal("critical: web-1: / is 95% full", notification.Title);
        Assert.Equal("a1", Assert.Single(notification.Alerts).Id);
        kit.ConfirmDelivery(notification);
        WaitUntil(() => kit.GetFrame() is { Alerts: [{ Notified.Count: > 0 }] });

        var frame = kit.GetFrame();
        var alert = Assert.Single(frame.Alerts);
        Assert.Equal(("a1", AlertState.Firing, "web-1"), (alert.Id, alert.State, alert.Node));
        Assert.Equal(1, frame.Counts.Critical);
        Assert.Equal(["ops"], alert.Notified);

        Assert.Contains(
            "Acknowledged a1", kit.Ask<CommandSucceeded>(new AckAlert { Id = "a1", User = "ann" }).Text, StringComparison.Ordinal);
        var pull = new AlertsPull { SeedIncarnation = frame.SeedIncarnation, KnownVersion = frame.Version, MaxWaitMs = 5_000 };
        var next = kit.Ask<AlertsFrame>(pull);
        Assert.False(next.Full);
        Assert.Equal("ann", Assert.Single(next.Alerts).Acknowledged.User);
        Assert.Equal(1, next.Counts.Acknowledged);
    }

    [Fact]
    public void A_seed_that_steps_down_receives_the_alerts_that_it_missed()
    {
        var link = Start("link").FleetProbe;
        var a = Start("a");
        var b = Start("b");
        a.FireDiskAlert();
        b.AwaitRecovery();

        a.Alerts.Tell(new PeerConnected("b", link.Ref), ActorRefs.NoSender);
        ExpectMessage(message => message.Full is not null);
        b.Alerts.Tell(new PeerConnected("a", link.Ref), ActorRefs.NoSender);

        b.Alerts.Tell(new LeaderElected("a", RemoteAddress), ActorRefs.NoSender);
        a.Alerts.Tell(new PeerMessage("b", ExpectMessage(message => message.SnapshotRequested)), ActorRefs.NoSender);
        b.Alerts.Tell(new PeerMessage("a", ExpectMessage(message => message.Full is not null)), ActorRefs.NoSender);

        Assert.Equal("a1", Assert.Single(b.GetAllAlerts()).Id);

        AlertsUpdate ExpectMessage(Predicate<AlertsUpdate> isMatch) => link.FishForMessage(isMatch, TimeSpan.FromSeconds(90));
    }

    [Fact]
    public void Resends_an_undelivered_notification_with_the_same_key_after_a_restart()
    {
        var keys = new HashSet<string>();
        var first = Start();
        keys.Add(first.FireDiskAlert().Key);
        first.Dispose();
        for (var i = 0; i < 3; i++)
        {
            var restarted = Start();
            keys.Add(restarted.ExpectNotification().Key);
            restarted.Dispose();
        }

        Assert.Single(keys);
        var last = Start();
        last.ConfirmDelivery(last.ExpectNotification());
        last.Dispose();

        // A delivered notification is not resent, so the next notification is the resolution.
        var resolved = Start();
        resolved.RegisterNode();
        resolved.SendSample(0.2);
        Assert.Equal(NotificationKind.Resolved, resolved.ExpectNotification().Kind);
    }

    [Fact]
    public void First_response_after_a_restart_includes_the_open_alerts()
    {
        var first = Start();
        first.ConfirmDelivery(first.FireDiskAlert());
        first.Dispose();

        var restarted = Start(tickInterval: TimeSpan.FromHours(1));
        restarted.AwaitRecovery();
        Assert.Equal("a1", Assert.Single(restarted.GetFrame().Alerts).Id);
    }

    [Fact]
    public void Pausing_a_rule_is_not_reported_as_its_removal()
    {
        var kit = Start();
        kit.RegisterNode();
        kit.SendSample(0.95);
        Assert.NotNull(kit.ExpectNotification());

        kit.File.Text += "\nrules.disk.enabled = off";

        WaitUntil(() => kit.GetAllAlerts().Single().Ended.Length > 0);
        Assert.EndsWith(": rule disk paused", kit.GetAllAlerts().Single().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_rules_file_keeps_the_previous_rules_and_reports_the_error_position()
    {
        var kit = Start();
        kit.RegisterNode();
        kit.File.Text = "rules.disk { metric = a, abovee = 1 }";
        WaitUntil(() => kit.GetFrame().RulesProblem.StartsWith("rules.conf:1:", StringComparison.Ordinal));
        kit.SendSample(0.95);
        Assert.NotNull(kit.ExpectNotification());
        kit.File.Text = AlertScenario.Receivers;
        WaitUntil(() => kit.GetFrame() is { RulesProblem: "", Counts.Critical: 0 });
        var resolved = Assert.Single(kit.GetAllAlerts());
        Assert.Equal("rule removed", resolved.Ended);
        Assert.Equal($"{resolved.Node}: rule {resolved.Rule} removed", resolved.Text);
    }

    [Fact]
    public void Removing_a_node_resolves_its_alerts()
    {
        var kit = Start();
        kit.RegisterNode();
        kit.SendSample(0.95);
        WaitUntil(() => kit.GetFrame().Counts.Critical == 1);
        kit.Alerts.Tell(new NodeRemoved("id-1"), ActorRefs.NoSender);
        WaitUntil(() => kit.GetFrame() is { Counts.Critical: 0, Alerts: [{ Ended: "node removed" }] });
    }

    [Fact]
    public void Removing_a_node_removes_its_pending_alerts()
    {
        var kit = Start();
        kit.File.Text = "rules.slow { metric = system.filesystem.utilization, above = 10%, for = 1h }";
        kit.RegisterNode();
        kit.SendSample(0.5);
        WaitUntil(() => kit.GetFrame().Alerts is [{ State: AlertState.Pending }]);
        kit.Alerts.Tell(new NodeRemoved("id-1"), ActorRefs.NoSender);
        WaitUntil(() => kit.GetFrame().Alerts.Count == 0);
    }

    [Fact]
    public void Receiver_failure_raises_an_alert_that_resolves_on_recovery()
    {
        var kit = Start();
        kit.Answer(kit.FireDiskAlert(), DeliveryResult.Rejected("refused"));
        Assert.Equal("boss", kit.ExpectNotification().Receiver);
        Assert.Equal("refused", Assert.Single(kit.GetFrame().ReceiverErrors).Error);

        kit.Alerts.Tell(new AlertsUpdate { Tested = new ReceiverTested { Receiver = "ops", Recipients = { "" } } }, ActorRefs.NoSender);
        kit.ConfirmDelivery(kit.ExpectNotification());

        WaitUntil(() => kit.GetFrame() is { ReceiverErrors.Count: 0, Counts.Critical: 1 });
    }

    [Fact]
    public void Follower_passes_a_successful_test_to_the_leader()
    {
        var (a, b) = StartLeaderAndFollower();
        b.Alerts.Tell(
            new PeerConnected("a", new FakePeers(message => a.Alerts.Tell(new PeerMessage("b", message), ActorRefs.NoSender))),
            ActorRefs.NoSender);
        var rejected = a.FireDiskAlert();
        a.Answer(rejected, DeliveryResult.Rejected("refused"));
        Assert.Equal("boss", a.ExpectNotification().Receiver);
        WaitUntil(() => b.GetFrame().ReceiverErrors is [{ Receiver: "ops", Error: "refused" }]);

        b.Alerts.Tell(new AlertsUpdate { Tested = new ReceiverTested { Receiver = "ops", Recipients = { "" } } }, ActorRefs.NoSender);

        Assert.Equal(rejected.Key, a.ExpectNotification().Key);
    }

    [Fact]
    public void New_leader_takes_over_alerts_without_resending_delivered_notifications()
    {
        var (a, b) = StartLeaderAndFollower();
        var sent = a.FireDiskAlert();

        // The follower shows the same alert with the same ID and sends no notifications.
        b.SendSample(0.97);
        a.ConfirmDelivery(sent);
        WaitUntil(() => b.GetFrame() is { Counts.Critical: 1, Alerts: [{ Id: "a1", Notified: ["ops"] }] });

        // After failover, the new leader sends the resolution and does not resend the delivered notification.
        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        b.RegisterNode();
        b.SendSample(0.96);
        b.SendSample(0.5);
        var resolution = b.ExpectNotification();
        Assert.Equal((NotificationKind.Resolved, "ops"), (resolution.Kind, resolution.Receiver));
        Assert.NotEqual(sent.Key, resolution.Key);
    }

    [Fact]
    public void New_leader_sends_an_undelivered_notification_with_the_same_key()
    {
        var (a, b) = StartLeaderAndFollower();
        var sent = a.FireDiskAlert();
        WaitUntil(() => b.GetFrame() is { Alerts: [{ Notified: [], Deliveries: [{ State: DeliveryState.Sending }] }] });
        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        Assert.Equal(sent.Key, b.ExpectNotification().Key);
    }

    [Fact]
    public void Reloads_the_rules_after_an_actor_restart()
    {
        var kit = Start();
        kit.RegisterNode();
        kit.File.ThrowOnNextPoll = true;
        WaitUntil(() => !kit.File.ThrowOnNextPoll);
        kit.RegisterNode();
        WaitUntil(() =>
        {
            kit.SendSample(0.95);
            return kit.GetFrame() is { Alerts.Count: 1 };
        });
    }

    [Fact]
    public void Reelected_leader_drops_pending_notifications_delivered_by_another_seed()
    {
        var peerMessages = new ConcurrentQueue<AlertsUpdate>();
        var seed = Start();
        seed.RegisterNode();
        seed.Alerts.Tell(new PeerConnected("b", new FakePeers(peerMessages.Enqueue)), ActorRefs.NoSender);
        seed.SendSample(0.95);
        var sent = seed.ExpectNotification();
        WaitUntil(() => seed.GetFrame() is { Alerts: [{ Notified: [], Deliveries: [{ State: DeliveryState.Sending }] }] });

        seed.Alerts.Tell(new LeaderElected("b", RemoteAddress), ActorRefs.NoSender);
        seed.Alerts.Tell(new PeerMessage("b", new AlertsUpdate { Full = new AlertsSnapshot() }), ActorRefs.NoSender);
        peerMessages.Clear();
        seed.Alerts.Tell(new LeaderElected("a", null), ActorRefs.NoSender);

        WaitUntil(() => peerMessages.Any(s => s.Full is not null));
        Assert.Empty(peerMessages.First(s => s.Full is not null).Full.Notifications);
    }

    [Fact]
    public void Due_report_is_sent_once_and_only_by_the_leader()
    {
        var b = Start(subdirectory: "b", mayBeFollower: true);
        b.File.Text += "\nreceivers.ops.report { every = month }";
        b.Alerts.Tell(new LeaderElected("a", RemoteAddress), ActorRefs.NoSender);
        var thisMonth = ReportPeriod.FromTimestamp(
            ReportPeriodKind.Month, TimeZoneInfo.Utc, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var sent = new ReportsSent { Receiver = "ops", UntilMs = thisMonth.Previous.FromMs };
        b.AwaitRecovery();
        b.Alerts.Tell(
            new PeerMessage("a", new AlertsUpdate { Full = new AlertsSnapshot { Reports = { sent } } }), ActorRefs.NoSender);
        b.ReportProbe.ExpectMsg<QuotasUpdated>(TimeSpan.FromSeconds(30));
        b.ReportProbe.ExpectNoMsg(TimeSpan.FromMilliseconds(500));

        b.Alerts.Tell(new LeaderElected("b", null), ActorRefs.NoSender);
        var reportRequest = b.ReportProbe.FishForMessage<GenerateReport>(_ => true, TimeSpan.FromSeconds(30));
        Assert.Equal(thisMonth.Previous.Id, reportRequest.Query.Period);
        var generated = new ReportGenerated(reportRequest.Query, new RenderedReport("November", "", "", []));
        b.Alerts.Tell(generated, ActorRefs.NoSender);
        var notification = b.ExpectNotification();
        Assert.Equal("November", notification.Report!.Subject);

        b.ConfirmDelivery(notification);
        b.ReportProbe.ExpectNoMsg(TimeSpan.FromMilliseconds(500));
        b.Alerts.Tell(generated, ActorRefs.NoSender);
        b.NotificationProbe.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    /// <summary>Starts two connected seeds, of which the first is the leader.</summary>
    private (AlertsTestKit First, AlertsTestKit Second) StartLeaderAndFollower()
    {
        var b = Start(subdirectory: "b", mayBeFollower: true);
        var a = Start(subdirectory: "a");
        var link = new FakePeers(update => b.Alerts.Tell(new PeerMessage("a", update), ActorRefs.NoSender));
        b.Alerts.Tell(new LeaderElected("a", RemoteAddress), ActorRefs.NoSender);
        b.RegisterNode();
        a.Alerts.Tell(new PeerConnected("b", link), ActorRefs.NoSender);
        return (a, b);
    }

    /// <summary>Intercepts the replication messages that the alerts actor sends to peer seeds.</summary>
    private sealed class FakePeers(Action<AlertsUpdate> onMessage) : ICanTell
    {
        public void Tell(object message, IActorRef? sender) => onMessage((AlertsUpdate)message);
    }
}
