using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Restarts the alerts actor while database triggers make all writes to its journal fail.</summary>
public sealed class UnwrittenAlertTests : AlertsActorTestBase
{
    private static readonly string[] Tables = ["journal", "snapshot"];

    private readonly FakeChannel _channel = new();
    private readonly FakeStateFile _file = new();

    [Fact]
    public void Alerts_deliveries_and_commands_survive_a_kill_and_go_into_the_journal()
    {
        Kill(RunDuringOutage());

        // The journal is still failing, so the restored state must survive another restart.
        var second = Start(_file);
        AssertRestored(second);
        Kill(second);
        SetJournalFailing(false);
        var third = Start(_file);
        AssertRestored(third);
        WaitUntil(() => _file.Read().Length == 0);
        third.Dispose();

        var fourth = Start(new FakeStateFile());
        AssertRestored(fourth);
        AssertOnlyRecoveryFollows(fourth);
    }

    [Fact]
    public void A_command_that_cannot_be_stored_is_reported_and_saved_at_shutdown_if_possible()
    {
        var kit = Start(_file);
        SetJournalFailing(true);
        _file.IsFailing = true;
        FireAlert(kit);

        var acknowledgment = kit.Ask<QueryRefused>(new AckAlert { Id = "a1", User = "ann" });
        var mute = kit.Ask<QueryRefused>(CreateMute("wiki"));
        Assert.StartsWith("the acknowledgment is not stored", acknowledgment.Text, StringComparison.Ordinal);
        Assert.StartsWith("the mute is not stored", mute.Text, StringComparison.Ordinal);

        _file.IsFailing = false;
        kit.Dispose();
        AssertRestored(Start(_file));
    }

    [Fact]
    public void A_successor_continues_from_the_copy_of_the_former_leader()
    {
        Kill(RunDuringOutage());
        SetJournalFailing(false);
        var store = new FakeStateFile().OpenStore();
        store.SetCopy("former", _file.OpenStore().Own!);

        var successor = Start(store);

        AssertRestored(successor);
        AssertOnlyRecoveryFollows(successor);
        WaitUntil(() => !store.Copies.Any());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_former_leader_that_returns_later_is_merged_with_what_its_successor_has_written(bool returnsAsLeader)
    {
        Kill(RunDuringOutage());
        SetJournalFailing(false);
        var leader = Start(new FakeStateFile());
        leader.Ask<CommandSucceeded>(CreateMute("shop"));

        if (returnsAsLeader)
        {
            leader.Dispose();
            leader = Start(_file);
        }
        else
        {
            leader.Unwritten.SetCopy("former", _file.OpenStore().Own!);
        }

        WaitUntil(() => !leader.Unwritten.All.Any());
        leader.Dispose();
        var restarted = Start(new FakeStateFile());
        Assert.Equal(["shop", "wiki"], restarted.GetFrame().Mutes.Select(mute => mute.Node).Order());
        Assert.Equal(2, restarted.GetFrame().Mutes.DistinctBy(mute => mute.Id).Count());
        AssertOnlyRecoveryFollows(restarted);
    }

    [Fact]
    public void The_events_of_a_successor_do_not_confirm_those_of_a_leader_that_is_still_running()
    {
        var former = Start(_file);
        var conflicts = former.CreateTestProbe();
        former.Sys.EventStream.Subscribe(conflicts, typeof(JournalWriteConflict));
        Execute("CREATE TRIGGER cut_off BEFORE INSERT ON journal WHEN instr(NEW.message, CAST('wiki' AS BLOB)) "
            + "BEGIN SELECT RAISE(ABORT, 'cut off'); END");
        former.Ask<CommandSucceeded>(CreateMute("wiki"));

        Start(new FakeStateFile()).Ask<CommandSucceeded>(CreateMute("shop"));

        conflicts.ExpectMsg<JournalWriteConflict>(Timeout);
        former.Dispose();
        Assert.Equal("wiki", Assert.Single(UnwrittenAlertsCodec.Decode(_file.OpenStore().Own!).Mutes).Node);
    }

    [Fact]
    public void A_full_history_fits_in_the_reserved_space()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.disk { metric = system.filesystem.utilization, above = 90% }");
        var nodes = Enumerable.Range(0, 5_000).Select(i => $"web-{i}").ToArray();
        var random = new Random(1);
        scenario.AddNodes(nodes);
        foreach (var usage in (double[])[0.91, 0.1])
        {
            foreach (var node in nodes)
            {
                scenario.SetDiskUsage(node, usage + (random.NextDouble() * 0.08)).SetDiskUsage(node, usage, seriesIndex: 1);
            }

            scenario.Advance(3, stepMs: 1_000);
        }

        var snapshot = (AlertsSnapshot)scenario.EngineState.ToSnapshot(scenario.Now);
        var state = UnwrittenAlertsCodec.Encode(snapshot, sequenceNr: 1);

        Assert.Equal(10_000, scenario.EngineState.ResolvedAlerts.Count);
        Assert.InRange(state.CalculateSize(), 1, UnwrittenStateFile.ReservedBytes);
        Assert.Equal(snapshot, UnwrittenAlertsCodec.Decode(state));
    }

    private static SetMute CreateMute(string node) => new() { Node = node, ForMs = 3_600_000, User = "ann" };

    private static void AssertRestored(AlertsTestKit kit)
    {
        var alert = Assert.Single(kit.GetAllAlerts());
        Assert.Equal("ann", alert.Acknowledged?.User);
        Assert.Equal(["ops"], alert.Notified);
        Assert.Equal("wiki", Assert.Single(kit.GetFrame().Mutes).Node);
    }

    private void AssertOnlyRecoveryFollows(AlertsTestKit kit)
    {
        kit.RegisterNode();
        kit.SendSample(0.5);
        WaitUntil(() => _channel.Attempted.Count >= 2);
        kit.AwaitWritten();

        Assert.Equal(AlertState.Resolved, Assert.Single(kit.GetAllAlerts()).State);
        Assert.Equal(2, _channel.Attempted.Distinct().Count());
        Assert.Single(_channel.Attempted.Select(Notification.GetThreadId).Distinct());
    }

    private AlertsTestKit RunDuringOutage()
    {
        var kit = Start(_file);
        SetJournalFailing(true);
        FireAlert(kit);
        kit.Ask<CommandSucceeded>(new AckAlert { Id = "a1", User = "ann" });
        kit.Ask<CommandSucceeded>(CreateMute("wiki"));
        return kit;
    }

    private static void FireAlert(AlertsTestKit kit)
    {
        kit.RegisterNode();
        kit.SendSample(0.95);
        WaitUntil(() => kit.GetAllAlerts() is [{ Notified.Count: 1 }]);
    }

    /// <summary>Stops a seed without letting it save anything.</summary>
    private void Kill(AlertsTestKit kit)
    {
        _file.IsFailing = true;
        kit.Dispose();
        _file.IsFailing = false;
    }

    private AlertsTestKit Start(FakeStateFile file) => Start(file.OpenStore());

    private AlertsTestKit Start(UnwrittenAlertStore store)
    {
        var kit = Track(new AlertsTestKit(Folder) { Channel = _channel, Unwritten = store, SharesDatabase = true });
        kit.AwaitRecovery();
        return kit;
    }

    private void SetJournalFailing(bool isFailing)
    {
        foreach (var table in Tables)
        {
            Execute(isFailing
                ? $"CREATE TRIGGER full_{table} BEFORE INSERT ON {table} BEGIN SELECT RAISE(ABORT, 'the disk is full'); END"
                : $"DROP TRIGGER full_{table}");
        }
    }

    private void Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Folder}/journal.db;Pooling=False");
        connection.Open();
        HistoryDatabase.Execute(connection, sql);
    }
}
