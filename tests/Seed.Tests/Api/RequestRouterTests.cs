using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Tests.Alerting.Reports;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class RequestRouterTests : AkkaTestKit
{
    private static readonly SeedIdentity Identity = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);

    private readonly TestProbe _nodes;
    private readonly TestProbe _membership;
    private readonly IActorRef _router;
    private readonly RequestRouterDependencies _dependencies;

    public RequestRouterTests()
    {
        _nodes = CreateTestProbe();
        _membership = CreateTestProbe();
        ICanTell membership = _membership.Ref;
        var problems = TestProblems.Create();
        var fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(Identity, membership, TimeProvider.System, null, problems)));
        fleet.Tell(CreateStatusChange("id-b", "b"), ActorRefs.NoSender);
        fleet.Tell(CreateStatusChange("id-s", "seed-1"), ActorRefs.NoSender);
        var dependencies = _dependencies = new RequestRouterDependencies(
            _nodes.Ref, _membership.Ref, fleet, Identity, "seed-1", TimeProvider.System)
        {
            RetiredNodes = null,
            Alerts = ActorRefs.Nobody,
            Reports = ActorRefs.Nobody,
            Checks = Sys.ActorOf(Props.Create(() => new FakeChecksActor())),
            History = new EmptyNodeHistory(),
        };
        _router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
    }

    private static NodeStatusChanged CreateStatusChange(string id, string name) =>
        new(id, new NodeIdentity { Name = name }, new NodeStatus { State = AvailabilityUp });

    [Fact]
    public void Welcomes_a_dashboard_and_counts_it_as_connected()
    {
        _router.Tell(new DashboardHello { User = "ann@laptop" }, TestActor);
        var welcome = ExpectMsg<DashboardWelcome>();
        Assert.Equal(99ul, welcome.SeedIncarnation);
        Assert.Equal(1, welcome.Seed.DashboardsConnected);
        AwaitAssert(() =>
        {
            _router.Tell(new FleetPull(), TestActor);
            Assert.Equal(1, ExpectMsg<FleetFrame>().Seed.DashboardsConnected);
        });
    }

    [Fact]
    public void Scope_follows_a_stored_rename_before_membership_applies_it()
    {
        var names = AssignedNames.Empty;
        var dependencies = _dependencies with { GetNodeNames = () => names };
        var router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
        Assert.Empty(Resolve("shop"));

        names = new AssignedNames(new Dictionary<string, AssignedName> { ["id-b"] = new("shop", [new NodeRename("b", "shop", 1)]) });
        Assert.Equal(["id-b"], Resolve("shop"));
        Assert.Equal(["id-s"], Resolve("*", "!shop"));
        Assert.Empty(Resolve("b"));

        ICollection<string> Resolve(params string[] terms)
        {
            router.Tell(new ScopeQuery { Nodes = { terms } }, TestActor);
            return ExpectMsg<ResolvedScope>().Nodes.Keys;
        }
    }

    [Fact]
    public void Long_reasons_are_truncated_before_they_are_stored()
    {
        var alerts = CreateTestProbe();
        var dependencies = _dependencies with { Alerts = alerts.Ref };
        var router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
        var reason = new string('x', 498) + string.Concat(Enumerable.Repeat("🙂", 7_000));
        var expected = new string('x', 498) + "…";
        router.Tell(new AckAlert { Id = "a1", Reason = reason }, TestActor);
        Assert.Equal(expected, alerts.ExpectMsg<AckAlert>().Reason);
        router.Tell(new SetMute { Rule = "*", Reason = reason }, TestActor);
        Assert.Equal(expected, alerts.ExpectMsg<SetMute>().Reason);
        router.Tell(new SetMaintenance { Node = "b", Reason = reason }, TestActor);
        Assert.Equal(expected, _membership.FishForMessage<SetMaintenance>(_ => true).Reason);
    }

    [Fact]
    public void Replaces_a_response_that_exceeds_the_frame_size_with_an_error()
    {
        var response = new AlertsResponse { OperatorEvents = { new OperatorEvent { Description = new string('x', 70_000) } } };
        Assert.Same(response, RequestLimits.EnforceFrameSize(response, 128 << 10));
        Assert.Equal(QueryRefusal.TooLarge, Assert.IsType<QueryRefused>(RequestLimits.EnforceFrameSize(response, 64 << 10)).Reason);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("id-b")]
    public void Resolves_the_node_id_forwards_the_query_and_replies_to_the_sender(string node)
    {
        _router.Tell(new HistoryQuery { Node = node, StepMs = 1_000 }, TestActor);
        var forwarded = _nodes.ExpectMsg<HistoryQuery>();
        Assert.Equal("id-b", forwarded.Node);
        Assert.Equal(1_000, forwarded.StepMs);
        _nodes.Reply(new HistoryResponse { Node = "b" });
        ExpectMsg<HistoryResponse>();
    }

    [Fact]
    public void Rejects_requests_for_an_unknown_node()
    {
        foreach (var request in new object[]
        {
            new HistoryQuery { Node = "x" }, new NodeQuery { Node = "x" }, new EventsQuery { Node = "x" },
            new SetMaintenance { Node = "x" }, new ForgetNode { Node = "x" },
        })
        {
            _router.Tell(request, TestActor);
            var refused = ExpectMsg<QueryRefused>();
            Assert.Equal(QueryRefusal.UnknownNode, refused.Reason);
            Assert.Contains("\"x\"", refused.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Forwards_an_events_query_without_a_node_to_membership()
    {
        _router.Tell(new EventsQuery { ToMs = 5 }, TestActor);
        Assert.Equal(5, _membership.ExpectMsg<EventsQuery>().ToMs);
        var response = new EventsResponse();
        _membership.Reply(response);
        Assert.Same(response, ExpectMsg<EventsResponse>());
    }

    [Fact]
    public void Events_query_without_a_node_includes_check_events()
    {
        var checks = CreateTestProbe();
        ICanTell checksRef = checks.Ref;
        var (dependencies, membership) = (_dependencies with { Checks = checksRef }, _membership);
        var router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
        router.Tell(new EventsQuery { ToMs = 5 }, TestActor);
        checks.ExpectMsg<EventsQuery>();
        checks.Reply(new EventsResponse { Checks = { new StateChanged { NodeId = "shop" } } });
        membership.ExpectMsg<EventsQuery>();
        membership.Reply(new EventsResponse { Transitions = { new StateChanged { NodeId = "a" } } });
        var response = ExpectMsg<EventsResponse>();
        Assert.Equal(("a", "shop"), (response.Transitions.Single().NodeId, response.Checks.Single().NodeId));
    }

    [Fact]
    public void Node_query_combines_fleet_availability_and_aggregate_data()
    {
        _router.Tell(new NodeQuery { Node = "b" }, TestActor);
        _membership.ExpectMsg<AvailabilityQuery>();
        _membership.Reply(new AvailabilityResponse(
            new Evidence { Phi = 1.5 }, [new StateChanged { Reason = "first" }], [], 7, [new Outage(1, 2, "why")]));
        _nodes.ExpectMsg<AggregateQuery>();
        _nodes.Reply(new NodeDetail { BlocksStored = 3 });

        var detail = ExpectMsg<NodeDetail>();
        Assert.Equal("b", detail.Node.Identity.Name);
        Assert.Equal(1.5, detail.Evidence.Phi);
        Assert.Equal("first", Assert.Single(detail.Transitions).Reason);
        Assert.Equal("why", Assert.Single(detail.Outages).Reason);
        Assert.Equal(3, detail.BlocksStored);
        Assert.Equal(7, detail.FirstSeenMs);
    }

    [Fact]
    public void Node_query_succeeds_when_the_aggregate_refuses_the_query()
    {
        _router.Tell(new NodeQuery { Node = "b" }, TestActor);
        _membership.ExpectMsg<AvailabilityQuery>();
        _membership.Reply(new AvailabilityResponse(new Evidence(), [], [], 7, []));
        _nodes.ExpectMsg<AggregateQuery>();
        _nodes.Reply(new QueryRefused { Text = "not now" });
        Assert.Equal("b", ExpectMsg<NodeDetail>().Node.Identity.Name);
    }

    [Fact]
    public void Connected_peers_exclude_the_local_agent_and_local_viewers()
    {
        _router.Tell(new DashboardHello { User = "me@here" }, TestActor);
        ExpectMsg<DashboardWelcome>();
        _router.Tell(new GetConnectedPeers(), TestActor);
        var connected = ExpectMsg<ConnectedPeers>();
        Assert.Equal(["b"], connected.Agents);
        Assert.Empty(connected.Viewers);
    }
}
