using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>Tests over real links which messages a certificate authorizes and for how long.</summary>
public sealed class RoleTests : TrustTestBase
{
    [Fact]
    public async Task Drops_and_reports_agent_messages_for_another_node()
    {
        var firstAgent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        var secondAgent = await Seed.JoinAndStartPeerAsync("web-2", "id-2", PeerRoles.Agent);
        await Seed.SendHelloAsync(firstAgent, "web-1", "id-1");
        await Seed.SendHelloAsync(secondAgent, "web-2", "id-2");

        var otherNode = firstAgent.ActorSelection(Seed.GetActorPath("nodes/id-2"));
        var refused = await otherNode.Ask<HelloRefused>(new LiveSample { NodeId = "id-2", TimeMs = 1 }, Timeout);
        Assert.Equal(HelloRefusal.NotAuthorized, refused.Reason);
        Assert.Contains("the certificate is only valid for node", refused.Text, StringComparison.Ordinal);
        otherNode.Tell(new SchemaAnnounced { Hash = 1 }, ActorRefs.NoSender);
        firstAgent.ActorSelection(Seed.GetActorPath("nodes/*")).Tell(new LiveSample { NodeId = "id-1", TimeMs = 2 }, ActorRefs.NoSender);
        firstAgent.ActorSelection(Seed.GetActorPath("nodes/id-1")).Tell(new LiveSample { NodeId = "id-1", TimeMs = 3 }, ActorRefs.NoSender);

        await Seed.WaitForMessageAsync<LiveSample>(s => s.TimeMs == 3);
        Assert.DoesNotContain(Seed.ReceivedMessages, m => m is LiveSample { TimeMs: not 3 } or SchemaAnnounced);
        var rejection = await Seed.WaitForMessageAsync<PeerRejected>(
            r => r.Reason == "agent is not authorized to send LiveSample for another node");
        Assert.Equal(("web-1", "agent at 127.0.0.1"), (rejection.Name, rejection.Peer));
        await Seed.WaitForLogAsync(rejection.Reason);
        await Seed.WaitForMessageAsync<PeerRejected>(r => r.Reason == "agent is not authorized to send SchemaAnnounced for another node");
        await Seed.WaitForMessageAsync<PeerRejected>(r => r.Reason == "an agent is not authorized to send LiveSample to this recipient");
    }

    [Fact]
    public async Task An_agent_that_joined_with_the_id_of_a_device_cannot_send_its_samples()
    {
        var id = DeviceNode.GetId("switch-1");
        var agent = await Seed.JoinAndStartPeerAsync("web-1", id, PeerRoles.Agent);
        var refused = await agent.ActorSelection(Seed.GetActorPath($"nodes/{id}"))
            .Ask<QueryRefused>(new LiveSample { NodeId = id }, Timeout);
        Assert.Equal(QueryRefusal.NotAuthorized, refused.Reason);
    }

    [Fact]
    public async Task Rejects_a_hello_whose_name_or_node_id_does_not_match_the_certificate()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        foreach (var (name, id) in new[] { ("web-1", "id-2"), ("web-2", "id-1") })
        {
            var response = await agent
                .ActorSelection(Seed.GetActorPath("nodes"))
                .Ask<HelloRefused>(new NodeHello { Name = name, NodeId = id }, Timeout);
            Assert.Equal(HelloRefusal.NotAuthorized, response.Reason);
            Assert.Contains("the certificate was issued for node \"web-1\" (id-1)", response.Text, StringComparison.Ordinal);
        }

        Assert.DoesNotContain(Seed.ReceivedMessages, m => m is NodeHello);
    }

    [Fact]
    public async Task An_agent_is_not_authorized_to_send_queries_or_commands()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        foreach (var (endpoint, message) in new (string, object)[]
        {
            (SeedPaths.Dashboards, new FleetPull()),
            (SeedPaths.Dashboards, new HistoryQuery()),
            (SeedPaths.Nodes, new HistoryQuery { Node = "id-2" }),
            (SeedPaths.Membership, new ForgetNode { Node = "id-2" }),
            (SeedPaths.Membership, new EventsQuery()),
        })
        {
            var response = await agent.ActorSelection(Seed.GetActorPath(endpoint)).Ask<QueryRefused>(message, Timeout);
            Assert.Equal(QueryRefusal.NotAuthorized, response.Reason);
        }

        Assert.All(Seed.ReceivedMessages, m => Assert.IsType<PeerRejected>(m));
    }

    [Fact]
    public async Task A_dashboard_can_read_but_operator_commands_are_rejected_with_a_hint()
    {
        var dashboard = await Seed.JoinAndStartPeerAsync("ada", "", PeerRoles.Dashboard);
        var endpoint = dashboard.ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards));
        Assert.Equal("ada", (await endpoint.Ask<DashboardWelcome>(TlsTestSeed.CreateClientHello("ada"), Timeout)).Seed.Name);
        var response = await endpoint.Ask<QueryRefused>(new SetMaintenance { Node = "web-1" }, Timeout);
        Assert.Equal(QueryRefusal.NotAuthorized, response.Reason);
        Assert.Contains("--role operator", response.Text, StringComparison.Ordinal);

        // Dashboards are not allowed to bypass the request router.
        await dashboard
            .ActorSelection(Seed.GetActorPath(SeedPaths.Membership))
            .Ask<QueryRefused>(new SetMaintenance { Node = "web-1" }, Timeout);
        Assert.DoesNotContain(Seed.ReceivedMessages, m => m is SetMaintenance);
        await Seed.WaitForMessageAsync<PeerRejected>(
            r => r is { Name: "ada", Reason: "a dashboard is not authorized to send SetMaintenance" });
    }

    [Fact]
    public async Task An_agent_cannot_stop_actors_on_the_seed()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        agent.ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards)).Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Seed.SendHelloAsync(agent, "web-1", "id-1");
        var local = await Seed.System
            .ActorSelection("/user/" + SeedPaths.Dashboards)
            .Ask<DashboardWelcome>(new DashboardHello { User = "me" }, Timeout);
        Assert.Equal("me", local.Seed.Name);
    }

    [Fact]
    public async Task Revoking_a_certificate_closes_its_link_and_prevents_reconnection()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        await Seed.SendHelloAsync(agent, "web-1", "id-1");
        var (closed, refused) = (TlsTestSeed.CollectLinkErrors<LinkTerminated>(agent),
            TlsTestSeed.CollectLinkErrors<AssociationErrorEvent>(agent));
        await Seed.SendHelloAsync(agent, "web-1", "id-1");

        await Seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", DateTimeOffset.UtcNow));
        Assert.Contains("the certificate of web-1 was revoked", await TlsTestSeed.WaitAsync(() => closed), StringComparison.Ordinal);
        var reason = await TlsTestSeed.WaitAsync(() =>
        {
            // Akka does not reconnect immediately after a link is lost, so retry as an agent would.
            agent.ActorSelection(Seed.GetActorPath("nodes")).Tell(new NodeHello { Name = "web-1", NodeId = "id-1" }, ActorRefs.NoSender);
            return refused;
        });
        Assert.Contains("rejoin with a new token from this seed", reason, StringComparison.Ordinal);
        await Seed.WaitForMessageAsync<PeerRejected>(r => r.Name == "web-1" && r.Reason.Contains("revoked", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Repeated_rejections_of_the_same_peer_are_logged_once()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        await Seed.Store.UpdateAsync(registry => registry.RevokeCertificates("web-1", DateTimeOffset.UtcNow));
        await Seed.WaitForLogAsync("Revoked certificates: web-1");
        var refusals = TlsTestSeed.CollectLinkErrors<AssociationErrorEvent>(agent);
        await TlsTestSeed.WaitAsync(() =>
        {
            agent.ActorSelection(Seed.GetActorPath("nodes")).Tell(new NodeHello { Name = "web-1", NodeId = "id-1" }, ActorRefs.NoSender);
            return refusals.Skip(2);
        });
        await Seed.WaitForLogAsync("rejected: the certificate of web-1 was revoked");
        Assert.Single(
            Seed.Logs, n => n.Contains("Connection from", StringComparison.Ordinal) && n.Contains("rejected", StringComparison.Ordinal));
    }

    [Fact]
    [LinuxOnly]
    public async Task A_certificate_close_to_expiry_is_renewed_over_its_existing_link()
    {
        var files = Seed.CreateCertificateFiles("web-1");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = CertificateAuthorityStore.LoadOrCreate(Seed.Folder, new ClockMonitor(TimeProvider.System), _ => { });
        using var old = authority.Issue(new PublicKey(key), "web-1", PeerRoles.Agent, TimeSpan.FromHours(2), "id-1");
        LocalCertificateFile.Write(files, old, new SystemPrivateKey(key), authority.Certificate, FileModes.OwnerFile);
        var agent = Seed.StartPeer(files, PeerRoles.Agent);
        var renewed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new RenewalOptions(files, FileModes.OwnerFile, [Seed.Address], TimeProvider.System);
        Action onRenewed = () => renewed.TrySetResult();
        agent.ActorOf(Props.Create(() => new CertificateRenewalActor(options, onRenewed)));
        await renewed.Task.WaitAsync(Timeout);
        using var current = LocalCertificateFile.TryRead(files);
        Assert.NotNull(current);
        Assert.NotEqual(old.SerialNumber, current.SerialNumber);
        Assert.True(current.HasPrivateKey);
        Assert.False(LocalCertificateFile.IsRenewalDue(current, DateTimeOffset.UtcNow));
        Assert.Equal("id-1", PeerIdentity.FromCertificate(current, null).NodeId);
        Assert.Contains(Seed.Store.Read().Certificates.Values, c => c.Serial == current.SerialNumber && c.NodeId == "id-1");
    }

    [Theory]
    [InlineData(PeerRoles.Dashboard)]
    [InlineData(PeerRoles.Operator)]
    public async Task Dashboards_can_read_alerts_but_only_operators_can_send_commands(string role)
    {
        var client = await Seed.JoinAndStartPeerAsync("ada", "", role);
        var endpoint = client.ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards));
        endpoint.Tell(new AlertsPull(), ActorRefs.NoSender);
        endpoint.Tell(new AlertsQuery(), ActorRefs.NoSender);
        await Seed.WaitForMessageAsync<AlertsPull>();
        await Seed.WaitForMessageAsync<AlertsQuery>();
        object[] commands = [new SetMaintenance(), new AckAlert(), new SetMute(), new EndMute()];
        foreach (var command in commands)
        {
            if (role == PeerRoles.Operator)
            {
                endpoint.Tell(command, ActorRefs.NoSender);
                await Seed.WaitForMessageAsync<object>(m => m.GetType() == command.GetType());
            }
            else
            {
                Assert.Equal(QueryRefusal.NotAuthorized, (await endpoint.Ask<QueryRefused>(command, Timeout)).Reason);
            }
        }

        Assert.True(role == PeerRoles.Operator || !Seed.ReceivedMessages.Any(m => commands.Any(w => w.GetType() == m.GetType())));
    }
}
