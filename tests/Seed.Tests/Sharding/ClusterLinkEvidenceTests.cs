using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class ClusterLinkEvidenceTests : IDisposable
{
    private static readonly Address Seed = Address.Parse("akka://clustermonitor");
    private static readonly Address Agent = Address.Parse("akka.ssl.tcp://clustermonitor@10.0.0.7:40001");

    private readonly HandClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly ActorSystem _system = ActorSystem.Create("clustermonitor", "akka.loglevel = OFF\nakka.stdout-loglevel = OFF");
    private readonly ClusterLinkEvidence _sight;
    private readonly IActorRef _speaks;

    public ClusterLinkEvidenceTests()
    {
        _sight = new ClusterLinkEvidence(_clock);
        _speaks = _system.ActorOf(Props.Create(() => new Speaker()));
    }

    public void Dispose() => _system.Dispose();

    [Fact]
    public void An_agent_is_as_silent_as_its_seed_says_and_as_the_seed_itself()
    {
        Assert.Null(_sight.SilentMs(Agent));
        _sight.Linked("web", Agent, Seed);
        Hear();
        _clock.Move(TimeSpan.FromMilliseconds(400));
        Assert.Equal(400, _sight.SilentMs(Agent));
        Hear(new AgentSilence { Address = Agent.ToString(), Ms = 2_000 });
        _clock.Move(TimeSpan.FromMilliseconds(500));
        Assert.Equal(2_500, _sight.SilentMs(Agent));
        Hear(new AgentSilence { Address = Agent.ToString(), Ms = long.MaxValue });
        Assert.Null(_sight.SilentMs(Agent));
    }

    [Fact]
    public void The_silence_of_a_seed_counts_against_its_agents_only_when_they_had_time_to_reach_another_one()
    {
        _sight.Linked("web", Agent, Seed);
        Hear();
        _clock.Move(TimeSpan.FromSeconds(9));
        Assert.Equal(1_000, _sight.SilentMs(Agent));
        _clock.Move(TimeSpan.FromSeconds(5));
        Assert.Equal(4_000, _sight.SilentMs(Agent));
    }

    [Fact]
    public void A_seed_that_hears_no_other_one_waits_with_its_own_agents_as_it_may_be_cut_off()
    {
        _sight.Linked("web", Agent, Seed);
        _sight.Hear(new Elsewhere(), new SeedSight { Address = "b:4053" });
        _clock.Move(TimeSpan.FromSeconds(6));
        Hear(new AgentSilence { Address = Agent.ToString(), Ms = 6_000 });
        Assert.Equal(1_000, _sight.SilentMs(Agent));
        _clock.Move(TimeSpan.FromSeconds(6));
        Hear(new AgentSilence { Address = Agent.ToString(), Ms = 12_000 });
        Assert.Equal(12_000, _sight.SilentMs(Agent));
    }

    [Theory]
    [InlineData(6_000)]
    [InlineData(long.MaxValue)]
    public void A_seed_that_is_back_cannot_hold_it_against_an_agent_that_it_went_to_another_one(long silentMs)
    {
        var (other, dead) = (new Elsewhere(), Agent.WithPort(40002));
        _sight.Linked("web", Agent, other.Path.Address);
        _sight.Linked("db", dead, other.Path.Address);
        _sight.Hear(other, Sight((dead, 4_000)));
        _clock.Move(TimeSpan.FromSeconds(6));
        _sight.Hear(other, Sight((Agent, silentMs), (dead, 10_000)));
        Assert.Equal((1_000, 10_000), (_sight.SilentMs(Agent), _sight.SilentMs(dead)));

        // Further lapses neither shorten its time nor add to it.
        _clock.Move(TimeSpan.FromSeconds(2));
        _sight.Hear(other, Sight((Agent, 8_000)));
        Assert.Equal(1_000, _sight.SilentMs(Agent));
        _clock.Move(TimeSpan.FromSeconds(4));
        _sight.Hear(other, Sight((Agent, 12_000)));
        Assert.Equal(12_000, _sight.SilentMs(Agent));
    }

    [Fact]
    public void The_agents_of_the_singleton_keep_their_time_when_it_hears_the_others_again()
    {
        _sight.Linked("web", Agent, Seed);
        Hear();
        _sight.Hear(new Elsewhere(), Sight());
        _clock.Move(TimeSpan.FromSeconds(6));
        _sight.Hear(new Elsewhere(), Sight());
        Hear(new AgentSilence { Address = Agent.ToString(), Ms = long.MaxValue });
        Assert.Equal((1_000, false), (_sight.SilentMs(Agent), _sight.Broke(Agent)));
    }

    [Fact]
    public void A_broken_link_counts_unless_its_seed_was_away_and_an_agent_that_stays_away_is_not_taken_for_heard()
    {
        var (other, crashed) = (new Elsewhere(), Agent.WithPort(40002));
        _sight.Linked("web", Agent, other.Path.Address);
        _sight.Linked("db", crashed, other.Path.Address);
        _sight.Hear(other, Sight());
        Assert.True(_sight.Broke(crashed));

        // The end of a link may be told before the next report.
        _clock.Move(TimeSpan.FromSeconds(6));
        Assert.False(_sight.Broke(Agent));
        _clock.Move(TimeSpan.FromSeconds(6));
        _sight.Hear(other, Sight());
        Assert.Null(_sight.SilentMs(Agent));
    }

    [Fact]
    public void A_machine_that_died_with_its_seed_is_not_taken_for_heard_when_that_seed_has_restarted()
    {
        var (first, second) = (new Elsewhere(1), new Elsewhere(2));
        _sight.Linked("web", Agent, first.Path.Address);
        _sight.Hear(first, Sight());
        _clock.Move(TimeSpan.FromSeconds(12));
        _sight.Hear(second, Sight());
        Assert.Null(_sight.SilentMs(Agent));
        _sight.Linked("web", Agent, second.Path.Address);
        Assert.Equal(0, _sight.SilentMs(Agent));
    }

    [Fact]
    public void The_wait_for_the_agents_of_a_silent_seed_goes_on_while_they_keep_arriving()
    {
        var (other, ports) = (new Elsewhere(), Enumerable.Range(50_000, 15).ToList());
        _sight.Linked("web", Agent, other.Path.Address);
        ports.ForEach(port => _sight.Linked($"n{port}", Agent.WithPort(port), other.Path.Address));
        _sight.Hear(other, Sight());
        foreach (var port in ports)
        {
            _clock.Move(TimeSpan.FromSeconds(2));
            Hear();
            _sight.Linked($"n{port}", Agent.WithPort(port + 100), Seed);
            Assert.Equal(1_000, _sight.SilentMs(Agent));
        }

        _clock.Move(TimeSpan.FromSeconds(3));
        Assert.Equal(23_000, _sight.SilentMs(Agent));
        Assert.Equal(other, _sight.SpeakerOf(Agent.WithPort(ports[0])));
    }

    [Fact]
    public void The_wait_goes_on_while_another_seed_is_silent_to_which_the_agents_may_have_gone()
    {
        var (killed, cut) = (new Elsewhere(), new Elsewhere(host: 3));
        _sight.Linked("web", Agent, killed.Path.Address);
        _sight.Hear(killed, Sight());
        Assert.False(_sight.AgentsAreDelayed);
        for (var second = 1; second <= 18; second++)
        {
            _clock.Move(TimeSpan.FromSeconds(1));
            Hear();
            if (second <= 8)
            {
                _sight.Hear(cut, Sight());
            }
        }

        Assert.Equal((1_000, true), (_sight.SilentMs(Agent), _sight.AgentsAreDelayed));
        _clock.Move(TimeSpan.FromSeconds(3));
        Assert.Equal((11_000, false), (_sight.SilentMs(Agent), _sight.AgentsAreDelayed));
    }

    [Fact]
    public void A_seed_that_is_gone_has_neither_agents_nor_an_address()
    {
        _sight.Linked("web", Agent, Seed);
        Hear();
        Assert.Equal(_speaks, _sight.SpeakerOf(Agent));
        Assert.Equal("a:4053", Assert.Single(_sight.Places));
        _clock.Move(TimeSpan.FromMinutes(1));
        _sight.Forget();
        Assert.Null(_sight.SpeakerOf(Agent));
        Assert.Empty(_sight.Places);
    }

    [Fact]
    public void Settings_are_compared_with_those_that_count()
    {
        Hear();
        var other = new SeedSight { Address = "b:4053" };
        other.Files.Add("rules.conf", 8);
        other.Files.Add("checks.conf", 1);
        _sight.Hear(new Elsewhere(), other);
        Assert.Equal([("rules.conf", "b:4053")], _sight.FilesUnlike("a:4053"));
        Assert.Equal([("rules.conf", "a:4053")], _sight.FilesUnlike("b:4053"));
        Assert.Empty(_sight.FilesUnlike("c:4053"));
    }

    [Fact]
    public void Members_of_all_seeds_are_listed_without_the_previous_address_of_an_agent_that_moved()
    {
        var (other, moved) = (new Elsewhere().Path.Address, Agent.WithPort(40002));
        _sight.Track(new MemberStatusChanged(Agent, MemberStatus.Up, IsSeed: false), Seed);
        _sight.Linked("web", Agent, Seed);
        _sight.Track(new ReachabilityChanged(Agent, IsReachable: false), Seed);
        Assert.True(Assert.Single(_sight.Members).Unreachable);

        _sight.Linked("web", moved, other);
        _sight.Track(new MemberStatusChanged(moved, MemberStatus.Up, IsSeed: false), other);
        Assert.Equal(new ClusterMember { Address = moved.ToString(), Status = "up", Roles = { "agent" } }, Assert.Single(_sight.Members));
    }

    [Fact]
    public void Warnings_and_history_sizes_of_all_seeds_are_combined()
    {
        _sight.Hear(_speaks, new SeedSight { Address = "a:1", HistoryBytes = 100, HistoryExpectedBytes = 300 });
        _sight.Hear(new Elsewhere(), new SeedSight { Address = "b:1", HistoryBytes = 101, HistoryExpectedBytes = 200, Warnings = { "x" } });
        Assert.Equal((101, 500, "seed b:1: x"), (_sight.History.Bytes, _sight.History.ExpectedBytes, _sight.Warnings));
    }

    private static SeedSight Sight(params (Address Agent, long Ms)[] silent) =>
        new() { Address = "b:4053", Silent = { silent.Select(s => new AgentSilence { Address = s.Agent.ToString(), Ms = s.Ms }) } };

    private void Hear(params AgentSilence[] silent)
    {
        var sight = new SeedSight { Address = "a:4053" };
        sight.Silent.Add(silent);
        sight.Files.Add("rules.conf", 7);
        sight.Files.Add("checks.conf", 1);
        _sight.Hear(_speaks, sight);
    }

    private sealed class Speaker : ReceiveActor;

    private sealed class Elsewhere(int process = 1, int host = 2) : MinimalActorRef
    {
        public override ActorPath Path { get; } =
            ActorPath.Parse($"akka.ssl.tcp://clustermonitor@10.0.0.{host}:4053/user/nodes").WithUid(process);

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
