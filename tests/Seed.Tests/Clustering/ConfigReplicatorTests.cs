using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Connects the replicators of standby seeds through a simulated network. Each seed has its own SQLite file.</summary>
public sealed class ConfigReplicatorTests : IDisposable
{
    private const int MaxFrameBytes = 8 << 10;

    private readonly List<TestSeedNode> _seeds = [];
    private readonly List<(TestSeedNode From, TestSeedNode To, IMessage Message)> _inFlight = [];
    private readonly SeedProblemRegistry _problems = TestProblems.Create();

    public static TheoryData<int> RandomSeeds => [.. Enumerable.Range(1, 20)];

    public void Dispose()
    {
        foreach (var seed in _seeds)
        {
            seed.Database.Dispose();
        }
    }

    [Fact]
    public void Peer_never_has_a_part_of_a_large_transaction()
    {
        const int Count = 20;
        var (leader, standby) = (AddSeed("a"), AddSeed("b"));
        Settle();

        leader.Store.Update("ann", _ => Enumerable.Range(0, Count).Select(i => new ConfigChange("checks", $"{i}", new string('a', 1500))));

        for (var round = 0; round < 2; round++)
        {
            ExchangeHeartbeats();
            while (_inFlight.Count > 0)
            {
                Deliver(0);
                Assert.True(standby.Store.Current.GetAll("checks").Count is 0 or Count);
            }

            standby.Database.Time.Advance(ConfigReplicator.MismatchThreshold);
        }

        Assert.Equal(Count, standby.Store.Current.GetAll("checks").Count);
    }

    [Slow]
    [Theory]
    [MemberData(nameof(RandomSeeds))]
    public void Any_order_of_changes_and_exchanges_converges_to_the_winning_versions(int randomSeed)
    {
        var random = new Random(randomSeed);
        TestSeedNode[] seeds = [AddSeed("a"), AddSeed("b"), AddSeed("c")];
        var written = new List<ConfigEntry>();
        for (var step = 0; step < 150; step++)
        {
            var seed = seeds[random.Next(seeds.Length)];
            var other = seeds.Where(s => s != seed).ElementAt(random.Next(seeds.Length - 1));
            switch (random.Next(20))
            {
                case < 5:
                    var body = random.Next(3) == 0 ? null : new string((char)('a' + random.Next(3)), 1500);
                    var change = new ConfigChange("checks", $"{random.Next(12)}", body);
                    var snapshot = random.Next(6) == 0
                        ? seed.Store.Update("ann", _ => [change])
                        : seed.Store.UpdateEventually(random.Next(2) == 0 ? "ann" : "bob", [change]);
                    written.Add(snapshot.FindEntryOrTombstone(change.Kind, change.Name)!);
                    break;
                case < 9:
                    other.Replicator.OnHeartbeat(seed.Name, seed.Replicator.GetState());
                    break;
                case < 15 when _inFlight.Count > 0:
                    Deliver(random.Next(_inFlight.Count));
                    break;
                case 15 when _inFlight.Count > 0:
                    _inFlight.RemoveAt(random.Next(_inFlight.Count));
                    break;
                case 16:
                    seed.Replicator.OnDisconnected(other.Name);
                    break;
                case 17:
                    // The clocks otherwise stand still, which makes equal revisions common.
                    seed.Database.Time.Advance(TimeSpan.FromSeconds(random.Next(12)));
                    seed.Database.Time.AdjustWallClock(TimeSpan.FromSeconds(-random.Next(12)));
                    break;
                case 18 when random.Next(3) == 0:
                    seed.Store.Flush();
                    Start(seed);
                    break;
            }
        }

        Settle();

        var expected = written.GroupBy(entry => entry.Name)
            .Select(versions => versions.Distinct().Single(entry => versions.All(other => other == entry || entry.Supersedes(other))))
            .OrderBy(entry => entry.Name, StringComparer.Ordinal)
            .ToList();
        Assert.All(expected, entry => Assert.Equal(written.Where(w => w.Name == entry.Name).Max(w => w.Revision), entry.Revision));
        foreach (var seed in seeds)
        {
            seed.Store.Flush();
            Assert.Equal(expected, seed.Database.OpenStore().Current.EntriesAndTombstones.OrderBy(e => e.Name, StringComparer.Ordinal));
        }

        Assert.Single(seeds.Select(seed => seed.Store.Current.Digest).Distinct());
    }

    [Fact]
    public void Change_made_by_a_command_is_pushed_on_the_next_refresh()
    {
        var a = AddSeed("a");
        var b = AddSeed("b");
        Settle();

        a.Database.OpenStore().Update("root", _ => [new("users", "ann", "role = admin")]);
        a.Store.Refresh();
        DeliverAll();

        Assert.Equal("root", b.Store.Current.Find("users", "ann")?.Author);
    }

    [Fact]
    public void Returning_seed_catches_up_at_once_and_does_not_restore_deleted_entries()
    {
        var a = AddSeed("a");
        var b = AddSeed("b");
        a.Store.Update("ann", _ => [new("checks", "old", "")]);
        Settle();
        a.Replicator.OnDisconnected("b");
        b.Replicator.OnDisconnected("a");
        a.Store.Update("ann", _ => [new("checks", "old", null), new("checks", "new", "")]);

        ExchangeHeartbeats();
        DeliverAll();

        Assert.All(_seeds, seed => Assert.Equal(["new"], seed.Store.Current.GetAll("checks").Keys));
    }

    [Fact]
    public void Joined_seed_is_synchronized_only_after_the_last_page_of_a_synchronized_seed()
    {
        var b = AddSeed("b", isJoined: true);
        var c = AddSeed("c", isJoined: true);
        b.Store.Update("ann", _ => [new("checks", "early", "")]);
        Settle();
        Assert.NotNull(c.Store.Current.Find("checks", "early"));
        Assert.False(b.Store.IsSynchronized || c.Store.IsSynchronized);

        var a = AddSeed("a");
        a.Store.Update("ann", _ => Enumerable.Range(0, 100).Select(i => new ConfigChange("rules", $"{i}", new string('x', 500))));
        a.Replicator.OnHeartbeat("b", b.Replicator.GetState());
        b.Replicator.OnHeartbeat("a", a.Replicator.GetState());
        var messageCount = 0;
        for (; !b.Store.IsSynchronized; messageCount++)
        {
            Assert.Empty(b.Store.Current.GetAll("rules"));
            Deliver(0);
        }

        Assert.Equal(100, b.Store.Current.GetAll("rules").Count);
        Assert.InRange(messageCount, 20, 40);
    }

    [Fact]
    public void Seeds_with_equal_entries_exchange_nothing_but_heartbeats()
    {
        AddSeed("a");
        var b = AddSeed("b", isJoined: true);

        ExchangeHeartbeats();

        Assert.Empty(_inFlight);
        Assert.True(b.Store.IsSynchronized);
    }

    [Fact]
    public void Entry_larger_than_a_frame_raises_a_warning_and_does_not_block_other_entries()
    {
        var a = AddSeed("a");
        var b = AddSeed("b");
        a.Store.Update("ann", _ => [new("files", "big", new string('x', MaxFrameBytes)), new("files", "small", "")]);
        Settle();

        Assert.Equal(["small"], b.Store.Current.GetAll("files").Keys);
        Assert.StartsWith("files/big is too large", Assert.Single(_problems.GetAll()).Text, StringComparison.Ordinal);
        ExchangeHeartbeats();
        Assert.Empty(_inFlight);

        a.Store.Update("ann", _ => [new("files", "big", "")]);
        Assert.Empty(_problems.GetAll());
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void Seeds_with_a_shared_database_push_only_unsaved_entries_which_any_seed_can_save()
    {
        using var database = new TestControlDatabase(DatabaseKind.Postgres);
        var store = database.OpenStore();
        var otherStore = database.OpenStore();
        var sent = new List<IMessage>();
        var replicator = new ConfigReplicator(store, MaxFrameBytes, database.Time, (_, message) => sent.Add(message), _problems);
        using var subscription = store.Subscribe(replicator.OnLocalChange);
        replicator.OnHeartbeat("b", new ConfigStoreState { Digest = 7, IsSynchronized = true });

        store.Update("ann", _ => [new("checks", "a", "")]);
        store.UpdateEventually("ann", [new("sessions", "s", "")]);

        var push = Assert.IsType<ConfigEntriesChanged>(Assert.Single(sent));
        new ConfigReplicator(otherStore, MaxFrameBytes, database.Time, (_, message) => sent.Add(message), _problems).Handle(push);
        otherStore.Flush();
        Assert.NotNull(database.OpenStore().Current.Find("sessions", "s"));
    }

    private TestSeedNode AddSeed(string name, bool isJoined = false)
    {
        var seed = new TestSeedNode(name, new TestControlDatabase(DatabaseKind.Sqlite), isJoined);
        _seeds.Add(seed);
        Start(seed);
        return seed;
    }

    private void Start(TestSeedNode seed)
    {
        seed.Store = seed.Database.OpenStore(seed.IsJoined);
        seed.Replicator = new ConfigReplicator(seed.Store, MaxFrameBytes, seed.Database.Time, Send, _problems);
        seed.Store.Subscribe(seed.Replicator.OnLocalChange);

        void Send(string name, IMessage message)
        {
            Assert.InRange(message.CalculateSize(), 0, MaxFrameBytes - 2048);
            _inFlight.Add((seed, _seeds.Single(s => s.Name == name), message.Descriptor.Parser.ParseFrom(message.ToByteArray())));
        }
    }

    private void Deliver(int index)
    {
        var (from, to, message) = _inFlight[index];
        _inFlight.RemoveAt(index);
        switch (message)
        {
            case ConfigSyncRequest request:
                to.Replicator.Handle(from.Name, request);
                break;
            case ConfigSyncResponse response:
                to.Replicator.Handle(from.Name, response);
                break;
            default:
                to.Replicator.Handle((ConfigEntriesChanged)message);
                break;
        }
    }

    private void DeliverAll()
    {
        while (_inFlight.Count > 0)
        {
            Deliver(0);
        }
    }

    private void ExchangeHeartbeats()
    {
        foreach (var seed in _seeds)
        {
            foreach (var other in _seeds.FindAll(other => other != seed))
            {
                other.Replicator.OnHeartbeat(seed.Name, seed.Replicator.GetState());
            }
        }
    }

    /// <summary>Runs the network without faults for several timeout periods.</summary>
    private void Settle()
    {
        for (var round = 0; round < 5; round++)
        {
            ExchangeHeartbeats();
            DeliverAll();
            foreach (var seed in _seeds)
            {
                seed.Database.Time.Advance(ConfigReplicator.ResponseTimeout);
            }
        }
    }

    private sealed class TestSeedNode(string name, TestControlDatabase database, bool isJoined)
    {
        public string Name => name;

        public TestControlDatabase Database => database;

        public bool IsJoined => isJoined;

        public ConfigStore Store { get; set; } = null!;

        public ConfigReplicator Replicator { get; set; } = null!;
    }
}
