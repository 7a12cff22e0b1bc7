using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Verifies that the legacy <c>notifications</c> journal is imported exactly once.</summary>
public sealed class LegacyNotificationMigratorTests : AlertsActorTestBase
{
    [Fact]
    public void Pending_legacy_notifications_are_sent_once_with_their_original_keys()
    {
        // Recreate the legacy state, in which the notification is accepted in the alert state but undelivered in the outbox.
        string key;
        using (var legacy = new AlertsTestKit(Folder))
        {
            var notification = legacy.FireDiskAlert();
            key = notification.Key;
            legacy.ConfirmDelivery(notification);
            WriteLegacyJournal(
                legacy, new NotificationsSnapshot { Settled = { new NotificationSettled { Key = "old", Delivered = true } } });
            WriteLegacyJournal(
                legacy, CreateQueuedEvent(key), CreateQueuedEvent("done"), new NotificationSettled { Key = "done", Delivered = true });
        }

        using (var upgraded = new AlertsTestKit(Folder))
        {
            var notification = upgraded.ExpectNotification();
            Assert.Equal(
                (key, "ops", NotificationKind.Firing, "critical: web-1: / is 95% full", "i1"),
                (notification.Key, notification.Receiver, notification.Kind, notification.Title, notification.GroupId));
            Assert.Equal("a1", Assert.Single(notification.Alerts).Id);
            upgraded.ConfirmDelivery(notification);
        }

        // The legacy journal is not imported again, and the next notification gets a new key.
        using var restarted = new AlertsTestKit(Folder);
        restarted.RegisterNode();
        restarted.SendSample(0.5);
        var resolved = restarted.ExpectNotification();
        Assert.Equal(NotificationKind.Resolved, resolved.Kind);
        Assert.NotEqual(key, resolved.Key);
    }

    private static NotificationQueued CreateQueuedEvent(string key) => new()
    {
        Key = key,
        Receiver = "ops",
        Kind = (int)NotificationKind.Firing,
        Severity = (int)Severity.Critical,
        Title = "critical: web-1: / is 95 % full",
        Alerts = { new QueuedAlert { Id = "a1", Rule = "disk", Node = "web-1" } },
        AtMs = 1_700_000_000_000,
        GroupId = "i1",
    };

    private static void WriteLegacyJournal(AlertsTestKit kit, params object[] rows)
    {
        var writer = kit.Sys.ActorOf(Props.Create(() => new LegacyJournalWriter()));
        foreach (var row in rows)
        {
            Assert.Equal("written", writer.Ask<string>(row, TimeSpan.FromSeconds(30)).Result);
        }

        kit.Watch(writer);
        kit.Sys.Stop(writer);
        kit.ExpectTerminated(writer, TimeSpan.FromSeconds(30));
    }

    private sealed class LegacyJournalWriter : ReceivePersistentActor
    {
        private IActorRef? _replyTo;

        public LegacyJournalWriter()
        {
            Recover<SnapshotOffer>(_ => { });
            RecoverAny(_ => { });
            Command<NotificationsSnapshot>(state =>
            {
                _replyTo = Sender;
                SaveSnapshot(state);
            });
            Command<SaveSnapshotSuccess>(_ => _replyTo!.Tell("written"));
            Command<NotificationQueued>(PersistAndReply);
            Command<NotificationSettled>(PersistAndReply);
        }

        public override string PersistenceId => "notifications";

        private void PersistAndReply<T>(T row)
        {
            var replyTo = Sender;
            Persist(row, _ => replyTo.Tell("written"));
        }
    }
}
