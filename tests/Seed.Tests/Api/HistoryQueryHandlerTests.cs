using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class HistoryQueryHandlerTests : AkkaTestKit
{
    private const long BaseTimeMs = 1_000_000;

    private static readonly SeedIdentity Identity = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);

    private readonly FakeHistory _history = new();
    private readonly TestProbe _membership;
    private readonly TestProbe _checks;
    private readonly IActorRef _handler;

    public HistoryQueryHandlerTests()
    {
        (_membership, _checks) = (CreateTestProbe(), CreateTestProbe());
        var (membership, checks, history) = (_membership.Ref, _checks.Ref, _history);
        _handler = Sys.ActorOf(
            Props.Create(
                () => new HistoryQueryHandler(membership, checks, ActorRefs.Nobody, history, null, Identity, TimeProvider.System)));
    }

    [Fact]
    public void Fleet_snapshot_combines_node_status_with_historical_metrics()
    {
        _history.Summary["a"] = new NodeSummary { TimeMs = BaseTimeMs - 300, Cpu = 0.5f };
        _history.Summary["down"] = new NodeSummary { TimeMs = BaseTimeMs - 300, Cpu = 0.9f };
        _handler.Tell(new FleetAtQuery { TimeMs = BaseTimeMs }, TestActor);
        Assert.Equal(BaseTimeMs, _membership.ExpectMsg<FleetStatusQuery>().TimeMs);
        _membership.Reply(new FleetStatus([CreateNode("a"), CreateNode("silent"), CreateNode("down", AvailabilityDown)]));
        var snapshot = ExpectMsg<FleetAt>();

        Assert.Equal((BaseTimeMs, "seed-1"), (snapshot.TimeMs, snapshot.Seed.Name));
        Assert.Equal(["a", "silent", "down"], snapshot.Nodes.Select(n => n.Identity.Name));
        Assert.Equal(0.5f, snapshot.Nodes[0].Summary.Cpu);
        Assert.Equal([7], snapshot.Nodes[0].CpuTrail.ToByteArray());
        Assert.Null(snapshot.Nodes[1].Summary);
        Assert.Null(snapshot.Nodes[2].Summary);
        Assert.Equal(["a", "silent"], _history.RequestedNodeIds);
    }

    [Fact]
    public void Splits_a_large_fleet_into_parts_and_reads_history_only_for_the_nodes_in_each_part()
    {
        var fleet = Enumerable.Range(0, 100).Select(i => CreateNode($"n{i:00}")).ToList();
        foreach (var n in fleet)
        {
            n.Identity.Labels["purpose"] = new string('x', 100_000);
        }

        var query = new FleetAtQuery { TimeMs = BaseTimeMs, Parts = true };
        var names = new List<string>();
        do
        {
            _history.RequestedNodeIds = [];
            _handler.Tell(query, TestActor);
            _membership.ExpectMsg<FleetStatusQuery>();
            _membership.Reply(new FleetStatus([.. fleet.Select(n => n.Clone()).Reverse()]));
            var part = ExpectMsg<FleetAt>();
            Assert.InRange(part.CalculateSize(), 1, 3 << 20);
            Assert.Equal(part.Nodes.Select(n => n.NodeId), _history.RequestedNodeIds);
            names.AddRange(part.Nodes.Select(n => n.NodeId));
            query.After = part.More;
        }
        while (query.After.Length > 0);
        Assert.Equal(fleet.Select(n => n.NodeId), names);
    }

    [Fact]
    public void Rejects_future_and_empty_time_ranges()
    {
        _handler.Tell(new FleetAtQuery { TimeMs = long.MaxValue }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
        _handler.Tell(new TopQuery { FromMs = long.MaxValue - 1, ToMs = long.MaxValue }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
        _handler.Tell(new TopQuery { FromMs = 5, ToMs = 5 }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
    }

    [Fact]
    public void A_ranking_is_canceled_only_by_its_owner()
    {
        _history.ReadGate = new TaskCompletionSource();
        var clients = new[] { "replaced", "replaced", "other", "disconnected" }.Select(owner =>
        {
            var client = CreateTestProbe();
            _handler.Tell(new TopQuery { FromMs = 1, ToMs = BaseTimeMs, Selector = CpuSelector, Owner = owner }, client);
            ReplyWithAllNodes();
            return client;
        }).ToList();
        _handler.Tell(new CancelQueries { Owner = "disconnected" }, TestActor);
        _handler.Tell(new PromQLNextPart { Cursor = 1 }, TestActor);
        Assert.Contains("expired", ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
        _history.ReadGate.SetResult();

        Assert.Equal([false, true, true, false], clients.Select(client => client.ExpectMsg<IMessage>() is TopResponse));
    }

    [Fact]
    public void Replays_a_state_rule_from_availability_history_including_nodes_added_later()
    {
        _handler.Tell(new ReplayQuery
        {
            Name = "away",
            Rule = "state = down, for = 10s",
            FromMs = BaseTimeMs,
            ToMs = BaseTimeMs + 100_000,
        }, TestActor);
        ReplyWithAllNodes();
        _membership.ExpectMsg<FleetStatusQuery>();
        _membership.Reply(new FleetStatus([CreateNode("a", AvailabilityDown), CreateNode("b")]));
        _membership.ExpectMsg<EventsQuery>();
        _membership.Reply(new EventsResponse
        {
            Transitions =
            {
                CreateTransition("a", AvailabilityUp, 30),
                CreateTransition("c", AvailabilityDown, 50),
                CreateTransition("b", AvailabilityDown, 95),
            },
        });

        var response = ExpectMsg<ReplayResponse>();
        Assert.Equal(
            [("a", BaseTimeMs + 10_000, BaseTimeMs + 30_000), ("c", BaseTimeMs + 60_000, 0L)],
            response.Firings.Select(f => (f.Node, f.FromMs, f.ToMs)));
        Assert.Equal((2, 5), (response.Total, response.Nodes));

        _handler.Tell(new ReplayQuery { Name = "x", Rule = "metric = m, abov = 1", FromMs = BaseTimeMs, ToMs = BaseTimeMs + 1 }, TestActor);
        Assert.Contains("did you mean above?", ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Replays_a_disabled_default_rule_with_overrides_for_the_nodes_in_scope()
    {
        var query = new ReplayQuery
        {
            Name = "node-unreachable",
            Rule = """{"enabled": false, "overrides": {"b": {"for": "1m"}}}""",
            IsConfigEntry = true,
            FromMs = BaseTimeMs,
            ToMs = BaseTimeMs + 100_000,
            MaxSeries = 3,
            PreferredNode = "E",
            Scope = new ResolvedScope { Nodes = { ["a"] = "a", ["b"] = "b", ["d"] = "d", ["e"] = "e" } },
        };
        _handler.Tell(query, TestActor);
        ReplyWithAllNodes();
        _membership.ExpectMsg<FleetStatusQuery>();
        _membership.Reply(new FleetStatus([.. "bcd".Select(id => CreateNode($"{id}", AvailabilityDown))]));
        _membership.ExpectMsg<EventsQuery>();
        _membership.Reply(new EventsResponse());

        var response = ExpectMsg<ReplayResponse>();
        Assert.Equal((4, 2, 2), (response.Nodes, response.NodesFired, response.Total));
        Assert.Equal(
            [("e", false, null), ("b", true, 60_000), ("d", false, 10_000)],
            response.Series.Select(s => (s.Node, s.HasOverride, s.Firings.SingleOrDefault()?.FromMs - BaseTimeMs)));

        _handler.Tell(new ReplayQuery(query) { Name = "slow", Rule = "metric = check.duration, above = 1s" }, TestActor);
        Assert.Contains("with a scope", ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Replays_a_check_rule_from_the_availability_history_of_checks()
    {
        const string Rule = "service = down, nodes { name = \"shop*\" }";
        _handler.Tell(new ReplayQuery { Name = "service-down", Rule = Rule, FromMs = BaseTimeMs, ToMs = BaseTimeMs + 100_000 }, TestActor);
        _checks.ExpectMsg<FleetStatusQuery>();
        _checks.Reply(new FleetStatus([CreateNode("shop"), CreateNode("mail")]));
        _checks.ExpectMsg<FleetStatusQuery>(q => Assert.Equal(BaseTimeMs, q.TimeMs));
        _checks.Reply(new FleetStatus([CreateNode("shop"), CreateNode("mail")]));
        _checks.ExpectMsg<EventsQuery>();
        _checks.Reply(new EventsResponse
        {
            Checks =
            {
                CreateTransition("mail", AvailabilityDown, 10),
                CreateTransition("shop", AvailabilityDown, 30),
                CreateTransition("shop", AvailabilityUp, 50),
            },
        });

        var response = ExpectMsg<ReplayResponse>();
        Assert.Equal([("shop", BaseTimeMs + 30_000, BaseTimeMs + 50_000)], response.Firings.Select(f => (f.Node, f.FromMs, f.ToMs)));
        Assert.Equal(1, response.Nodes);
    }

    [Fact]
    public void Streams_history_parts_on_demand()
    {
        _history.Points["a"] = [[1, 1, 1], [2, 2, 2]];
        _handler.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        var first = ExpectMsg<HistoryPart>();
        Assert.Equal(1, first.Response.Series[0].Avg[0]);
        Assert.Equal(1, _history.PartsProduced);

        _handler.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        Assert.Equal(2, ExpectMsg<HistoryPart>().Response.Series[0].Avg[0]);
        _handler.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        var last = ExpectMsg<HistoryPart>();
        Assert.True(last.Last);
        Assert.Null(last.Response);

        _handler.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        Assert.Contains("not found; it has ended or expired", ExpectMsg<QueryRefused>().Text);
    }

    [Fact]
    public void Stopping_a_history_stream_cancels_the_read_in_progress()
    {
        _history.Points["a"] = [[1, 1, 1], [2, 2, 2]];
        _handler.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        var stream = ExpectMsg<HistoryPart>().Stream;
        _history.ReadGate = new TaskCompletionSource();
        _handler.Tell(new HistoryNext { Stream = stream }, TestActor);
        _handler.Tell(new HistoryStop { Stream = stream }, TestActor);
        AwaitAssert(() => Assert.True(_history.Token.IsCancellationRequested));
        _history.ReadGate.SetResult();
        AwaitAssert(() => Assert.True(_history.IsClosed));
    }

    [Fact]
    public void Returns_the_error_as_the_first_response_of_a_history_stream()
    {
        _history.Refusal = new QueryRefused { Reason = QueryRefusal.UnknownMetric, Text = "no such metric" };
        _handler.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        Assert.Equal("no such metric", ExpectMsg<QueryRefused>().Text);
    }

    private static MetricSelector CpuSelector => new() { Metric = "system.cpu.utilization" };

    private static FleetNode CreateNode(string id, AvailabilityState state = AvailabilityUp) =>
        new() { NodeId = id, Identity = new NodeIdentity { Name = id }, Status = new NodeStatus { State = state } };

    private static StateChanged CreateTransition(string id, AvailabilityState to, int second) =>
        new() { NodeId = id, To = to, TimeMs = BaseTimeMs + (second * 1000) };

    private void ReplyWithAllNodes()
    {
        _membership.ExpectMsg<FleetStatusQuery>();
        _membership.Reply(new FleetStatus([CreateNode("a"), CreateNode("b"), CreateNode("c"), CreateNode("d"), CreateNode("e")]));
    }

    /// <summary>An in-memory history that returns each point as a separate part.</summary>
    private sealed class FakeHistory : INodeHistory
    {
        public Dictionary<string, NodeSummary> Summary { get; } = [];
        public Dictionary<string, double[][]> Points { get; } = [];
        public IReadOnlyCollection<string> RequestedNodeIds { get; set; } = [];

        public QueryRefused? Refusal { get; set; }
        public int PartsProduced { get; private set; }
        public TaskCompletionSource? ReadGate { get; set; }
        public CancellationToken Token { get; private set; }
        public bool IsClosed { get; private set; }

        public async Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
            IReadOnlyCollection<string> nodeIds,
            long fromMs,
            long toMs,
            Func<NodeHistoryReader, T?> read,
            CancellationToken cancellationToken = default)
            where T : class
        {
            await (ReadGate?.Task ?? Task.CompletedTask);
            return new Dictionary<string, T>();
        }

        public async IAsyncEnumerable<HistoryResponse> ReadAsync(
            HistoryQuery query, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            Token = cancellationToken;
            try
            {
                await (ReadGate?.Task ?? Task.CompletedTask);
                if (Refusal is not null)
                {
                    throw new QueryRefusedException(Refusal);
                }

                foreach (var point in Points.GetValueOrDefault(query.Node, []))
                {
                    await (ReadGate?.Task ?? Task.CompletedTask);
                    PartsProduced++;
                    var series = new HistorySeries { Unit = "1" };
                    series.Add(query.FromMs + PartsProduced, point[0], point[1], point[2]);
                    var response = new HistoryResponse { Node = query.Node };
                    response.Series.Add(series);
                    yield return response;
                }
            }
            finally
            {
                IsClosed = true;
            }
        }

        public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
            IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default)
        {
            RequestedNodeIds = nodeIds;
            return Task.FromResult<IReadOnlyDictionary<string, HistoricalNodeSummary>>(
                Summary.Where(v => nodeIds.Contains(v.Key)).ToDictionary(
                    v => v.Key, v => new HistoricalNodeSummary(v.Value, [7])));
        }
    }
}
