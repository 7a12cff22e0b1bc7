using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class OutdatedPeerTests : TrustTestBase
{
    [Fact]
    public async Task An_agent_is_refused_until_it_is_upgraded()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        var nodes = agent.ActorSelection(Seed.GetActorPath(SeedPaths.Nodes));

        var refused = await nodes.Ask<HelloRefused>(new NodeHello { Name = "web-1", NodeId = "id-1", AgentVersion = "0.4.0" }, Timeout);

        Assert.Equal("agent web-1 runs version 0.4.0, but 0.5.0 or later is required; upgrade ClusterMonitor on that agent", refused.Text);
        await Seed.WaitForMessageAsync<PeerRejected>(rejected => rejected.Reason == refused.Text);
        Assert.DoesNotContain(Seed.ReceivedMessages, message => message is NodeHello);
        await nodes.Ask<HelloAccepted>(new NodeHello { Name = "web-1", NodeId = "id-1", AgentVersion = "0.5.0" }, Timeout);
    }

    [Fact]
    public async Task A_client_is_refused_and_reported()
    {
        var client = await Seed.JoinAndStartPeerAsync("ada", "", PeerRoles.Dashboard);

        var refused = await client.ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards))
            .Ask<QueryRefused>(new DashboardHello { User = "ada", Version = "0.6.0" }, Timeout);

        Assert.Equal("client ada runs version 0.6.0, but 0.7.0 or later is required; upgrade ClusterMonitor on that client", refused.Text);
        Assert.Equal(refused.Text, Seed.Problems.GetWarning());
    }

    [Fact]
    public void Refused_agents_share_one_problem_while_they_retry()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var guard = new OutdatedPeerGuard(TestProblems.Create(), time);
        for (var attempt = 0; attempt < 4; attempt++)
        {
            foreach (var name in new[] { "web-1", "web-2" })
            {
                guard.Authorize(new PeerIdentity(name, PeerRoles.Agent, name, name, null), new NodeHello { AgentVersion = "0.4.0" });
            }

            time.Advance(TimeSpan.FromSeconds(5));
        }

        var problem = Assert.Single(guard.GetAgentProblems());
        Assert.Equal(SeedProblemKind.General, problem.Kind);
        Assert.Matches("agent web-1 runs version 0.4.0.*agent web-2 runs version 0.4.0", problem.Text);

        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(guard.GetAgentProblems());
    }
}
