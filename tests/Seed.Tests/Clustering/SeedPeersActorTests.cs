using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class SeedPeersActorTests : DataFolderTestBase
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly MonitoringHealth _health = new(() => Timeout);
    private readonly SeedProblemRegistry _problems = TestProblems.Create();
    private readonly ConcurrentQueue<NotificationCompleted> _deliveries = new();

    [Fact]
    public async Task Alert_events_are_delivered_after_a_heartbeat_timeout()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_797_900_000));
        using var system = await StartSystemAsync();
        var alerts = new TestProbe(system, new Akka.TestKit.Xunit2.XunitAssertions());
        var peers = StartPeers(system, alerts, time);
        await alerts.FishForMessageAsync(message => message is PeerConnected, Timeout);
        time.Advance(TimeSpan.FromSeconds(4));
        await alerts.FishForMessageAsync(message => message is PeerDisconnected, Timeout);

        peers.Tell(new AlertsUpdate(), alerts);

        await alerts.FishForMessageAsync(message => message is PeerMessage { Name: "b", Message: AlertsUpdate }, Timeout);
    }

    [Fact]
    public async Task A_standby_that_was_paused_waits_for_the_leader()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_797_900_000));
        using var system = await StartSystemAsync();
        var alerts = new TestProbe(system, new Akka.TestKit.Xunit2.XunitAssertions());
        var peers = StartPeers(system, alerts, time);
        await alerts.FishForMessageAsync(message => message is PeerConnected, Timeout);
        time.Advance(TimeSpan.FromSeconds(15));
        await alerts.FishForMessageAsync(message => message is PeerDisconnected, Timeout);

        peers.Tell(new Identify(null), alerts);

        Assert.IsType<ActorIdentity>(await alerts.FishForMessageAsync(message => message is ActorIdentity or LeaderElected, Timeout));
    }

    [Fact]
    public async Task A_leader_that_was_suspended_follows_its_standby()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_797_900_000));
        using var system = await StartSystemAsync();
        var alerts = new TestProbe(system, new Akka.TestKit.Xunit2.XunitAssertions());
        StartPeers(system, alerts, time, peerStartedMs: 3);
        await alerts.FishForMessageAsync(message => message is LeaderElected { Name: "a" }, Timeout);
        await alerts.FishForMessageAsync(message => message is PeerConnected, Timeout);

        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal("b", (await alerts.FishForMessageAsync<LeaderElected>(_ => true, Timeout)).Name);
    }

    [Fact]
    public async Task A_stalled_seed_reports_its_deliveries_before_it_gives_up_leadership()
    {
        using var system = await StartSystemAsync();
        var peer = new TestProbe(system, new Akka.TestKit.Xunit2.XunitAssertions());
        system.ActorOf(Akka.TestKit.TestActors.ForwardActor.Props(peer), SeedPaths.Peers);
        StartPeers(system, system.ActorOf(Props.Empty), TimeProvider.System);
        await peer.ExpectMsgAsync<SeedHello>(Timeout);
        _deliveries.Enqueue(new NotificationCompleted { Key = "delivered" });

        _health.RecordStart([SeedPaths.Alerts]);
        while (!_health.Outage.IsOngoing)
        {
            _health.Tick(wallMs: 0);
        }

        var first = await peer.FishForMessageAsync(message => message is not SeedHello { StartedMs: 2 }, Timeout);
        Assert.Equal(_deliveries, Assert.IsType<AlertsUpdate>(first).Events.Select(step => step.Delivered));
    }

    [Fact]
    public async Task A_seed_that_is_too_old_is_refused_until_it_is_upgraded()
    {
        using var system = await StartSystemAsync();
        var peer = new TestProbe(system, new Akka.TestKit.Xunit2.XunitAssertions());
        var peers = StartPeers(system, peer, new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_797_900_000)));
        await peer.FishForMessageAsync(message => message is SeedStatusRequest, Timeout);

        peers.Tell(new SeedStatusResponse { Version = "0.5.0" }, peer);
        peers.Tell(CreateHello(system), peer);

        await peer.FishForMessageAsync(message => message is PeerDisconnected, Timeout);
        await peer.AwaitAssertAsync(
            () => Assert.Contains("seed b runs version 0.5.0, but 0.6.0 or later", _problems.GetWarning(), StringComparison.Ordinal),
            Timeout);
        Assert.Equal(SeedState.Incompatible, (await peers.Ask<SeedList>(new SeedListQuery(), Timeout)).Seeds[1].State);

        peers.Tell(new SeedHello(CreateHello(system)) { Incarnation = 2, Version = "0.7.0" }, peer);

        await peer.FishForMessageAsync(message => message is PeerConnected, Timeout);
        await peer.AwaitAssertAsync(() => Assert.DoesNotContain("version", _problems.GetWarning(), StringComparison.Ordinal), Timeout);
    }

    private async Task<ActorSystem> StartSystemAsync()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await SeedTrustManager.PrepareAsync(Folder, "a", new ClockMonitor(TimeProvider.System), NullLogger.Instance);
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        return ActorSystemFactory.Start(AkkaConfig.ForSeed(settings, Folder).WithFallback(TestKitBase.DefaultConfig), log: null);
    }

    private IActorRef StartPeers(ActorSystem system, IActorRef alerts, TimeProvider time, long peerStartedMs = 1)
    {
        var store = new ConfigStore(ControlDatabase.CreateSqlite(Path.Combine(Folder.Path, "config.db")), new ClockMonitor(time));
        store.Refresh();
        var nobody = ActorRefs.Nobody;
        var replicated = new ReplicatedActors(nobody, nobody, nobody, alerts, nobody, nobody);
        var dependencies = new SeedPeersDependencies(nobody, nobody, replicated, HasCaKey: true, store)
        {
            Problems = _problems,
            Leadership = new SeedLeadership(_health, time),
            RecentDeliveries = _deliveries,
        };
        var identity = new SeedIdentity("a", "", "", 2, 1);
        var seeds = new SeedRosterStore(SeedRosterStore.Read(Folder.SeedListFile));
        var peers = system.ActorOf(Props.Create(() => new SeedPeersActor(identity, seeds, dependencies, time)));
        peers.Tell(CreateHello(system, peerStartedMs), alerts);
        return peers;
    }

    private static SeedHello CreateHello(ActorSystem system, long startedMs = 1) => new()
    {
        Name = "b",
        Address = $"127.0.0.1:{Cluster.Get(system).SelfAddress.Port}",
        StartedMs = startedMs,
        TimeMs = 1_797_900_000_000,
        Config = new ConfigStoreState(),
    };
}
