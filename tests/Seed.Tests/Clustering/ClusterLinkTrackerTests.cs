using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class ClusterLinkTrackerTests : IDisposable
{
    private static readonly Address LocalSeedAddress = Address.Parse("akka://clustermonitor");
    private static readonly Address AgentAddress = Address.Parse("akka.ssl.tcp://clustermonitor@10.0.0.7:40001");

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch, uptime: TimeSpan.FromHours(1));
    private readonly ActorSystem _system = ActorSystem.Create("clustermonitor", "akka.loglevel = OFF\nakka.stdout-loglevel = OFF");
    private readonly ClusterLinkTracker _evidence;
    private readonly IActorRef _localReporter;
    private bool _isDelayed;

    public ClusterLinkTrackerTests()
    {
        _evidence = new ClusterLinkTracker(_clock, _ => "b") { IsDelayedByBacklog = _ => _isDelayed };
        _localReporter = _system.ActorOf(Props.Create(() => new NoOpActor()));
    }

    public void Dispose() => _system.Dispose();

    [Fact]
    public void Replaced_links_expire()
    {
        var newAddress = AgentAddress.WithPort(40002);
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        _evidence.RecordLink("web", newAddress, LocalSeedAddress);
        ReceiveLocalReport();
        Assert.NotNull(_evidence.GetProxyManager(AgentAddress));

        _clock.Advance(TimeSpan.FromMinutes(10));
        ReceiveLocalReport();

        Assert.Null(_evidence.GetProxyManager(AgentAddress));
        Assert.NotNull(_evidence.GetProxyManager(newAddress));
    }

    [Fact]
    public void Agent_silence_is_the_reported_silence_plus_the_age_of_the_report()
    {
        Assert.Null(_evidence.GetIdleMs(AgentAddress));
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();
        _clock.Advance(TimeSpan.FromMilliseconds(400));
        Assert.Equal(400, _evidence.GetIdleMs(AgentAddress));
        ReceiveLocalReport(new AgentSilence { Address = AgentAddress.ToString(), Ms = 2_000 });
        _clock.Advance(TimeSpan.FromMilliseconds(500));
        Assert.Equal(2_500, _evidence.GetIdleMs(AgentAddress));
        ReceiveLocalReport(new AgentSilence { Address = AgentAddress.ToString(), Ms = long.MaxValue });
        Assert.Null(_evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void Seed_silence_counts_against_its_agents_only_after_the_failover_grace_period()
    {
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();
        _clock.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(1_000, _evidence.GetIdleMs(AgentAddress));
        _clock.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(4_000, _evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void A_report_that_a_backlog_delays_neither_accuses_nor_excuses_an_agent()
    {
        var (other, dead) = (new RemoteActorRefStub(), AgentAddress.WithPort(40002));
        _evidence.RecordLink("web", AgentAddress, other.Path.Address);
        _evidence.RecordLink("db", dead, other.Path.Address);
        _evidence.RecordReport(other, CreateReport());
        _isDelayed = true;

        _clock.Advance(TimeSpan.FromSeconds(30));
        ReceiveLocalReport();

        Assert.Equal((0, false), (_evidence.GetIdleMs(AgentAddress), _evidence.IsLinkMissing(AgentAddress)));
        Assert.True(_evidence.RecordLinkFailure(dead));
        Assert.Equal((null, false), (_evidence.GetIdleMs(dead), _evidence.IsLinkMissing(dead)));
    }

    [Fact]
    public void The_agents_of_a_lost_seed_have_no_link_unless_they_were_already_silent()
    {
        var (other, dead) = (new RemoteActorRefStub(), AgentAddress.WithPort(40002));
        _evidence.RecordLink("web", AgentAddress, other.Path.Address);
        _evidence.RecordLink("db", dead, other.Path.Address);
        _evidence.RecordReport(other, CreateReport((dead, 4_000)));

        _clock.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal((true, false), (_evidence.IsLinkMissing(AgentAddress), _evidence.IsLinkMissing(dead)));
    }

    [Fact]
    public void The_previous_address_of_an_agent_that_has_moved_is_no_evidence()
    {
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();

        _evidence.RecordLink("web", AgentAddress.WithPort(40002), LocalSeedAddress);

        Assert.True(_evidence.IsLinkMissing(AgentAddress));
    }

    [Fact]
    public void Grants_local_agents_a_grace_period_when_all_other_seeds_are_silent()
    {
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        _evidence.RecordReport(new RemoteActorRefStub(), new SeedReport { Address = "b:4053" });
        _clock.Advance(TimeSpan.FromSeconds(6));
        ReceiveLocalReport(new AgentSilence { Address = AgentAddress.ToString(), Ms = 6_000 });
        Assert.Equal(1_000, _evidence.GetIdleMs(AgentAddress));
        _clock.Advance(TimeSpan.FromSeconds(6));
        ReceiveLocalReport(new AgentSilence { Address = AgentAddress.ToString(), Ms = 12_000 });
        Assert.Equal(12_000, _evidence.GetIdleMs(AgentAddress));
    }

    [Theory]
    [InlineData(6_000)]
    [InlineData(long.MaxValue)]
    public void Keeps_the_grace_period_when_a_recovered_seed_reports_an_agent_as_silent(long silentMs)
    {
        var (other, dead) = (new RemoteActorRefStub(), AgentAddress.WithPort(40002));
        _evidence.RecordLink("web", AgentAddress, other.Path.Address);
        _evidence.RecordLink("db", dead, other.Path.Address);
        _evidence.RecordReport(other, CreateReport((dead, 4_000)));
        _clock.Advance(TimeSpan.FromSeconds(6));
        _evidence.RecordReport(other, CreateReport((AgentAddress, silentMs), (dead, 10_000)));
        Assert.Equal((1_000, 10_000), (_evidence.GetIdleMs(AgentAddress), _evidence.GetIdleMs(dead)));

        // Further missed reports neither shorten nor extend the agent's grace period.
        _clock.Advance(TimeSpan.FromSeconds(2));
        _evidence.RecordReport(other, CreateReport((AgentAddress, 8_000)));
        Assert.Equal(1_000, _evidence.GetIdleMs(AgentAddress));
        _clock.Advance(TimeSpan.FromSeconds(4));
        _evidence.RecordReport(other, CreateReport((AgentAddress, 12_000)));
        Assert.Equal(12_000, _evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void Local_agents_keep_their_grace_period_when_other_seeds_report_again()
    {
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();
        _evidence.RecordReport(new RemoteActorRefStub(), CreateReport());
        _clock.Advance(TimeSpan.FromSeconds(6));
        _evidence.RecordReport(new RemoteActorRefStub(), CreateReport());
        ReceiveLocalReport(new AgentSilence { Address = AgentAddress.ToString(), Ms = long.MaxValue });
        Assert.Equal((1_000, false), (_evidence.GetIdleMs(AgentAddress), _evidence.RecordLinkFailure(AgentAddress)));
    }

    [Fact]
    public void Ignores_a_broken_link_during_a_seed_outage_and_discards_stale_link_evidence()
    {
        var (other, crashed) = (new RemoteActorRefStub(), AgentAddress.WithPort(40002));
        _evidence.RecordLink("web", AgentAddress, other.Path.Address);
        _evidence.RecordLink("db", crashed, other.Path.Address);
        _evidence.RecordReport(other, CreateReport());
        Assert.True(_evidence.RecordLinkFailure(crashed));

        // A link failure can be reported before the seed's next periodic report.
        _clock.Advance(TimeSpan.FromSeconds(6));
        Assert.False(_evidence.RecordLinkFailure(AgentAddress));
        _clock.Advance(TimeSpan.FromSeconds(6));
        _evidence.RecordReport(other, CreateReport());
        Assert.Null(_evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void Discards_link_evidence_from_before_a_seed_restart()
    {
        var (first, second) = (new RemoteActorRefStub(1), new RemoteActorRefStub(2));
        _evidence.RecordLink("web", AgentAddress, first.Path.Address);
        _evidence.RecordReport(first, CreateReport());
        _clock.Advance(TimeSpan.FromSeconds(12));
        _evidence.RecordReport(second, CreateReport());
        Assert.Null(_evidence.GetIdleMs(AgentAddress));
        _evidence.RecordLink("web", AgentAddress, second.Path.Address);
        Assert.Equal(0, _evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void Extends_the_grace_period_while_agents_of_a_silent_seed_keep_reconnecting()
    {
        var (other, ports) = (new RemoteActorRefStub(), Enumerable.Range(50_000, 15).ToList());
        _evidence.RecordLink("web", AgentAddress, other.Path.Address);
        foreach (var port in ports)
        {
            _evidence.RecordLink($"n{port}", AgentAddress.WithPort(port), other.Path.Address);
        }

        _evidence.RecordReport(other, CreateReport());
        foreach (var port in ports)
        {
            _clock.Advance(TimeSpan.FromSeconds(2));
            ReceiveLocalReport();
            _evidence.RecordLink($"n{port}", AgentAddress.WithPort(port + 100), LocalSeedAddress);
            Assert.Equal(1_000, _evidence.GetIdleMs(AgentAddress));
        }

        _clock.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(23_000, _evidence.GetIdleMs(AgentAddress));
        Assert.Equal(other, _evidence.GetProxyManager(AgentAddress.WithPort(ports[0])));
    }

    [Fact]
    public void Extends_the_grace_period_while_a_possible_failover_seed_is_silent()
    {
        var (killed, partitioned) = (new RemoteActorRefStub(), new RemoteActorRefStub(host: 3));
        _evidence.RecordLink("web", AgentAddress, killed.Path.Address);
        _evidence.RecordReport(killed, CreateReport());
        Assert.False(_evidence.AreAgentReconnectsDelayed);
        for (var second = 1; second <= 18; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            ReceiveLocalReport();
            if (second <= 8)
            {
                _evidence.RecordReport(partitioned, CreateReport());
            }
        }

        Assert.Equal((1_000, true), (_evidence.GetIdleMs(AgentAddress), _evidence.AreAgentReconnectsDelayed));
        _clock.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal((11_000, false), (_evidence.GetIdleMs(AgentAddress), _evidence.AreAgentReconnectsDelayed));
    }

    [Fact]
    public void Removes_the_agents_and_address_of_an_expired_seed()
    {
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();
        Assert.Equal(_localReporter, _evidence.GetProxyManager(AgentAddress));
        Assert.Equal("a:4053", Assert.Single(_evidence.SeedAddresses));
        _clock.Advance(TimeSpan.FromMinutes(1));
        _evidence.RemoveExpiredSeeds();
        Assert.Null(_evidence.GetProxyManager(AgentAddress));
        Assert.Empty(_evidence.SeedAddresses);
    }

    [Fact]
    public void Lists_members_of_all_seeds_without_the_previous_address_of_a_moved_agent()
    {
        var (other, moved) = (new RemoteActorRefStub().Path.Address, AgentAddress.WithPort(40002));
        _evidence.RecordMemberEvent(new MemberStatusChanged(AgentAddress, MemberStatus.Up, IsSeed: false), LocalSeedAddress);
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        _evidence.RecordMemberEvent(new ReachabilityChanged(AgentAddress, IsReachable: false), LocalSeedAddress);
        Assert.True(Assert.Single(_evidence.Members).Unreachable);

        _evidence.RecordLink("web", moved, other);
        _evidence.RecordMemberEvent(new MemberStatusChanged(moved, MemberStatus.Up, IsSeed: false), other);
        Assert.Equal(
            new ClusterMember { Address = moved.ToString(), Status = "up", Roles = { "agent" }, HeartbeatAgeMs = 0 },
            Assert.Single(_evidence.Members));
    }

    [Fact]
    public void Ignores_the_removal_of_an_earlier_member_whose_address_is_reused_on_another_seed()
    {
        var other = new RemoteActorRefStub().Path.Address;
        _evidence.RecordLink("web", AgentAddress, LocalSeedAddress);
        _evidence.RecordLink("db", AgentAddress, other);
        Assert.True(_evidence.RecordMemberEvent(new MemberStatusChanged(AgentAddress, MemberStatus.Up, IsSeed: false), other));

        var removal = new MemberStatusChanged(AgentAddress, MemberStatus.Removed, IsSeed: false);
        Assert.False(_evidence.RecordMemberEvent(removal, LocalSeedAddress));
        Assert.Equal("up", Assert.Single(_evidence.Members).Status);
    }

    [Fact]
    public void Ignores_the_quarantine_of_an_earlier_member_whose_address_is_reused_on_another_seed()
    {
        var other = new RemoteActorRefStub().Path.Address;
        _evidence.RecordLink("web", AgentAddress, other);
        _evidence.RecordLink("db", AgentAddress, LocalSeedAddress);
        ReceiveLocalReport();
        var quarantine = new LinkStateChanged(AgentAddress, IsOpen: false, "quarantined");

        Assert.False(_evidence.RecordLinkEvent(quarantine, other));
        Assert.Equal(0, _evidence.GetIdleMs(AgentAddress));

        Assert.True(_evidence.RecordLinkEvent(quarantine, LocalSeedAddress));
        Assert.Null(_evidence.GetIdleMs(AgentAddress));
    }

    [Fact]
    public void Combines_warnings_and_history_sizes_of_all_seeds()
    {
        _evidence.RecordReport(_localReporter, new SeedReport { Address = "a:1", HistoryBytes = 100, HistoryExpectedBytes = 300 });
        _evidence.RecordReport(new RemoteActorRefStub(), new SeedReport
        {
            Address = "b:1",
            HistoryBytes = 101,
            HistoryExpectedBytes = 200,
            Warnings = { "x", "y" },
            Problems = { ["sign-in"] = "y" },
        });
        Assert.Equal((101, 500), (_evidence.HistorySize.Bytes, _evidence.HistorySize.ExpectedBytes));
        Assert.Equal(
            [new(SeedProblemKind.Notice, "x (on seed b)"), new(SeedProblemKind.General, "y (on seed b)") { Source = "sign-in" }],
            _evidence.Problems);
    }

    private static SeedReport CreateReport(params (Address Agent, long Ms)[] silentAgents) =>
        new() { Address = "b:4053", Silent = { silentAgents.Select(s => new AgentSilence { Address = s.Agent.ToString(), Ms = s.Ms }) } };

    private void ReceiveLocalReport(params AgentSilence[] silentAgents)
    {
        var report = new SeedReport { Address = "a:4053" };
        report.Silent.Add(silentAgents);
        _evidence.RecordReport(_localReporter, report);
    }

    private sealed class NoOpActor : ReceiveActor;

    private sealed class RemoteActorRefStub(int uid = 1, int host = 2) : MinimalActorRef
    {
        public override ActorPath Path { get; } =
            ActorPath.Parse($"akka.ssl.tcp://clustermonitor@10.0.0.{host}:4053/user/nodes").WithUid(uid);

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
