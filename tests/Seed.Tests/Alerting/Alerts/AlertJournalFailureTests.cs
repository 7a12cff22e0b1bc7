using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>
/// Tests alerting when the journal is readable but not writable. A database trigger simulates a full disk, and an open transaction
/// simulates a lock held by another process.
/// </summary>
[Slow]
public sealed class AlertJournalFailureTests : AlertsActorTestBase
{
    [Fact]
    public void Notifies_without_duplicates_on_a_full_disk_and_persists_events_after_recovery()
    {
        var channel = new FakeChannel();
        var kit = Start(channel);
        kit.RegisterNode();
        kit.SendSample(0.95);
        WaitForNotifications(channel, 1);

        Execute("CREATE TRIGGER full BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");
        kit.SendSample(0.5);
        WaitForNotifications(channel, 2); // Resolution
        kit.RegisterNode("web-2", "id-2");
        kit.SendSample(0.97, "id-2");
        WaitForNotifications(channel, 3);
        Assert.NotEmpty(ExpectWarning(kit, isFailing: true));
        Assert.Contains("Acknowledged", kit.Ask<CommandSucceeded>(new AckAlert { Id = "a2", User = "ann" }).Text, StringComparison.Ordinal);

        // Events that could not be persisted must survive an actor restart.
        kit.File.ThrowOnNextPoll = true;
        WaitUntil(() => !kit.File.ThrowOnNextPoll);
        kit.RegisterNode();
        kit.RegisterNode("web-2", "id-2");
        kit.RegisterNode("web-3", "id-3");
        kit.SendSample(0.98, "id-3");
        WaitForNotifications(channel, 4);
        Assert.Equal("ann", kit.Ask<AlertsResponse>(new AlertsQuery { Id = "a2", ToMs = long.MaxValue }).Alerts.Single().Acknowledged.User);

        Execute("DROP TRIGGER full");
        Assert.Empty(ExpectWarning(kit, isFailing: false));
        kit.AwaitWritten();
        kit.Dispose();

        // The next process recovers the full state and sends only new notifications.
        var restarted = Start(channel);
        restarted.RegisterNode("web-3", "id-3");
        restarted.SendSample(0.98, "id-3");
        WaitUntil(() => restarted.GetAllAlerts() is
            [{ Id: "a1", State: AlertState.Resolved }, { Id: "a2", Acknowledged.User: "ann" }, { Id: "a3", State: AlertState.Firing }]);
        restarted.SendSample(0.5, "id-3");
        WaitForNotifications(channel, 5);
        Assert.Equal(channel.Attempted.Distinct(), channel.Attempted);
    }

    [Fact]
    public void Sends_notifications_while_another_process_locks_the_database()
    {
        var channel = new FakeChannel();
        var kit = Start(channel);
        kit.RegisterNode();
        kit.AwaitRecovery();
        using (var lockingConnection = OpenConnection())
        {
            using var transaction = lockingConnection.BeginTransaction(deferred: false);
            kit.SendSample(0.95);
            WaitForNotifications(channel, 1);
        }

        kit.SendSample(0.5);
        WaitForNotifications(channel, 2);
        kit.AwaitWritten();
        kit.Dispose();

        var restarted = Start(channel);
        restarted.AwaitRecovery();
        Assert.Equal(AlertState.Resolved, restarted.GetAllAlerts().Single().State);
        Assert.Equal(2, channel.Attempted.Count);
    }

    private static void WaitForNotifications(FakeChannel channel, int count)
    {
        WaitUntil(() => channel.Attempted.Count >= count);
        Assert.Equal(count, channel.Attempted.Count);
    }

    /// <summary>Waits for the journal warning to be raised or cleared, and returns its text.</summary>
    private static string ExpectWarning(AlertsTestKit kit, bool isFailing) =>
        kit.Problems.AwaitWarning(text => text.Contains("failed to persist alerts", StringComparison.Ordinal) == isFailing);

    private AlertsTestKit Start(FakeChannel channel) =>
        Track(new AlertsTestKit(Folder) { Channel = channel, WriteTimeout = TimeSpan.FromMilliseconds(200) });

    private void Execute(string sql)
    {
        using var connection = OpenConnection();
        HistoryDatabase.Execute(connection, sql);
    }

    private SqliteConnection OpenConnection()
    {
        var connection = new SqliteConnection($"Data Source={Folder}/journal.db;Pooling=False");
        connection.Open();
        return connection;
    }
}
