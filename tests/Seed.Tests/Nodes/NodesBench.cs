namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>
/// A seed's registry on a journal in a folder, with probes for its neighbours. Can be stopped and started again on the same journal.
/// </summary>
internal sealed class NodesBench : IDisposable
{
    public const ulong SeedIncarnation = 77;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly string _folder = Directory.CreateTempSubdirectory("nodes-test-").FullName;
    private readonly PostgresSchema? _server;
    private TestKit? _kit;

    /// <param name="server">Holds the journal instead of the folder; the caller's.</param>
    public NodesBench(PostgresSchema? server = null)
    {
        _server = server;
        Start();
    }

    public string Database => Path.Combine(_folder, "journal.db");

    /// <summary>A hello waits for the journal however slow the machine is.</summary>
    public NodesSettings Settings { get; set; } = new("seed-1", SeedIncarnation)
    {
        RetryFrom = TimeSpan.FromMilliseconds(50),
        GreetWithin = Patience,
    };

    /// <summary>The seed's clock; it stands still unless it is moved.</summary>
    public HandClock Clock { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(NodeData.T0));

    public TestKit Kit => _kit!;
    public IActorRef Registry { get; private set; } = ActorRefs.Nobody;
    public TestProbe Membership { get; private set; } = null!;
    public TestProbe Fleet { get; private set; } = null!;
    public TestProbe Agent { get; private set; } = null!;

    public void Start()
    {
        _kit = new TestKit(_server is null ? TestJournal.Setup(_folder) : TestJournal.Setup("PostgreSQL.15", _server.ConnectionString));
        Membership = _kit.CreateTestProbe("membership");
        Fleet = _kit.CreateTestProbe("fleet");
        Agent = _kit.CreateTestProbe("agent");
        var world = new NodesDependencies(Membership.Ref, Fleet.Ref, OpenHistory(_ => { }), Clock);
        var settings = Settings;
        Registry = _kit.Sys.ActorOf(Props.Create(() => new NodeRegistry(settings, world)), SeedPaths.Nodes);
    }

    public async Task Stop()
    {
        await _kit!.Sys.Terminate().WaitAsync(Patience);
        _kit = null;
    }

    public async Task Restart()
    {
        await Stop();
        Start();
    }

    /// <summary>Restarts the seed, which knows the node of before.</summary>
    public async Task RestartWithNode()
    {
        await Restart();
        Registry.Tell(new NodesKnown([Hello()]), Membership.Ref);
    }

    public void Dispose()
    {
        _kit?.Sys.Terminate().Wait(Patience);

        // An archivist's work outlives its system by a moment: it must find no folder to write to, rather than one that is being deleted.
        Directory.Move(_folder, _folder + ".gone");
        Directory.Delete(_folder + ".gone", recursive: true);
    }

    public SqlHistory OpenHistory(Action<string> warn) =>
        new(_server is null ? HistoryDatabase.Sqlite($"Data Source={Database}") : HistoryDatabase.Postgres(_server.ConnectionString), warn);

    public static NodeHello Hello(ulong incarnation = 7, string id = "n1") =>
        new() { NodeId = id, Name = "web-1", Incarnation = incarnation, Schema = NodeData.Schema.ToProto() };

    /// <summary>Says hello as an agent, admits it as membership, and gives the aggregate that answers.</summary>
    public IActorRef SayHello()
    {
        Registry.Tell(Hello(), Agent.Ref);
        var claim = Membership.FishForMessage<AdmitAgent>(_ => true, Patience);
        Registry.Tell(new AgentAdmitted(claim.Hello, claim.Agent), Membership.Ref);
        Accepted = Agent.FishForMessage<HelloAccepted>(_ => true, Patience);
        return Agent.LastSender;
    }

    /// <summary>The last answer to a hello.</summary>
    public HelloAccepted Accepted { get; private set; } = new();

    /// <summary>Sends a live sample for each second.</summary>
    public void SendLive(IActorRef aggregate, long first, int count = 1, ulong incarnation = 7, long sentMs = 0)
    {
        foreach (var sample in NodeData.Samples(first, count))
        {
            var live = new LiveSample { NodeId = "n1", Incarnation = incarnation, SchemaHash = NodeData.Schema.Hash };
            live.TimeMs = sample.TimeMs;
            live.SentMs = sentMs;
            live.Values.Add(sample.Values);
            aggregate.Tell(live, Agent.Ref);
        }
    }

    /// <summary>Sends a block of ten seconds.</summary>
    public void SendBlock(IActorRef aggregate, long sequence, long firstSample) =>
        aggregate.Tell(NodeData.Block(7, sequence, NodeData.Samples(firstSample, 10)), Agent.Ref);

    /// <summary>Waits until everything up to this sequence is acked; gives the acks seen.</summary>
    public List<long> AwaitAck(long sequence)
    {
        var seen = new List<long>();
        while (seen.Count == 0 || seen[^1] < sequence)
        {
            seen.Add(Agent.FishForMessage<BlockAcked>(_ => true, Patience).Sequence);
        }

        return seen;
    }

    /// <summary>Sends blocks of ten seconds each, and waits until they are stored.</summary>
    /// <param name="count">Number of the last.</param>
    /// <param name="first">Number of the first.</param>
    /// <param name="laterBy">Seconds that they are later than their numbers say.</param>
    public void Ingest(IActorRef aggregate, int count, int first = 1, long laterBy = 0)
    {
        for (var n = first; n <= count; n++)
        {
            SendBlock(aggregate, n, ((n - 1) * 10) + laterBy);
            if (n % 20 == 0 || n == count)
            {
                AwaitAck(n);
            }
        }
    }

    /// <summary>What people may ask, in steps of each tier.</summary>
    public async Task<List<string>> Answers()
    {
        var answers = new List<string>();
        foreach (var step in new[] { 1000L, 10_000, 60_000, 600_000, 3_600_000 })
        {
            var query = NodeData.Query(
                NodeData.T0 - 100_000,
                NodeData.T0 + 7_200_000,
                step,
                NodeData.Selector("system.cpu.utilization"),
                NodeData.Selector("system.network.io", ("direction", "receive")),
                NodeData.Selector("system.disk.io_time", ("device", "sda")),
                NodeData.Selector("system.cpu.load_average.1m"));
            var answer = Assert.IsType<HistoryAnswer>(await Ask<object>(query));
            answers.AddRange(answer.Series.SelectMany(s => s.TimeMs.Select((t, i) =>
                FormattableString.Invariant($"{step} {s.Selector.Metric} {t} {s.MinOf(i):G9} {s.Avg[i]:G9} {s.MaxOf(i):G9}"))));
        }

        return answers;
    }

    /// <summary>The seconds (since <see cref="NodeData.T0"/>) that the history has, and the user CPU at each in percent.</summary>
    public async Task<List<(long Second, double User)>> History(long toMs = NodeData.T0 + 3_600_000)
    {
        var query = NodeData.Query(NodeData.T0, toMs, 0, NodeData.Selector("system.cpu.utilization", ("state", "user")));
        var series = Assert.Single(Assert.IsType<HistoryAnswer>(await Ask<object>(query)).Series);
        return [.. series.TimeMs.Select((t, i) => ((t - NodeData.T0) / 1000, Math.Round(series.MaxOf(i) * 100, 6)))];
    }

    public Task<T> Ask<T>(object request) => Registry.Ask<T>(request, Patience);

    /// <summary>What a statement finds in the journal's database.</summary>
    public long Number(string sql)
    {
        using var connection = OpenHistory(_ => { }).Database.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (long)command.ExecuteScalar()!;
    }

    /// <summary>Changes it behind the seed's back.</summary>
    public void Execute(string sql)
    {
        using var connection = OpenHistory(_ => { }).Database.Open();
        HistoryDatabase.Execute(connection, sql);
    }

    /// <summary>The history has these seconds, each once, and what was measured at each.</summary>
    public async Task ExpectHistory(int first, int count) =>
        Assert.Equal(Enumerable.Range(first, count).Select(s => ((long)s, (double)s)), await History());

    public static Task Eventually(Func<bool> condition) => Eventually(() => Task.FromResult(condition()));

    public static async Task Eventually(Func<Task<bool>> condition)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (!await condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, limit.Token);
        }
    }
}
