using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed.Tests.Trust;

/// <summary>What a certificate lets its holder say, and for how long, over real links.</summary>
public sealed class RoleTests : TrustTests
{
    [Fact]
    public async Task An_agent_speaks_for_its_own_node_and_what_it_sends_of_another_is_dropped_and_shown()
    {
        var one = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        var two = await Seed.JoinedAsync("web-2", "id-2", PeerRoles.Agent);
        await Seed.HelloAsync(one, "web-1", "id-1");
        await Seed.HelloAsync(two, "web-2", "id-2");

        var other = one.ActorSelection(Seed.PathOf("nodes/id-2"));
        var refused = await other.Ask<HelloRefused>(new LiveSample { NodeId = "id-2", TimeMs = 1 }, Patience);
        Assert.Equal(HelloRefusal.NotAuthorized, refused.Reason);
        Assert.Contains("nothing is taken of another", refused.Text, StringComparison.Ordinal);
        other.Tell(new SchemaAnnounced { Hash = 1 }, ActorRefs.NoSender);
        one.ActorSelection(Seed.PathOf("nodes/*")).Tell(new LiveSample { NodeId = "id-1", TimeMs = 2 }, ActorRefs.NoSender);
        one.ActorSelection(Seed.PathOf("nodes/id-1")).Tell(new LiveSample { NodeId = "id-1", TimeMs = 3 }, ActorRefs.NoSender);

        await Seed.SeenAsync<LiveSample>(s => s.TimeMs == 3);
        Assert.DoesNotContain(Seed.Seen, m => m is LiveSample { TimeMs: not 3 } or SchemaAnnounced);
        var shown = await Seed.SeenAsync<PeerRefused>(r => r.Reason == "an agent may not send a LiveSample of another node");
        Assert.Equal(("web-1", "agent at 127.0.0.1"), (shown.Name, shown.Who));
        await Seed.NotedAsync(shown.Reason);
        await Seed.SeenAsync<PeerRefused>(r => r.Reason == "an agent may not send a SchemaAnnounced of another node");
        await Seed.SeenAsync<PeerRefused>(r => r.Reason == "an agent may not send LiveSample there");
    }

    [Fact]
    public async Task An_agent_that_says_hello_as_another_node_is_told_what_its_certificate_is_for()
    {
        var agent = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        foreach (var (name, id) in new[] { ("web-1", "id-2"), ("web-2", "id-1") })
        {
            var answer = await agent
                .ActorSelection(Seed.PathOf("nodes"))
                .Ask<HelloRefused>(new NodeHello { Name = name, NodeId = id }, Patience);
            Assert.Equal(HelloRefusal.NotAuthorized, answer.Reason);
            Assert.Contains("the certificate is for node \"web-1\" (id-1)", answer.Text, StringComparison.Ordinal);
        }

        Assert.DoesNotContain(Seed.Seen, m => m is NodeHello);
    }

    [Fact]
    public async Task An_agent_reads_nothing_and_commands_nothing()
    {
        var agent = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        foreach (var (door, message) in new (string, object)[]
        {
            (SeedPaths.Dashboards, new FleetPull()),
            (SeedPaths.Dashboards, new HistoryQuery()),
            (SeedPaths.Nodes, new HistoryQuery { Node = "id-2" }),
            (SeedPaths.Membership, new ForgetNode { Node = "id-2" }),
            (SeedPaths.Membership, new EventsQuery()),
        })
        {
            var answer = await agent.ActorSelection(Seed.PathOf(door)).Ask<QueryRefused>(message, Patience);
            Assert.Equal(QueryRefusal.NotAuthorized, answer.Reason);
        }

        Assert.All(Seed.Seen, m => Assert.IsType<PeerRefused>(m));
    }

    [Fact]
    public async Task A_dashboard_reads_and_its_operators_commands_are_refused_with_the_way_to_give_them()
    {
        var dashboard = await Seed.JoinedAsync("ada", "", PeerRoles.Dashboard);
        var door = dashboard.ActorSelection(Seed.PathOf(SeedPaths.Dashboards));
        Assert.Equal("ada", (await door.Ask<DashboardWelcome>(new DashboardHello { Who = "ada" }, Patience)).Seed.Name);
        var answer = await door.Ask<QueryRefused>(new SetMaintenance { Node = "web-1" }, Patience);
        Assert.Equal(QueryRefusal.NotAuthorized, answer.Reason);
        Assert.Contains("--role operator", answer.Text, StringComparison.Ordinal);

        // Past the door it may not go at all.
        await dashboard
            .ActorSelection(Seed.PathOf(SeedPaths.Membership))
            .Ask<QueryRefused>(new SetMaintenance { Node = "web-1" }, Patience);
        Assert.DoesNotContain(Seed.Seen, m => m is SetMaintenance);
        await Seed.SeenAsync<PeerRefused>(r => r is { Name: "ada", Reason: "a dashboard may not send SetMaintenance" });
    }

    [Fact]
    public async Task Nobody_but_a_seed_stops_actors_of_the_seed()
    {
        var agent = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        agent.ActorSelection(Seed.PathOf(SeedPaths.Dashboards)).Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Seed.HelloAsync(agent, "web-1", "id-1");
        var local = await Seed.System
            .ActorSelection("/user/" + SeedPaths.Dashboards)
            .Ask<DashboardWelcome>(new DashboardHello { Who = "me" }, Patience);
        Assert.Equal("me", local.Seed.Name);
    }

    [Fact]
    public async Task A_revoked_certificate_ends_its_link_and_does_not_come_back()
    {
        var agent = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        await Seed.HelloAsync(agent, "web-1", "id-1");
        var (closed, refused) = (TrustedSeed.Hear<LinkEnded>(agent), TrustedSeed.Hear<AssociationErrorEvent>(agent));
        await Seed.HelloAsync(agent, "web-1", "id-1");

        await Seed.Store.UpdateAsync(book => book.RevokeCertificates("web-1", DateTimeOffset.UtcNow));
        Assert.Contains("the certificate of web-1 was revoked", await TrustedSeed.WaitAsync(() => closed), StringComparison.Ordinal);
        var why = await TrustedSeed.WaitAsync(() =>
        {
            // Nothing is dialled right after a link was lost; an agent tries again as well.
            agent.ActorSelection(Seed.PathOf("nodes")).Tell(new NodeHello { Name = "web-1", NodeId = "id-1" }, ActorRefs.NoSender);
            return refused;
        });
        Assert.Contains("join again with a token of this seed", why, StringComparison.Ordinal);
        await Seed.SeenAsync<PeerRefused>(r => r.Name == "web-1" && r.Reason.Contains("revoked", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_peer_that_is_refused_again_and_again_is_a_single_line_in_the_log()
    {
        var agent = await Seed.JoinedAsync("web-1", "id-1", PeerRoles.Agent);
        await Seed.Store.UpdateAsync(book => book.RevokeCertificates("web-1", DateTimeOffset.UtcNow));
        await Seed.NotedAsync("revoked: web-1");
        var refusals = TrustedSeed.Hear<AssociationErrorEvent>(agent);
        await TrustedSeed.WaitAsync(() =>
        {
            agent.ActorSelection(Seed.PathOf("nodes")).Tell(new NodeHello { Name = "web-1", NodeId = "id-1" }, ActorRefs.NoSender);
            return refusals.Skip(2);
        });
        await Seed.NotedAsync("refused: the certificate of web-1 was revoked");
        Assert.Single(
            Seed.Notes, n => n.Contains("connection from", StringComparison.Ordinal) && n.Contains("refused", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_certificate_near_its_end_is_renewed_over_its_own_link()
    {
        var files = Seed.NewFiles("web-1");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = AuthorityFiles.Open(Seed.Folder, TimeProvider.System, _ => { });
        using var old = authority.Issue(new PublicKey(key), "web-1", PeerRoles.Agent, TimeSpan.FromHours(2), "id-1");
        LocalCertificateFile.Write(files, old, new SystemKey(key), authority.Certificate, FileModes.OwnerFile);
        var agent = Seed.StartPeer(files, PeerRoles.Agent);
        var renewed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var plan = new RenewalOptions(files, FileModes.OwnerFile, [Seed.Address], TimeProvider.System);
        Action done = () => renewed.TrySetResult();
        agent.ActorOf(Props.Create(() => new CertificateRenewal(plan, done)));
        await renewed.Task.WaitAsync(Patience);
        using var now = LocalCertificateFile.TryRead(files);
        Assert.NotNull(now);
        Assert.NotEqual(old.SerialNumber, now.SerialNumber);
        Assert.True(now.HasPrivateKey);
        Assert.False(LocalCertificateFile.IsDue(now, DateTimeOffset.UtcNow));
        Assert.Equal("id-1", PeerIdentity.OfCertificate(now, null).NodeId);
        Assert.Contains(Seed.Store.Read().Certificates.Values, c => c.Serial == now.SerialNumber && c.NodeId == "id-1");
    }

    [Theory]
    [InlineData(PeerRoles.Dashboard)]
    [InlineData(PeerRoles.Operator)]
    public async Task What_changes_something_is_an_operators_and_looking_at_alerts_is_everybodys(string role)
    {
        var person = await Seed.JoinedAsync("ada", "", role);
        var door = person.ActorSelection(Seed.PathOf(SeedPaths.Dashboards));
        door.Tell(new AlertsPull(), ActorRefs.NoSender);
        door.Tell(new AlertsQuery(), ActorRefs.NoSender);
        await Seed.SeenAsync<AlertsPull>();
        await Seed.SeenAsync<AlertsQuery>();
        object[] words = [new SetMaintenance(), new AckAlert(), new SetSilence(), new EndSilence()];
        foreach (var word in words)
        {
            if (role == PeerRoles.Operator)
            {
                door.Tell(word, ActorRefs.NoSender);
                await Seed.SeenAsync<object>(m => m.GetType() == word.GetType());
            }
            else
            {
                Assert.Equal(QueryRefusal.NotAuthorized, (await door.Ask<QueryRefused>(word, Patience)).Reason);
            }
        }

        Assert.True(role == PeerRoles.Operator || !Seed.Seen.Any(m => words.Any(w => w.GetType() == m.GetType())));
    }
}
