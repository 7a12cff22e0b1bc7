using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class RequestRouterTests : TestKit
{
    private static readonly SeedIdentity Facts = new("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);

    private readonly TestProbe _nodes;
    private readonly TestProbe _membership;
    private readonly IActorRef _door;
    private readonly RequestRouterDependencies _needs;

    public RequestRouterTests()
    {
        _nodes = CreateTestProbe();
        _membership = CreateTestProbe();
        ICanTell membership = _membership.Ref;
        var fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(Facts, membership, TimeProvider.System, null)));
        fleet.Tell(Standing("id-b", "b"), ActorRefs.NoSender);
        fleet.Tell(Standing("id-s", "seed-1"), ActorRefs.NoSender);
        var world = _needs = new RequestRouterDependencies(_nodes.Ref, _membership.Ref, fleet, Facts, "seed-1", TimeProvider.System);
        _door = Sys.ActorOf(Props.Create(() => new RequestRouter(world)));
    }

    private static NodeStatusChanged Standing(string id, string name) =>
        new(id, new NodeIdentity { Name = name }, new NodeStanding { State = AvailabilityUp });

    [Fact]
    public void A_viewer_is_welcomed_and_counted()
    {
        _door.Tell(new DashboardHello { Who = "ann@laptop" }, TestActor);
        var welcome = ExpectMsg<DashboardWelcome>();
        Assert.Equal(99ul, welcome.SeedIncarnation);
        Assert.Equal(1, welcome.Seed.DashboardsConnected);
        AwaitAssert(() =>
        {
            _door.Tell(new FleetPull(), TestActor);
            Assert.Equal(1, ExpectMsg<FleetFrame>().Seed.DashboardsConnected);
        });
    }

    [Fact]
    public void Long_reasons_are_truncated_before_they_are_stored()
    {
        var alerts = CreateTestProbe();
        var dependencies = _needs with { Alerts = alerts.Ref };
        var router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
        var reason = new string('x', 498) + string.Concat(Enumerable.Repeat("🙂", 7_000));
        var expected = new string('x', 498) + "…";
        router.Tell(new AckAlert { Id = "a1", Why = reason }, TestActor);
        Assert.Equal(expected, alerts.ExpectMsg<AckAlert>().Why);
        router.Tell(new SetSilence { Rule = "*", Why = reason }, TestActor);
        Assert.Equal(expected, alerts.ExpectMsg<SetSilence>().Why);
        router.Tell(new SetMaintenance { Node = "b", Why = reason }, TestActor);
        Assert.Equal(expected, _membership.FishForMessage<SetMaintenance>(_ => true).Why);
    }

    [Fact]
    public void A_response_that_exceeds_a_frame_becomes_an_error()
    {
        var response = new AlertsAnswer { Deeds = { new AlertDeed { What = new string('x', 70_000) } } };
        Assert.Same(response, RequestLimits.FitFrame(response, 128 << 10));
        Assert.Equal(QueryRefusal.TooLarge, Assert.IsType<QueryRefused>(RequestLimits.FitFrame(response, 64 << 10)).Reason);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("id-b")]
    public void A_question_by_name_or_id_goes_on_by_id_and_its_answer_to_the_asker(string node)
    {
        _door.Tell(new HistoryQuery { Node = node, StepMs = 1_000 }, TestActor);
        var asked = _nodes.ExpectMsg<HistoryQuery>();
        Assert.Equal("id-b", asked.Node);
        Assert.Equal(1_000, asked.StepMs);
        _nodes.Reply(new HistoryAnswer { Node = "b" });
        ExpectMsg<HistoryAnswer>();
    }

    [Fact]
    public void A_question_about_a_node_that_is_not_there_is_refused()
    {
        foreach (var question in new object[]
        {
            new HistoryQuery { Node = "x" }, new NodeQuery { Node = "x" }, new EventsQuery { Node = "x" },
            new SetMaintenance { Node = "x" }, new ForgetNode { Node = "x" },
        })
        {
            _door.Tell(question, TestActor);
            var refused = ExpectMsg<QueryRefused>();
            Assert.Equal(QueryRefusal.UnknownNode, refused.Reason);
            Assert.Contains("\"x\"", refused.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Events_of_all_nodes_need_no_node()
    {
        _door.Tell(new EventsQuery { ToMs = 5 }, TestActor);
        _membership.ExpectMsg<EventsQuery>();
        Assert.Equal(TestActor, _membership.LastSender);
    }

    [Fact]
    public void Events_of_all_are_those_of_services_too()
    {
        var checks = CreateTestProbe();
        ICanTell toChecks = checks.Ref;
        var (needs, membership) = (_needs with { Checks = toChecks }, _membership);
        var door = Sys.ActorOf(Props.Create(() => new RequestRouter(needs)));
        door.Tell(new EventsQuery { ToMs = 5 }, TestActor);
        checks.ExpectMsg<EventsQuery>();
        checks.Reply(new EventsAnswer { Services = { new StateChanged { NodeId = "shop" } } });
        membership.ExpectMsg<EventsQuery>();
        membership.Reply(new EventsAnswer { Transitions = { new StateChanged { NodeId = "a" } } });
        var answer = ExpectMsg<EventsAnswer>();
        Assert.Equal(("a", "shop"), (answer.Transitions.Single().NodeId, answer.Services.Single().NodeId));
    }

    [Fact]
    public void A_node_is_told_of_by_fleet_ledger_and_aggregate_together()
    {
        _door.Tell(new NodeQuery { Node = "b" }, TestActor);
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
    public void A_node_whose_aggregate_can_not_answer_is_told_of_without_its_values()
    {
        _door.Tell(new NodeQuery { Node = "b" }, TestActor);
        _membership.ExpectMsg<AvailabilityQuery>();
        _membership.Reply(new AvailabilityResponse(new Evidence(), [], [], 7, []));
        _nodes.ExpectMsg<AggregateQuery>();
        _nodes.Reply(new QueryRefused { Text = "not now" });
        Assert.Equal("b", ExpectMsg<NodeDetail>().Node.Identity.Name);
    }

    [Fact]
    public void Who_would_notice_the_end_are_the_other_agents_and_the_viewers_elsewhere()
    {
        _door.Tell(new DashboardHello { Who = "me@here" }, TestActor);
        ExpectMsg<DashboardWelcome>();
        _door.Tell(new GetConnectedPeers(), TestActor);
        var connected = ExpectMsg<ConnectedPeers>();
        Assert.Equal(["b"], connected.Agents);
        Assert.Empty(connected.Viewers);
    }
}
