using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class RollbackDetectorTests() : AkkaTestKit(Config.Empty)
{
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void A_lost_write_is_reported_once()
    {
        using var schema = new PostgresSchema();

        // The metadata table is created only after the journal.
        schema.Execute("CREATE TABLE journal(ordering BIGINT)");
        var metadata = new DatabaseMetadataStore(HistoryDatabase.CreatePostgres(schema.ConnectionString));
        var problems = new SeedProblemRegistry(TimeProvider.System, new TestLogger<SeedProblemRegistry>(_ => { }));
        var detector = new RollbackDetector(metadata, "a", Sys, problems);
        Sys.EventStream.Subscribe(TestActor, typeof(JournalRolledBack));
        Assert.False(detector.Poll());
        var restorePoint = metadata.Get("heartbeat a")!;
        Assert.False(detector.Poll());

        metadata.Set("heartbeat a", restorePoint);

        Assert.True(detector.Poll());
        Assert.False(detector.Poll());
        ExpectMsg<JournalRolledBack>();
        Assert.Contains("the samples since the restore point are lost", problems.GetWarning(), StringComparison.Ordinal);
    }

    [Fact]
    public void Polling_continues_after_an_unexpected_exception()
    {
        var probe = TestActor;
        var count = 0;
        Func<bool> poll = () =>
        {
            probe.Tell(++count);
            return count == 1 ? throw new InvalidOperationException("injected") : false;
        };

        Sys.ActorOf(Props.Create(() => new RollbackWatcher(poll, TimeSpan.FromMilliseconds(10))));

        ExpectMsg(1);
        ExpectMsg(2);
        ExpectMsg(3);
    }
}
