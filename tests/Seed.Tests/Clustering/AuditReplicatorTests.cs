using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class AuditReplicatorTests : AkkaTestKit, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("audit-").FullName;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync()
    {
        TemporaryFolder.Delete(_directory);
        return Task.CompletedTask;
    }

    [Fact]
    public void Copies_new_entries_and_resumes_from_the_saved_position()
    {
        var (source, target) = (OpenStore("a.db"), OpenStore("b.db"));
        var shared = CreateEntry(1);
        source.Append([shared, CreateEntry(2)]);
        target.Append([shared]);

        Assert.Equal(2, Replicate(source, target).Entries.Count);
        source.Append([CreateEntry(3)]);
        Assert.Equal("web-3", Assert.Single(Replicate(source, target).Entries).Target);

        Assert.Equal(source.ReadAll(), target.ReadAll());
    }

    [Fact]
    public async Task Sends_a_new_entry_without_waiting_for_the_next_pull()
    {
        var source = OpenStore("a.db");
        var a = Sys.ActorOf(Props.Create(() => new AuditReplicator(source, TimeProvider.System)));
        a.Tell(new PeerMessage("b", new AuditPull()), TestActor);
        await a.Ask<ActorIdentity>(new Identify(null), Timeout);

        source.Append([CreateEntry(1)]);

        Assert.Equal("web-1", Assert.Single(Expect<AuditBatch>("b").Entries).Target);
    }

    private static AuditEntry CreateEntry(int number) =>
        new AuditEvent("node.remove", $"web-{number}").ToEntry("ann", "token", DateTimeOffset.UnixEpoch.AddDays(number));

    private AuditStore OpenStore(string name) => new(ControlDatabase.CreateSqlite(Path.Combine(_directory, name)));

    /// <summary>Relays one batch between new actors, as after a restart of both seeds.</summary>
    private AuditBatch Replicate(AuditStore source, AuditStore target)
    {
        var a = Sys.ActorOf(Props.Create(() => new AuditReplicator(source, TimeProvider.System)));
        var b = Sys.ActorOf(Props.Create(() => new AuditReplicator(target, TimeProvider.System)));
        b.Tell(new AuditPeerSeen("a"), TestActor);
        a.Tell(new PeerMessage("b", Expect<AuditPull>("a")), TestActor);
        var batch = Expect<AuditBatch>("b");
        b.Tell(new PeerMessage("a", batch), TestActor);
        Assert.Equal(batch.End, Expect<AuditPull>("a").After);
        return batch;
    }

    private T Expect<T>(string peer)
    {
        var sent = ExpectMsg<SendToPeers>(Timeout);
        Assert.Equal(peer, sent.TargetSeed);
        return Assert.IsType<T>(sent.Message);
    }
}
