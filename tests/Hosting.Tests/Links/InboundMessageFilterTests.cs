using ClusterMonitor.Messages;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Tests the filter with payloads captured from real actor systems and with constructed payloads.</summary>
public sealed class InboundMessageFilterTests(AkkaTrafficFixture traffic) : IClassFixture<AkkaTrafficFixture>, IDisposable
{
    private const string ClusterDaemonPath = "/system/cluster/core/daemon";
    private const string ClusterActionPrefix = "Akka.Cluster.InternalClusterAction+";

    private static readonly Address Seed = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Seed);
    private static readonly Address Agent = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Agent);
    private static readonly Address Other = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.OtherAgent);

    private readonly ActorSystem _system = ActorSystem.Create(
        "reader",
        BootstrapSetup
            .Create()
            .WithConfig("akka { loglevel = OFF, stdout-loglevel = OFF, log-serializer-override-on-start = off }")
            .And(MonitorSerializer.Setup));
    private readonly List<(ActorPath? To, object Message)> _policyCalls = [];
    private AccessDenied? _denial;

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void Allows_all_traffic_from_an_agent_to_the_seed()
    {
        AssertAllPayloadsAllowed(PeerRoles.Agent, AkkaTrafficFixture.Agent);
        string[] requiredKinds =
        [
            "Associate", "Heartbeat", "5 InternalClusterAction+InitJoin", "5 InternalClusterAction+Join",
            "5 InternalClusterAction+ExitingConfirmed", "5 GossipStatus", "5 GossipEnvelope",
            "5 HB", "5 HBR", "22 Watch", "22 Unwatch", "4053 a1", "4053 a6",
        ];
        Assert.Empty(requiredKinds.Except(GetPayloadKinds(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)));
    }

    [Fact]
    public void Allows_all_traffic_from_a_dashboard_to_the_seed()
    {
        AssertAllPayloadsAllowed(PeerRoles.Dashboard, AkkaTrafficFixture.Dashboard);
        Assert.Empty(new[] { "Associate", "Heartbeat", "16 RWHB", "22 Watch", "4053 a1" }.Except(
            GetPayloadKinds(AkkaTrafficFixture.Dashboard, AkkaTrafficFixture.Seed)));
    }

    [Fact]
    public void Relays_cluster_traffic_between_agents()
    {
        var payloads = traffic.GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.OtherAgent).ToList();
        Assert.All(payloads, p => Assert.True(InboundMessageFilter.CanRelay(p, Agent, Other), DecodedAkkaPayload.Decode(p).Kind));
        Assert.Empty(
            new[] { "Associate", "Heartbeat", "5 GossipStatus", "5 HB", "5 HBR" }.Except(
                GetPayloadKinds(AkkaTrafficFixture.Agent, AkkaTrafficFixture.OtherAgent)));

        // Payloads with a spoofed sender and payloads addressed to the seed are not relayed.
        Assert.DoesNotContain(
            payloads,
            p => DecodedAkkaPayload.Decode(p).Kind is not ("Heartbeat" or "ack" or "Disassociate" or "DisassociateShuttingDown")
                && InboundMessageFilter.CanRelay(p, Other, Agent));
        Assert.All(
            traffic.GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
                .Where(p => DecodedAkkaPayload.Decode(p) is { Command: null, SerializerId: > 0 }),
            p => Assert.False(InboundMessageFilter.CanRelay(p, Agent, Other)));
    }

    [Theory]
    [InlineData(PeerRoles.Agent)]
    [InlineData(PeerRoles.Dashboard)]
    [InlineData(PeerRoles.Operator)]
    [InlineData("king")]
    public void Rejects_actor_lifecycle_messages_and_arbitrary_types_for_every_role(string role)
    {
        var filter = CreateFilter(role, AkkaTrafficFixture.Attacker);
        var payloads = traffic.GetPayloads(AkkaTrafficFixture.Attacker, AkkaTrafficFixture.Seed)
            .Where(p => DecodedAkkaPayload.Decode(p) is { Command: null, SerializerId: > 0 }).ToList();
        string[] allowedKinds = ["22 Watch", "22 Unwatch", "16 RWHB", "16 RWHR"];
        foreach (var payload in payloads)
        {
            var kind = DecodedAkkaPayload.Decode(payload).Kind;
            var result = filter.Inspect(payload);
            Assert.True(result.IsAllowed == allowedKinds.Contains(kind), $"{role} {kind}: {result}");
            Assert.Equal(kind.StartsWith("22 ", StringComparison.Ordinal) && !result.IsAllowed, result.ShouldCloseLink);
        }

        string[] attemptedKinds =
        [
            "1", "3", "16 ID", "16 K", "16 PP", "16 STF", "17 String", "22 Recreate", "22 Resume", "22 Suspend", "22 Terminate",
        ];
        Assert.Empty(attemptedKinds.Except(payloads.Select(p => DecodedAkkaPayload.Decode(p).Kind)));
        Assert.All(_policyCalls, j => Assert.IsType<AkkaInternalMessage>(j.Message));
    }

    [Fact]
    public void Rejects_cluster_messages_from_roles_other_than_agent()
    {
        var cluster = traffic.GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
            .Where(p => DecodedAkkaPayload.Decode(p).SerializerId == 5).ToList();
        Assert.NotEmpty(cluster);
        Assert.All(
            new[] { PeerRoles.Dashboard, PeerRoles.Operator, "king" },
            role => Assert.All(
                cluster, p => Assert.Equal(
                    $"{PeerRoles.FormatWithArticle(role)} is not allowed to send AkkaInternalMessage to this actor",
                    CreateFilter(role).Inspect(p).Reason)));
    }

    [Fact]
    public void Flags_only_InitJoin_as_a_join_request()
    {
        var filter = CreateFilter(PeerRoles.Agent, AkkaTrafficFixture.Agent);
        var joinRequests = traffic.GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
            .Where(p => filter.Inspect(p).IsJoinRequest)
            .ToList();
        Assert.NotEmpty(joinRequests);
        Assert.All(joinRequests, p => Assert.Equal("5 InternalClusterAction+InitJoin", DecodedAkkaPayload.Decode(p).Kind));
        Assert.All(
            joinRequests, p => Assert.StartsWith($"{Agent}{ClusterDaemonPath}", filter.Inspect(p).Sender, StringComparison.Ordinal));
    }

    [Fact]
    public void Closes_the_link_for_a_spoofed_sender()
    {
        var filter = CreateFilter(PeerRoles.Agent, AkkaTrafficFixture.OtherAgent);
        var payloadsWithSender = traffic
            .GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
            .Where(p => DecodedAkkaPayload.Decode(p) is { Origin: not null } or { Sender: not null } or { SerializerId: 22 })
            .ToList();
        Assert.NotEmpty(payloadsWithSender);
        Assert.All(payloadsWithSender, p => Assert.True(filter.Inspect(p).ShouldCloseLink, DecodedAkkaPayload.Decode(p).Kind));
        Assert.True(filter.Inspect(AkkaPayloadBuilder.Associate(Agent)).ShouldCloseLink);
        Assert.True(filter.Inspect(AkkaPayloadBuilder.Associate(Other)).IsAllowed);
    }

    [Fact]
    public void Allows_a_member_to_send_join_and_exit_messages_only_for_itself()
    {
        var sender = $"{Agent}{ClusterDaemonPath}";
        Assert.True(IsAllowed("ExitingConfirmed", AkkaPayloadBuilder.UniqueAddress(Agent)));
        Assert.False(IsAllowed("ExitingConfirmed", AkkaPayloadBuilder.UniqueAddress(Other)));
        Assert.True(IsAllowed("Join", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Agent)), (2, "agent"))));
        Assert.False(IsAllowed("Join", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Other)), (2, "agent"))));
        Assert.False(IsAllowed("Join", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Agent)), (2, "seed"))));
        Assert.False(
            IsAllowed("Join", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Agent)), (2, "agent"), (2, "seed"))));
        Assert.False(IsAllowed("Join", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Agent)))));
        Assert.False(IsAllowed("Welcome", AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.UniqueAddress(Agent)))));
        foreach (var action in new[] { "Down", "Leave" })
        {
            var command = AkkaPayloadBuilder.Tell(
                $"{Seed}{ClusterDaemonPath}",
                sender,
                5,
                $"Akka.Cluster.ClusterUserAction+{action}, Akka.Cluster",
                AkkaPayloadBuilder.UniqueAddress(Agent));
            Assert.Equal(
                "an agent is not allowed to send AkkaInternalMessage to this actor", CreateFilter(PeerRoles.Agent).Inspect(command).Reason);
        }

        bool IsAllowed(string action, byte[] content) =>
            CreateFilter(PeerRoles.Agent)
                .Inspect(AkkaPayloadBuilder.Tell(
                    $"{Seed}{ClusterDaemonPath}", sender, 5, $"{ClusterActionPrefix}{action}, Akka.Cluster", content)).IsAllowed;
    }

    [Fact]
    public void Allows_a_watch_only_from_the_peer_for_the_recipient_actor()
    {
        string nodes = $"{Seed}/user/nodes#5", watcher = $"{Agent}/system/remote-watcher#6";
        Assert.True(FilterWatch(nodes, watcher).IsAllowed);
        Assert.True(FilterWatch(watcher, nodes).ShouldCloseLink);
        Assert.True(FilterWatch(nodes, nodes).ShouldCloseLink);
        Assert.True(FilterWatch(nodes, $"{Other}/system/remote-watcher#6").ShouldCloseLink);
        Assert.True(FilterWatch($"{Seed}/user/alerts#5", watcher).ShouldCloseLink);

        FilterResult FilterWatch(string watchee, string watcherPath) => CreateFilter(PeerRoles.Agent).Inspect(AkkaPayloadBuilder.Tell(
            nodes, "", 22, "Akka.Dispatch.SysMsg.Watch, Akka",
            AkkaPayloadBuilder.Message((1, AkkaPayloadBuilder.Message((1, watchee))), (2, AkkaPayloadBuilder.Message((1, watcherPath)))),
            sequenceNumber: 0));
    }

    [Fact]
    public void Consults_the_policy_for_application_messages_and_returns_its_denial()
    {
        var hello = traffic.GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
            .Single(p => DecodedAkkaPayload.Decode(p).Kind == "4053 a1");
        var filter = CreateFilter(PeerRoles.Agent);
        Assert.True(filter.Inspect(hello).IsAllowed);
        var (to, message) = Assert.Single(_policyCalls);
        Assert.Equal(["user", "nodes"], to!.Elements);
        Assert.Equal("id-1", Assert.IsType<NodeHello>(message).NodeId);

        _denial = new AccessDenied("not today", new QueryRefused());
        var result = filter.Inspect(hello);
        Assert.Equal(("not today", _denial.Response, false), (result.Reason, result.Response, result.ShouldCloseLink));
        Assert.Equal(DecodedAkkaPayload.Decode(hello).Sender, result.Sender);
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
    public void Passes_only_canonical_recipient_paths_to_the_policy(string path, string? expectedRecipient)
    {
        var payload = AkkaPayloadBuilder.Tell($"{Seed}{path}", "", 4053, "a6", new LiveSample().ToByteArray());
        Assert.True(CreateFilter(PeerRoles.Agent).Inspect(payload).IsAllowed);
        Assert.Equal(expectedRecipient, _policyCalls.Single().To is { } to ? string.Join('/', to.Elements) : null);
    }

    [Fact]
    public void Passes_a_null_recipient_to_the_policy_for_a_foreign_address()
    {
        CreateFilter(PeerRoles.Agent)
            .Inspect(AkkaPayloadBuilder.Tell($"{Other}/user/nodes", "", 4053, "a6", new LiveSample().ToByteArray()));
        Assert.Null(_policyCalls.Single().To);
    }

    [Fact]
    public void Rejects_an_unknown_manifest_without_closing_the_link()
    {
        var payload = AkkaPayloadBuilder.Tell($"{Seed}/user/nodes", "", 4053, "a999", [8, 1]);
        var result = CreateFilter(PeerRoles.Agent).Inspect(payload);
        Assert.False(result.IsAllowed || result.ShouldCloseLink);
        Assert.Contains("newer version", result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Closes_the_link_for_a_sequence_number_on_a_non_system_message()
    {
        // Akka.NET would buffer this message indefinitely while waiting for the earlier sequence numbers.
        var payload = AkkaPayloadBuilder.Tell(
            $"{Seed}/user/nodes", "", 4053, "a6", new LiveSample().ToByteArray(), sequenceNumber: 1_000);
        Assert.True(CreateFilter(PeerRoles.Agent).Inspect(payload).ShouldCloseLink);
    }

    private void AssertAllPayloadsAllowed(string role, string host)
    {
        var filter = CreateFilter(role, host);
        Assert.All(
            traffic.GetPayloads(host, AkkaTrafficFixture.Seed),
            p => Assert.True(filter.Inspect(p).IsAllowed, $"{DecodedAkkaPayload.Decode(p).Kind}: {filter.Inspect(p).Reason}"));
    }

    private IEnumerable<string> GetPayloadKinds(string from, string to) =>
        traffic.GetPayloads(from, to).Select(p => DecodedAkkaPayload.Decode(p).Kind).Distinct();

    private InboundMessageFilter CreateFilter(string role, string host = AkkaTrafficFixture.Agent) => new(
        new PeerIdentity(host, role, "id-1", "01", null),
        AkkaTrafficFixture.GetAddress(host),
        Seed,
        ((ExtendedActorSystem)_system).Serialization,
        (_, to, message) =>
        {
            _policyCalls.Add((to, message));
            return _denial;
        });
}
