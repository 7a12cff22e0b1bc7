using ClusterMonitor.Seed.Tests.Alerts;

namespace ClusterMonitor.Seed.Tests.Upgrade;

/// <summary>The journal <c>notifications</c>, in which an earlier version kept messages to people, is read once.</summary>
public sealed class LegacyNotificationsTests : AlertLives
{
    [Fact]
    public void Pages_that_waited_in_the_journal_of_an_earlier_version_are_sent_once_under_their_old_keys()
    {
        // As that version left it: the alerts' book says that the notification was taken, the outbox that it was not delivered.
        string key;
        using (var before = new AlertsKit(Folder))
        {
            var notification = before.Fire();
            key = notification.Key;
            before.Deliver(notification);
            Write(before, new NotificationsSnapshot { Settled = { new PageSettled { Key = "old", Delivered = true } } });
            Write(before, Queued(key), Queued("done"), new PageSettled { Key = "done", Delivered = true });
        }

        using (var updated = new AlertsKit(Folder))
        {
            var notification = updated.NextPage();
            Assert.Equal(
                (key, "ops", NotificationKind.Firing, "critical: web-1: / is 95 % full", "i1"),
                (notification.Key, notification.Receiver, notification.Kind, notification.Title, notification.Incident));
            Assert.Equal("a1", Assert.Single(notification.Alerts).Id);
            updated.Deliver(notification);
        }

        // It is not read again, and what follows has a key of its own.
        using var next = new AlertsKit(Folder);
        next.Introduce();
        next.Sample(0.5);
        var end = next.NextPage();
        Assert.Equal(NotificationKind.Resolved, end.Kind);
        Assert.NotEqual(key, end.Key);
    }

    private static PageQueued Queued(string key) => new()
    {
        Key = key,
        Receiver = "ops",
        Kind = (int)NotificationKind.Firing,
        Severity = (int)Severity.Critical,
        Title = "critical: web-1: / is 95 % full",
        Alerts = { new QueuedAlert { Id = "a1", Rule = "disk", Node = "web-1" } },
        AtMs = 1_700_000_000_000,
        Incident = "i1",
    };

    private static void Write(AlertsKit kit, params object[] rows)
    {
        var writer = kit.Sys.ActorOf(Props.Create(() => new Writer()));
        foreach (var row in rows)
        {
            Assert.Equal("written", writer.Ask<string>(row, TimeSpan.FromSeconds(30)).Result);
        }

        kit.Watch(writer);
        kit.Sys.Stop(writer);
        kit.ExpectTerminated(writer, TimeSpan.FromSeconds(30));
    }

    private sealed class Writer : ReceivePersistentActor
    {
        private IActorRef? _asker;

        public Writer()
        {
            Recover<SnapshotOffer>(_ => { });
            RecoverAny(_ => { });
            Command<NotificationsSnapshot>(state =>
            {
                _asker = Sender;
                SaveSnapshot(state);
            });
            Command<SaveSnapshotSuccess>(_ => _asker!.Tell("written"));
            Command<PageQueued>(Keep);
            Command<PageSettled>(Keep);
        }

        public override string PersistenceId => "notifications";

        private void Keep<T>(T row)
        {
            var asker = Sender;
            Persist(row, _ => asker.Tell("written"));
        }
    }
}
