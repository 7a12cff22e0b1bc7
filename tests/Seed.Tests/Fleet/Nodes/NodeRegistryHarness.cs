using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>Hosts a node registry with test probes for its dependencies. The registry can be restarted on the same journal.</summary>
internal sealed class NodeRegistryHarness : IDisposable
{
    public const ulong SeedIncarnation = 77;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("nodes-test-").FullName;
    private readonly PostgresSchema? _postgres;
    private AkkaTestKit? _kit;

    /// <param name="postgres">
    /// The PostgreSQL schema for the journal, or null to use SQLite. The caller is responsible for disposing it.
    /// </param>
    public NodeRegistryHarness(PostgresSchema? postgres = null)
    {
        _postgres = postgres;
        Start();
    }

    public string DatabasePath => Path.Combine(_directory, "journal.db");

    /// <summary>The default settings use a long hello timeout so that journal recovery can finish on a slow host.</summary>
    public NodeRegistrySettings Settings { get; set; } = new("seed-1", SeedIncarnation)
    {
        MinRetryDelay = TimeSpan.FromMilliseconds(50),
        MaxHandshakeDelay = WaitTimeout,
    };

    /// <summary>The seed's clock, which advances only when a test moves it.</summary>
    public ManualTimeProvider Clock { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(NodeTestData.T0), uptime: TimeSpan.FromHours(1));

    public SeedProblemRegistry Problems { get; private set; } = null!;

    /// <summary>Gets or sets the store that the registry uses after its next start.</summary>
    public RetiredNodeStore? RetiredNodes { get; set; }
    public AkkaTestKit Kit => _kit!;
    public IActorRef Registry { get; private set; } = ActorRefs.Nobody;
    public TestProbe Membership { get; private set; } = null!;
    public TestProbe Fleet { get; private set; } = null!;
    public TestProbe Agent { get; private set; } = null!;

    public void Start()
    {
        _kit = new AkkaTestKit(
            _postgres is null ? TestJournal.CreateSetup(_directory) : TestJournal.CreateSetup("PostgreSQL.15", _postgres.ConnectionString));
        TestJournal.Prepare(_kit.Sys);
        Membership = _kit.CreateTestProbe("membership");
        Fleet = _kit.CreateTestProbe("fleet");
        Agent = _kit.CreateTestProbe("agent");
        Problems = TestProblems.Create(Clock);
        var dependencies = new NodeRegistryDependencies(Membership.Ref, Fleet.Ref, OpenHistory(_ => { }), new ClockMonitor(Clock))
        {
            RetiredNodes = RetiredNodes,
            Archive = null,
            Alerts = ActorRefs.Nobody,
            Checks = ActorRefs.Nobody,
            Problems = Problems,
            ProxyFactory = null,
        };
        var settings = Settings;
        Registry = _kit.Sys.ActorOf(Props.Create(() => new NodeRegistry(settings, dependencies)), SeedPaths.Nodes);
    }

    public async Task StopAsync()
    {
        await _kit!.Sys.Terminate().WaitAsync(WaitTimeout);
        _kit = null;
    }

    public async Task RestartAsync()
    {
        await StopAsync();
        Start();
    }

    /// <summary>Restarts the registry and registers the test node as a known node.</summary>
    public async Task RestartWithNodeAsync()
    {
        await RestartAsync();
        Registry.Tell(new EnsureNodesStarted([CreateHello()]), Membership.Ref);
    }

    public void Dispose()
    {
        _kit?.Sys.Terminate().Wait(WaitTimeout);
        TemporaryFolder.Delete(_directory);
    }

    public SqlHistoryStore OpenHistory(Action<string> onWarning) =>
        new(_postgres is null
            ? HistoryDatabase.CreateSqlite($"Data Source={DatabasePath}")
            : HistoryDatabase.CreatePostgres(_postgres.ConnectionString), onWarning);

    public static NodeHello CreateHello(ulong incarnation = 7, string id = "n1") =>
        new() { NodeId = id, Name = "web-1", Incarnation = incarnation };

    /// <summary>Sends a hello, admits it on behalf of membership, and returns the aggregate that responds.</summary>
    public IActorRef ConnectAgent(ulong incarnation = 7)
    {
        Registry.Tell(CreateHello(incarnation), Agent.Ref);
        var admission = Membership.FishForMessage<AdmitAgent>(_ => true, WaitTimeout);
        Registry.Tell(new AgentAdmitted(admission.Hello, admission.Agent), Membership.Ref);
        LastHelloResponse = Agent.FishForMessage<HelloAccepted>(_ => true, WaitTimeout);
        var aggregate = Agent.LastSender;
        aggregate.Tell(NodeTestData.Schema.ToProto(), Agent.Ref);
        return aggregate;
    }

    public HelloAccepted LastHelloResponse { get; private set; } = new();

    /// <summary>Sends one live sample per second, starting at second <paramref name="first"/>.</summary>
    public void SendLiveSamples(
        IActorRef aggregate, long first, int count = 1, ulong incarnation = 7, long sentMs = 0, long? maxSkewMs = null)
    {
        foreach (var sample in NodeTestData.CreateSamples(first, count))
        {
            var live = new LiveSample { NodeId = "n1", Incarnation = incarnation, SchemaHash = NodeTestData.Schema.Hash };
            live.TimeMs = sample.TimeMs;
            live.SentMs = sentMs;
            if (maxSkewMs is not null)
            {
                live.MaxSkewMs = maxSkewMs.Value;
            }

            live.Values.Add(sample.Values);
            aggregate.Tell(live, Agent.Ref);
        }
    }

    /// <summary>Sends a block of ten one-second samples.</summary>
    public void SendBlock(IActorRef aggregate, long sequence, long firstSample) =>
        aggregate.Tell(NodeTestData.CreateBlock(7, sequence, NodeTestData.CreateSamples(firstSample, 10)), Agent.Ref);

    /// <summary>
    /// Waits until all blocks up to the given sequence number are acknowledged, and returns the acknowledgments received.
    /// </summary>
    public List<long> WaitForAck(long sequence)
    {
        var acks = new List<long>();
        while (acks.Count == 0 || acks[^1] < sequence)
        {
            acks.Add(Agent.FishForMessage<BlockAcked>(_ => true, WaitTimeout).Sequence);
        }

        return acks;
    }

    /// <summary>Sends ten-second blocks and waits until they are stored.</summary>
    /// <param name="last">The sequence number of the last block.</param>
    /// <param name="first">The sequence number of the first block.</param>
    /// <param name="offsetSeconds">The offset in seconds that is added to the sample timestamps.</param>
    public void Ingest(IActorRef aggregate, int last, int first = 1, long offsetSeconds = 0)
    {
        for (var n = first; n <= last; n++)
        {
            SendBlock(aggregate, n, ((n - 1) * 10) + offsetSeconds);
            if (n % 20 == 0 || n == last)
            {
                WaitForAck(n);
            }
        }
    }

    /// <summary>Runs representative queries with step sizes that cover every tier, and formats the results for comparison.</summary>
    public async Task<List<string>> QueryAllTiersAsync()
    {
        var results = new List<string>();
        foreach (var step in new[] { 1000L, 10_000, 60_000, 600_000, 3_600_000 })
        {
            var query = NodeTestData.CreateQuery(
                NodeTestData.T0 - 100_000,
                NodeTestData.T0 + 7_200_000,
                step,
                NodeTestData.CreateSelector("system.cpu.utilization"),
                NodeTestData.CreateSelector("system.network.io", ("direction", "receive")),
                NodeTestData.CreateSelector("system.disk.io_time", ("device", "sda")),
                NodeTestData.CreateSelector("system.cpu.load_average.1m"));
            var response = Assert.IsType<HistoryResponse>(await AskAsync<object>(query));
            results.AddRange(response.Series.SelectMany(s => s.TimeMs.Select((t, i) =>
                FormattableString.Invariant($"{step} {s.Selector.Metric} {t} {s.MinOf(i):G9} {s.Avg[i]:G9} {s.MaxOf(i):G9}"))));
        }

        return results;
    }

    /// <summary>Returns each stored second, relative to <see cref="NodeTestData.T0"/>, with its user CPU percentage.</summary>
    public async Task<List<(long Second, double User)>> GetHistoryAsync(long toMs = NodeTestData.T0 + 3_600_000)
    {
        var query = NodeTestData.CreateQuery(
            NodeTestData.T0, toMs, 0, NodeTestData.CreateSelector("system.cpu.utilization", ("state", "user")));
        var series = Assert.Single(Assert.IsType<HistoryResponse>(await AskAsync<object>(query)).Series);
        return [.. series.TimeMs.Select((t, i) => ((t - NodeTestData.T0) / 1000, Math.Round(series.MaxOf(i) * 100, 6)))];
    }

    public Task<T> AskAsync<T>(object request) => Registry.Ask<T>(request, WaitTimeout);

    /// <summary>Runs a scalar SQL query against the journal database.</summary>
    public long QueryScalar(string sql)
    {
        using var connection = OpenHistory(_ => { }).Database.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (long)command.ExecuteScalar()!;
    }

    /// <summary>Runs a SQL statement directly against the journal database, bypassing the actors.</summary>
    public void Execute(string sql)
    {
        using var connection = OpenHistory(_ => { }).Database.Open();
        HistoryDatabase.Execute(connection, sql);
    }

    /// <summary>Asserts that the history contains each of the given seconds exactly once, with the expected value.</summary>
    public async Task AssertHistoryAsync(int first, int count) =>
        Assert.Equal(Enumerable.Range(first, count).Select(s => ((long)s, (double)s)), await GetHistoryAsync());

    public static Task WaitUntilAsync(Func<bool> condition) => WaitUntilAsync(() => Task.FromResult(condition()));

    public static async Task WaitUntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        while (!await condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, timeout.Token);
        }
    }
}
