using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Fleet.Past;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class HistoryQueryHandlerTests : TestKit
{
    private const long Then = 1_000_000;

    private static readonly SeedIdentity Facts = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);

    private readonly FakeHistory _history = new();
    private readonly TestProbe _membership;
    private readonly TestProbe _checks;
    private readonly IActorRef _desk;

    public HistoryQueryHandlerTests()
    {
        (_membership, _checks) = (CreateTestProbe(), CreateTestProbe());
        var (membership, checks, history) = (_membership.Ref, _checks.Ref, _history);
        _desk = Sys.ActorOf(Props.Create(() => new HistoryQueryHandler(membership, checks, history, Facts, TimeProvider.System)));
    }

    [Fact]
    public void The_fleet_at_an_instant_is_the_ledgers_standing_with_the_historys_numbers()
    {
        _history.Vitals["a"] = new NodeVitals { TimeMs = Then - 300, Cpu = 0.5f };
        _history.Vitals["down"] = new NodeVitals { TimeMs = Then - 300, Cpu = 0.9f };
        _desk.Tell(new FleetAtQuery { TimeMs = Then }, TestActor);
        Assert.Equal(Then, _membership.ExpectMsg<FleetStatusQuery>().TimeMs);
        _membership.Reply(new FleetStatus([Node("a"), Node("silent"), Node("down", AvailabilityDown)]));
        var at = ExpectMsg<FleetAt>();

        Assert.Equal((Then, "seed-1"), (at.TimeMs, at.Seed.Name));
        Assert.Equal(["a", "silent", "down"], at.Nodes.Select(n => n.Identity.Name));
        Assert.Equal(0.5f, at.Nodes[0].Vitals.Cpu);
        Assert.Equal([7], at.Nodes[0].CpuTrail.ToByteArray());
        Assert.Null(at.Nodes[1].Vitals);
        Assert.Null(at.Nodes[2].Vitals);
        Assert.Equal(["a", "silent"], _history.Asked);
    }

    [Fact]
    public void A_fleet_larger_than_a_message_comes_in_parts_and_each_reads_the_history_of_its_own_nodes()
    {
        var fleet = Enumerable.Range(0, 100).Select(i => Node($"n{i:00}")).ToList();
        fleet.ForEach(n => n.Identity.Labels["purpose"] = new string('x', 100_000));
        var query = new FleetAtQuery { TimeMs = Then, Parts = true };
        var names = new List<string>();
        do
        {
            _history.Asked = [];
            _desk.Tell(query, TestActor);
            _membership.ExpectMsg<FleetStatusQuery>();
            _membership.Reply(new FleetStatus([.. fleet.Select(n => n.Clone()).Reverse()]));
            var part = ExpectMsg<FleetAt>();
            Assert.InRange(part.CalculateSize(), 1, 3 << 20);
            Assert.Equal(part.Nodes.Select(n => n.NodeId), _history.Asked);
            names.AddRange(part.Nodes.Select(n => n.NodeId));
            query.After = part.More;
        }
        while (query.After.Length > 0);
        Assert.Equal(fleet.Select(n => n.NodeId), names);
    }

    [Fact]
    public void The_future_can_not_be_looked_at()
    {
        _desk.Tell(new FleetAtQuery { TimeMs = long.MaxValue }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
        _desk.Tell(new TopQuery { FromMs = long.MaxValue - 1, ToMs = long.MaxValue }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
        _desk.Tell(new TopQuery { FromMs = 5, ToMs = 5 }, TestActor);
        Assert.Equal(QueryRefusal.BadRange, ExpectMsg<QueryRefused>().Reason);
    }

    [Theory]
    [InlineData(TopBy.Mean, false, "b c")]
    [InlineData(TopBy.Max, false, "a b")]
    [InlineData(TopBy.Last, false, "b c")]
    [InlineData(TopBy.Mean, true, "a c")]
    public void The_top_is_ranked_as_asked(TopBy by, bool lowest, string names)
    {
        _history.Points["a"] = [[0.1, 0.1, 0.9], [0.1, 0.2, 0.3]];
        _history.Points["b"] = [[0.5, 0.5, 0.5], [0.7, 0.7, 0.7]];
        _history.Points["c"] = [[0.4, 0.4, 0.4]];
        var answer = Ask<TopAnswer>(new TopQuery { FromMs = 1, ToMs = Then, By = by, Lowest = lowest, Count = 2, Selector = Cpu });

        Assert.Equal(names, string.Join(' ', answer.Entries.Select(e => e.Node)));
        Assert.Equal((5, 2, 0), (answer.Nodes, answer.NodesWithout, answer.NodesFailed));
        Assert.Equal("1", answer.Unit);
    }

    [Fact]
    public void The_time_of_the_most_is_that_of_its_second_and_not_of_its_hour()
    {
        _history.Points["a"] = [[0.5, 0.5, 0.9]];
        _history.WithinHourMs = 1_234_000;

        var most = Assert.Single(Ask<TopAnswer>(new TopQuery { FromMs = 0, ToMs = Then, Selector = Cpu }).Entries);

        Assert.InRange(most.MaxMs, 1_234_000, 1_234_999);
        Assert.Equal("a", most.Node);
    }

    [Fact]
    public void A_metric_that_nobody_has_is_refused_and_one_that_is_ambiguous_as_well()
    {
        _history.Refusal = new QueryRefused { Reason = QueryRefusal.UnknownMetric, Text = "no such metric" };
        Assert.Equal("no such metric", Ask<QueryRefused>(new TopQuery { FromMs = 1, ToMs = Then, Selector = Cpu }).Text);
        _history.Refusal = new QueryRefused { Reason = QueryRefusal.Ambiguous, Text = "which?" };
        Assert.Equal("which?", Ask<QueryRefused>(new TopQuery { FromMs = 1, ToMs = Then, Selector = Cpu }).Text);
        Assert.Contains("name a metric", Ask<QueryRefused>(new TopQuery { FromMs = 1, ToMs = Then }).Text);
    }

    [Fact]
    public void A_rule_about_states_is_replayed_from_the_ledger_also_for_who_was_not_known_at_the_beginning()
    {
        _desk.Tell(new ReplayQuery { Name = "away", Rule = "state = down, for = 10s", FromMs = Then, ToMs = Then + 100_000 }, TestActor);
        Everybody();
        _membership.ExpectMsg<FleetStatusQuery>();
        _membership.Reply(new FleetStatus([Node("a", AvailabilityDown), Node("b")]));
        _membership.ExpectMsg<EventsQuery>();
        _membership.Reply(new EventsAnswer
        {
            Transitions = { Change("a", AvailabilityUp, 30), Change("c", AvailabilityDown, 50), Change("b", AvailabilityDown, 95) },
        });

        var answer = ExpectMsg<ReplayAnswer>();
        Assert.Equal(
            [("a", Then + 10_000, Then + 30_000), ("c", Then + 60_000, 0L)], answer.Firings.Select(f => (f.Node, f.FromMs, f.ToMs)));
        Assert.Equal((2, 5), (answer.Total, answer.Nodes));

        _desk.Tell(new ReplayQuery { Name = "x", Rule = "metric = m, abov = 1", FromMs = Then, ToMs = Then + 1 }, TestActor);
        Assert.Contains("did you mean above?", ExpectMsg<QueryRefused>().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rule_about_services_is_replayed_from_their_own_ledgers()
    {
        const string Rule = "service = down, nodes { name = \"shop*\" }";
        _desk.Tell(new ReplayQuery { Name = "service-down", Rule = Rule, FromMs = Then, ToMs = Then + 100_000 }, TestActor);
        _checks.ExpectMsg<FleetStatusQuery>();
        _checks.Reply(new FleetStatus([Node("shop"), Node("mail")]));
        _checks.ExpectMsg<FleetStatusQuery>(q => Assert.Equal(Then, q.TimeMs));
        _checks.Reply(new FleetStatus([Node("shop"), Node("mail")]));
        _checks.ExpectMsg<EventsQuery>();
        _checks.Reply(new EventsAnswer
        {
            Services = { Change("mail", AvailabilityDown, 10), Change("shop", AvailabilityDown, 30), Change("shop", AvailabilityUp, 50) },
        });

        var answer = ExpectMsg<ReplayAnswer>();
        Assert.Equal([("shop", Then + 30_000, Then + 50_000)], answer.Firings.Select(f => (f.Node, f.FromMs, f.ToMs)));
        Assert.Equal(1, answer.Nodes);
    }

    [Fact]
    public void A_history_is_given_part_by_part_and_the_next_is_made_only_when_asked_for()
    {
        _history.Points["a"] = [[1, 1, 1], [2, 2, 2]];
        _desk.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        var first = ExpectMsg<HistoryPart>();
        Assert.Equal(1, first.Answer.Series[0].Avg[0]);
        Assert.Equal(1, _history.PartsMade);

        _desk.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        Assert.Equal(2, ExpectMsg<HistoryPart>().Answer.Series[0].Avg[0]);
        _desk.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        var last = ExpectMsg<HistoryPart>();
        Assert.True(last.Last);
        Assert.Null(last.Answer);

        _desk.Tell(new HistoryNext { Stream = first.Stream }, TestActor);
        Assert.Contains("there is no stream", ExpectMsg<QueryRefused>().Text);
    }

    [Fact]
    public void A_history_that_is_stopped_is_cancelled_even_while_a_part_is_made()
    {
        _history.Points["a"] = [[1, 1, 1], [2, 2, 2]];
        _history.Hold = new TaskCompletionSource();
        _desk.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        AwaitAssert(() => Assert.True(_history.Token.CanBeCanceled));
        _desk.Tell(new HistoryStop { Stream = 1 }, TestActor);
        AwaitAssert(() => Assert.True(_history.Token.IsCancellationRequested));
        _history.Hold.SetResult();
        AwaitAssert(() => Assert.True(_history.Closed));
    }

    [Fact]
    public void What_is_wrong_with_a_history_is_told_with_its_first_part()
    {
        _history.Refusal = new QueryRefused { Reason = QueryRefusal.UnknownMetric, Text = "no such metric" };
        _desk.Tell(new HistoryOpen { Query = new HistoryQuery { Node = "a" } }, TestActor);
        Assert.Equal("no such metric", ExpectMsg<QueryRefused>().Text);
    }

    private static MetricSelector Cpu => new() { Metric = "system.cpu.utilization" };

    private static FleetNode Node(string id, AvailabilityState state = AvailabilityUp) =>
        new() { NodeId = id, Identity = new NodeIdentity { Name = id }, Standing = new NodeStanding { State = state } };

    private static StateChanged Change(string id, AvailabilityState to, int second) =>
        new() { NodeId = id, To = to, TimeMs = Then + (second * 1000) };

    private void Everybody()
    {
        _membership.ExpectMsg<FleetStatusQuery>();
        _membership.Reply(new FleetStatus([Node("a"), Node("b"), Node("c"), Node("d"), Node("e")]));
    }

    private T Ask<T>(TopQuery query)
    {
        _desk.Tell(query, TestActor);
        Everybody();
        return ExpectMsg<T>();
    }

    /// <summary>A history of a few points, each a part of its own.</summary>
    private sealed class FakeHistory : INodeHistory
    {
        public Dictionary<string, NodeVitals> Vitals { get; } = [];
        public Dictionary<string, double[][]> Points { get; } = [];
        public IReadOnlyCollection<string> Asked { get; set; } = [];

        /// <summary>How long after the beginning of a point its values were, which only seconds tell.</summary>
        public long WithinHourMs { get; set; }

        public QueryRefused? Refusal { get; set; }
        public int PartsMade { get; private set; }
        public TaskCompletionSource? Hold { get; set; }
        public CancellationToken Token { get; private set; }
        public bool Closed { get; private set; }

        public Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
            IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, Func<NodeHistoryReader, T?> read, CancellationToken cancel = default)
            where T : class => Task.FromResult<IReadOnlyDictionary<string, T>>(new Dictionary<string, T>());

        public async IAsyncEnumerable<HistoryAnswer> ReadAsync(
            HistoryQuery query, [EnumeratorCancellation] CancellationToken cancel = default)
        {
            Token = cancel;
            try
            {
                await (Hold?.Task ?? Task.CompletedTask);
                if (Refusal is not null)
                {
                    throw new QueryRefusedException(Refusal);
                }

                foreach (var point in Points.GetValueOrDefault(query.Node, []))
                {
                    PartsMade++;
                    var series = new HistorySeries { Unit = "1" };
                    series.Add(query.FromMs + PartsMade + (query.StepMs == 1000 ? WithinHourMs : 0), point[0], point[1], point[2]);
                    var answer = new HistoryAnswer { Node = query.Node };
                    answer.Series.Add(series);
                    yield return answer;
                }
            }
            finally
            {
                Closed = true;
            }
        }

        public Task<IReadOnlyDictionary<string, NodeAtInstant>> AtAsync(
            IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancel = default)
        {
            Asked = nodeIds;
            return Task.FromResult<IReadOnlyDictionary<string, NodeAtInstant>>(Vitals.Where(v => nodeIds.Contains(v.Key)).ToDictionary(
                v => v.Key, v => new NodeAtInstant(v.Value, [7])));
        }
    }
}
