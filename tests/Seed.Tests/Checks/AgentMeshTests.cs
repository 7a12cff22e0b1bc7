using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Judging;
using ClusterMonitor.Seed.Checks.Mesh;
using ClusterMonitor.Seed.Checks.Places;

namespace ClusterMonitor.Seed.Tests.Checks;

public sealed class AgentMeshTests
{
    private const int Interval = 10_000;

    private readonly AgentMesh _mesh = new("seed");
    private ClockReading _now = new(ChecksScenario.Start, 1_000);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    [InlineData(300, 3)]
    public void Each_agent_pings_a_few_others_and_is_pinged_by_as_many(int agents, int peers)
    {
        var plan = MeshPlan.Make(Agents(agents), (_, _) => false);
        Assert.All(plan, p => Assert.Equal(peers, p.Value.Distinct().Count()));
        Assert.DoesNotContain(plan, p => p.Value.Any(to => to.NodeId == p.Key));
        Assert.All(plan.SelectMany(p => p.Value).GroupBy(to => to.NodeId), pinged => Assert.Equal(peers, pinged.Count()));
    }

    [Fact]
    public void Who_leaves_changes_something_for_its_neighbours_only()
    {
        var all = Agents(100);
        var before = MeshPlan.Make(all, (_, _) => false);
        var after = MeshPlan.Make(all.Skip(1), (_, _) => false);
        Assert.Equal(MeshPlan.Peers, after.Count(p => !p.Value.SequenceEqual(before[p.Key])));
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(1_000, 2)]
    public void A_newcomer_gets_its_peers_at_once_and_in_a_large_fleet_some_seconds_later(int agents, int seconds)
    {
        var engine = new ChecksEngine(new ChecksState(), "seed", "", _mesh);
        Enumerable.Range(0, agents).ToList().ForEach(Join);
        Assert.True(engine.Pass(_now));

        Join(agents);
        for (var second = 0; second <= seconds; second++)
        {
            Assert.Empty(_mesh.TasksOf($"id-{agents}"));
            Assert.Equal(second == 0 || second == seconds, engine.Pass(_now with { MonoMs = _now.MonoMs + (second * 1000) }));
        }

        Assert.Equal(MeshPlan.Peers, engine.Assigned([])[$"id-{agents}"].Peers.Count);

        void Join(int i) => engine.Take(new NodeStatusChanged(
            $"id-{i}",
            new NodeIdentity { Name = $"n{i}", Incarnation = 1, Address = $"akka.tls://monitor@n{i}.example:4100" },
            new NodeStanding { State = AvailabilityUp }));
    }

    [Fact]
    public void A_loopback_address_is_pinged_from_its_own_machine_only()
    {
        var plan = MeshPlan.Make([Agent("beside", "127.0.0.1"), Agent("too", "127.0.0.1"), Agent("far", "10.0.0.7")], (_, _) => false);
        Assert.Equal(["far", "too"], plan["id-beside"].Select(p => p.Name).Order());
        Assert.Empty(plan["id-far"]);
    }

    [Fact]
    public void The_worst_pairs_are_first_with_what_they_were_before_and_since_when()
    {
        _mesh.Plan([Agent("a"), Agent("b"), Agent("c")], _now);
        Measure((from, to) => 10_000);
        Measure((from, to) => 10_000);
        var changed = _now.WallMs + Interval;
        for (var i = 0; i < 3; i++)
        {
            Measure((from, to) => (from, to) switch { ("a", "b") => 0, ("b", "c") => 90_000, _ => 11_000 });
        }

        var pairs = _mesh.Show(_now).Pairs;
        Assert.Equal(7, pairs.Count);
        Assert.Equal(
            ("a", "b", 0L, 10_000L, changed, "no answer to 3 pings"),
            (pairs[0].From, pairs[0].To, pairs[0].RoundTripUs, pairs[0].BeforeUs, pairs[0].SinceMs, pairs[0].Reason));
        Assert.Equal(
            ("b", "c", 90_000L, 10_000L, changed, ""),
            (pairs[1].From, pairs[1].To, pairs[1].RoundTripUs, pairs[1].BeforeUs, pairs[1].SinceMs, pairs[1].Reason));
        Assert.All(pairs.Skip(2), p => Assert.True(p.SinceMs < changed));
        Assert.Equal(("a", "seed", 2_000L), pairs.Where(p => p.IsSeed).Select(p => (p.From, p.To, p.RoundTripUs)).Single());
    }

    [Fact]
    public void One_measurement_alone_changes_nothing()
    {
        var distance = new RoundTripStats();
        foreach (var (us, at) in new[] { (10_000L, 1), (80_000L, 2), (0L, 3), (12_000L, 4), (0L, 5), (12_500L, 6) })
        {
            distance.Take(us, at);
        }

        Assert.Equal((12_500, 1), (distance.RoundTripUs, distance.SinceMs));
    }

    [Fact]
    public void Who_never_answers_is_replaced_and_an_agent_that_may_not_ping_says_why()
    {
        ProbeLocation[] agents = [.. Agents(6)];
        _mesh.Plan(agents, _now);
        var from = agents[0].NodeId;
        var deaf = _mesh.TasksOf(from).First();
        for (var i = 1; i <= 3; i++)
        {
            Assert.Equal(i == 3, Tell(from, deaf, CheckOutcome.Bad, "no answer to 3 pings", 0, i));
        }

        _mesh.Plan(agents, _now);
        Assert.Equal(3, _mesh.TasksOf(from).Count());
        Assert.DoesNotContain(_mesh.TasksOf(from), t => t.Check == deaf.Check);

        var refused = _mesh.TasksOf(from).First();
        Assert.False(Tell(from, refused, CheckOutcome.NotDone, "monitor.agent.checks is off on this machine", 0, 9));
        Assert.Contains(
            _mesh.Show(_now).Pairs,
            p => p.To == refused.Peer && p.Reason == "monitor.agent.checks is off on this machine" && p.RoundTripUs == 0);
    }

    private static IEnumerable<ProbeLocation> Agents(int count) =>
        Enumerable.Range(1, count).Select(i => Agent($"n{i}", $"10.0.{i / 250}.{1 + (i % 250)}"));

    private static ProbeLocation Agent(string name, string host = "10.0.0.1") =>
        new("id-" + name, name, ImmutableSortedDictionary<string, string>.Empty, 1, host);

    /// <summary>All agents ping once more, and a tells how far the seed is.</summary>
    private void Measure(Func<string, string, long> us)
    {
        _now = new ClockReading(_now.WallMs + Interval, _now.MonoMs + Interval);
        foreach (var from in new[] { "a", "b", "c" })
        {
            foreach (var task in _mesh.TasksOf("id-" + from))
            {
                var took = us(from, task.Peer);
                Tell("id-" + from, task, took > 0 ? CheckOutcome.Good : CheckOutcome.Bad, took > 0 ? "" : "no answer to 3 pings", took, 1);
            }
        }

        _mesh.Take(new ChecksSeen { NodeId = "id-a", RoundTripUs = 2_000 }, _now);
    }

    private bool Tell(string from, CheckTask task, CheckOutcome outcome, string reason, long us, int inARow) =>
        _mesh.Take(ChecksScenario.Seen(from, task, _now.WallMs + inARow, outcome, reason, inARow, us), _now);
}
