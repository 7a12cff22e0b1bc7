using ClusterMonitor.Messages;
using Google.Protobuf;

namespace Hocon.Tests.Links;

/// <summary>What passes the door, and what does not: payloads that real actor systems said, and made ones.</summary>
public sealed class InboundMessageFilterTests(AkkaTalk talk) : IClassFixture<AkkaTalk>, IDisposable
{
    private const string Daemon = "/system/cluster/core/daemon";
    private const string ClusterWord = "Akka.Cluster.InternalClusterAction+";

    private static readonly Address s_seed = AkkaTalk.AddressOf(AkkaTalk.Seed);
    private static readonly Address s_agent = AkkaTalk.AddressOf(AkkaTalk.Agent);
    private static readonly Address s_other = AkkaTalk.AddressOf(AkkaTalk.OtherAgent);

    private readonly ActorSystem _system = ActorSystem.Create(
        "reader",
        BootstrapSetup
            .Create()
            .WithConfig("akka { loglevel = OFF, stdout-loglevel = OFF, log-serializer-override-on-start = off }")
            .And(MonitorSerializer.Setup));
    private readonly List<(ActorPath? To, object Message)> _judged = [];
    private AccessDenied? _refusal;

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void All_that_an_agent_has_to_say_to_its_seed_passes()
    {
        Passes(PeerRoles.Agent, AkkaTalk.Agent);
        string[] needed =
        [
            "Associate", "Heartbeat", "5 InternalClusterAction+InitJoin", "5 InternalClusterAction+Join",
            "5 InternalClusterAction+ExitingConfirmed", "5 GossipStatus", "5 GossipEnvelope",
            "5 HB", "5 HBR", "22 Watch", "22 Unwatch", "4053 a1", "4053 a6",
        ];
        Assert.Empty(needed.Except(Kinds(AkkaTalk.Agent, AkkaTalk.Seed)));
    }

    [Fact]
    public void All_that_a_dashboard_has_to_say_passes()
    {
        Passes(PeerRoles.Dashboard, AkkaTalk.Dashboard);
        Assert.Empty(new[] { "Associate", "Heartbeat", "16 RWHB", "22 Watch", "4053 a1" }.Except(Kinds(AkkaTalk.Dashboard, AkkaTalk.Seed)));
    }

    [Fact]
    public void What_agents_tell_each_other_is_passed_on()
    {
        var said = talk.Between(AkkaTalk.Agent, AkkaTalk.OtherAgent).ToList();
        Assert.All(said, p => Assert.True(InboundMessageFilter.MayRelay(p, s_agent, s_other), AkkaReading.Of(p).Kind));
        Assert.Empty(
            new[] { "Associate", "Heartbeat", "5 GossipStatus", "5 HB", "5 HBR" }.Except(Kinds(AkkaTalk.Agent, AkkaTalk.OtherAgent)));

        // Nothing of it in another's name, and nothing that is for the seed.
        Assert.DoesNotContain(
            said,
            p => AkkaReading.Of(p).Kind is not ("Heartbeat" or "ack" or "Disassociate" or "DisassociateShuttingDown")
                && InboundMessageFilter.MayRelay(p, s_other, s_agent));
        Assert.All(
            talk.Between(AkkaTalk.Agent, AkkaTalk.Seed).Where(p => AkkaReading.Of(p) is { Command: null, Serializer: > 0 }),
            p => Assert.False(InboundMessageFilter.MayRelay(p, s_agent, s_other)));
    }

    [Theory]
    [InlineData(PeerRoles.Agent)]
    [InlineData(PeerRoles.Dashboard)]
    [InlineData(PeerRoles.Operator)]
    [InlineData("king")]
    public void Nobody_starts_stops_or_restarts_actors_or_has_objects_made_of_any_type(string role)
    {
        var door = Door(role, AkkaTalk.Thief);
        var said = talk.Between(AkkaTalk.Thief, AkkaTalk.Seed).Where(p => AkkaReading.Of(p) is { Command: null, Serializer: > 0 }).ToList();
        string[] harmless = ["22 Watch", "22 Unwatch", "16 RWHB", "16 RWHR"];
        foreach (var payload in said)
        {
            var kind = AkkaReading.Of(payload).Kind;
            var verdict = door.Look(payload);
            Assert.True(verdict.Passes == harmless.Contains(kind), $"{role} {kind}: {verdict}");
            Assert.Equal(kind.StartsWith("22 ", StringComparison.Ordinal) && !verdict.Passes, verdict.Breaks);
        }

        string[] tried =
        [
            "1", "3", "16 ID", "16 K", "16 PP", "16 STF", "17 String", "22 Recreate", "22 Resume", "22 Suspend", "22 Terminate",
        ];
        Assert.Empty(tried.Except(said.Select(p => AkkaReading.Of(p).Kind)));
        Assert.All(_judged, j => Assert.IsType<AkkaInternalMessage>(j.Message));
    }

    [Fact]
    public void Only_agents_talk_with_the_cluster()
    {
        var cluster = talk.Between(AkkaTalk.Agent, AkkaTalk.Seed).Where(p => AkkaReading.Of(p).Serializer == 5).ToList();
        Assert.NotEmpty(cluster);
        Assert.All(
            new[] { PeerRoles.Dashboard, PeerRoles.Operator, "king" },
            role => Assert.All(
                cluster, p => Assert.Equal($"{PeerRoles.Called(role)} may not send AkkaInternalMessage there", Door(role).Look(p).Why)));
    }

    [Fact]
    public void Only_the_question_whom_to_join_is_for_the_seed_to_place()
    {
        var door = Door(PeerRoles.Agent, AkkaTalk.Agent);
        var asking = talk.Between(AkkaTalk.Agent, AkkaTalk.Seed).Where(p => door.Look(p).AsksToJoin).ToList();
        Assert.NotEmpty(asking);
        Assert.All(asking, p => Assert.Equal("5 InternalClusterAction+InitJoin", AkkaReading.Of(p).Kind));
        Assert.All(asking, p => Assert.StartsWith($"{s_agent}{Daemon}", door.Look(p).Sender, StringComparison.Ordinal));
    }

    [Fact]
    public void Whatever_comes_in_another_s_name_ends_the_link()
    {
        var door = Door(PeerRoles.Agent, AkkaTalk.OtherAgent);
        var named = talk
            .Between(AkkaTalk.Agent, AkkaTalk.Seed)
            .Where(p => AkkaReading.Of(p) is { Origin: not null } or { Sender: not null } or { Serializer: 22 })
            .ToList();
        Assert.NotEmpty(named);
        Assert.All(named, p => Assert.True(door.Look(p).Breaks, AkkaReading.Of(p).Kind));
        Assert.True(door.Look(AkkaBytes.Associate(s_agent)).Breaks);
        Assert.True(door.Look(AkkaBytes.Associate(s_other)).Passes);
    }

    [Fact]
    public void A_member_speaks_of_itself_only()
    {
        var sender = $"{s_agent}{Daemon}";
        Assert.True(LooksAt("ExitingConfirmed", AkkaBytes.Member(s_agent)));
        Assert.False(LooksAt("ExitingConfirmed", AkkaBytes.Member(s_other)));
        Assert.True(LooksAt("Join", AkkaBytes.Message((1, AkkaBytes.Member(s_agent)), (2, "agent"))));
        Assert.False(LooksAt("Join", AkkaBytes.Message((1, AkkaBytes.Member(s_other)), (2, "agent"))));
        Assert.False(LooksAt("Join", AkkaBytes.Message((1, AkkaBytes.Member(s_agent)), (2, "seed"))));
        Assert.False(LooksAt("Join", AkkaBytes.Message((1, AkkaBytes.Member(s_agent)), (2, "agent"), (2, "seed"))));
        Assert.False(LooksAt("Join", AkkaBytes.Message((1, AkkaBytes.Member(s_agent)))));
        Assert.False(LooksAt("Welcome", AkkaBytes.Message((1, AkkaBytes.Member(s_agent)))));
        foreach (var word in new[] { "Down", "Leave" })
        {
            var order = AkkaBytes.Tell(
                $"{s_seed}{Daemon}", sender, 5, $"Akka.Cluster.ClusterUserAction+{word}, Akka.Cluster", AkkaBytes.Member(s_agent));
            Assert.Equal("an agent may not send AkkaInternalMessage there", Door(PeerRoles.Agent).Look(order).Why);
        }

        bool LooksAt(string word, byte[] content) =>
            Door(PeerRoles.Agent)
                .Look(AkkaBytes.Tell($"{s_seed}{Daemon}", sender, 5, $"{ClusterWord}{word}, Akka.Cluster", content)).Passes;
    }

    [Fact]
    public void A_watch_is_of_the_actor_that_gets_it_and_by_the_peer()
    {
        string nodes = $"{s_seed}/user/nodes#5", watcher = $"{s_agent}/system/remote-watcher#6";
        Assert.True(Watch(nodes, watcher).Passes);
        Assert.True(Watch(watcher, nodes).Breaks);
        Assert.True(Watch(nodes, nodes).Breaks);
        Assert.True(Watch(nodes, $"{s_other}/system/remote-watcher#6").Breaks);
        Assert.True(Watch($"{s_seed}/user/alerts#5", watcher).Breaks);

        FilterResult Watch(string watchee, string by) => Door(PeerRoles.Agent).Look(AkkaBytes.Tell(
            nodes, "", 22, "Akka.Dispatch.SysMsg.Watch, Akka",
            AkkaBytes.Message((1, AkkaBytes.Message((1, watchee))), (2, AkkaBytes.Message((1, by)))), number: 0));
    }

    [Fact]
    public void The_policy_is_asked_about_each_message_of_the_product_and_its_answer_goes_to_the_sender()
    {
        var hello = talk.Between(AkkaTalk.Agent, AkkaTalk.Seed).Single(p => AkkaReading.Of(p).Kind == "4053 a1");
        var door = Door(PeerRoles.Agent);
        Assert.True(door.Look(hello).Passes);
        var (to, message) = Assert.Single(_judged);
        Assert.Equal(["user", "nodes"], to!.Elements);
        Assert.Equal("id-1", Assert.IsType<NodeHello>(message).NodeId);

        _refusal = new AccessDenied("not today", new QueryRefused());
        var verdict = door.Look(hello);
        Assert.Equal(("not today", _refusal.Answer, false), (verdict.Why, verdict.Answer, verdict.Breaks));
        Assert.Equal(AkkaReading.Of(hello).Sender, verdict.Sender);
    }

    [Theory]
    [InlineData("/user/nodes", "user/nodes")]
    [InlineData("/user/nodes#12", "user/nodes")]
    [InlineData("/user/nodes/id-1#12", "user/nodes/id-1")]
    [InlineData("/user/nodes/../alerts", null)]
    [InlineData("/user//nodes", null)]
    [InlineData("/user/nodes/", null)]
    [InlineData("/user#3/nodes", null)]
    [InlineData("/", null)]
    public void The_policy_hears_of_recipients_that_are_named_plainly(string path, string? judged)
    {
        var payload = AkkaBytes.Tell($"{s_seed}{path}", "", 4053, "a6", new LiveSample().ToByteArray());
        Assert.True(Door(PeerRoles.Agent).Look(payload).Passes);
        Assert.Equal(judged, _judged.Single().To is { } to ? string.Join('/', to.Elements) : null);
    }

    [Fact]
    public void The_policy_hears_of_no_recipient_at_another_address()
    {
        Door(PeerRoles.Agent).Look(AkkaBytes.Tell($"{s_other}/user/nodes", "", 4053, "a6", new LiveSample().ToByteArray()));
        Assert.Null(_judged.Single().To);
    }

    [Fact]
    public void What_a_newer_release_says_is_refused_and_its_link_stays()
    {
        var payload = AkkaBytes.Tell($"{s_seed}/user/nodes", "", 4053, "a999", [8, 1]);
        var verdict = Door(PeerRoles.Agent).Look(payload);
        Assert.False(verdict.Passes || verdict.Breaks);
        Assert.Contains("newer release", verdict.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_number_is_for_orders_to_actors_only()
    {
        // Akka would keep this until all before it have come, which is never.
        var payload = AkkaBytes.Tell($"{s_seed}/user/nodes", "", 4053, "a6", new LiveSample().ToByteArray(), number: 1_000);
        Assert.True(Door(PeerRoles.Agent).Look(payload).Breaks);
    }

    private void Passes(string role, string host)
    {
        var door = Door(role, host);
        Assert.All(
            talk.Between(host, AkkaTalk.Seed), p => Assert.True(door.Look(p).Passes, $"{AkkaReading.Of(p).Kind}: {door.Look(p).Why}"));
    }

    private IEnumerable<string> Kinds(string from, string to) => talk.Between(from, to).Select(p => AkkaReading.Of(p).Kind).Distinct();

    private InboundMessageFilter Door(string role, string host = AkkaTalk.Agent) => new(
        new PeerIdentity(host, role, "id-1", "01", null),
        AkkaTalk.AddressOf(host),
        s_seed,
        ((ExtendedActorSystem)_system).Serialization,
        (_, to, message) =>
        {
            _judged.Add((to, message));
            return _refusal;
        });
}
