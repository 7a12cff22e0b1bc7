using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Checks.Mesh;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class AgentMeshTests
{
    private const int IntervalMs = 10_000;

    private readonly AgentMesh _mesh = new("seed");
    private ClockReading _now = new(ChecksScenario.StartMs, 1_000);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    [InlineData(300, 3)]
    public void Each_agent_pings_up_to_three_peers_and_is_pinged_by_the_same_number(int agents, int peers)
    {
        var plan = MeshPlanner.Create(CreateAgents(agents), (_, _) => false);
        Assert.All(plan, p => Assert.Equal(peers, p.Value.Distinct().Count()));
        Assert.DoesNotContain(plan, p => p.Value.Any(to => to.NodeId == p.Key));
        Assert.All(plan.SelectMany(p => p.Value).GroupBy(to => to.NodeId), pinged => Assert.Equal(peers, pinged.Count()));
    }

    [Fact]
    public void Removing_an_agent_changes_only_the_peers_of_its_neighbors()
    {
        var all = CreateAgents(100);
        var before = MeshPlanner.Create(all, (_, _) => false);
        var after = MeshPlanner.Create(all.Skip(1), (_, _) => false);
        Assert.Equal(MeshPlanner.PeersPerAgent, after.Count(p => !p.Value.SequenceEqual(before[p.Key])));
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(1_000, 2)]
    public void Assigns_peers_to_a_new_agent_immediately_in_a_small_fleet_and_later_in_a_large_one(int agents, int seconds)
    {
        var engine = new ChecksEngine(new ChecksState(), "seed", "", TestFailureLog.Strict, _mesh);
        foreach (var index in Enumerable.Range(0, agents))
        {
            Join(index);
        }

        Assert.True(engine.Tick(_now));

        Join(agents);
        for (var second = 0; second <= seconds; second++)
        {
            Assert.Empty(_mesh.GetTasks($"id-{agents}"));
            Assert.Equal(second == 0 || second == seconds, engine.Tick(_now with { MonotonicMs = _now.MonotonicMs + (second * 1000) }));
        }

        Assert.Equal(MeshPlanner.PeersPerAgent, engine.Assigner.GetAssignments([])[$"id-{agents}"].Peers.Count);

        void Join(int i) => engine.Apply(new NodeStatusChanged(
            $"id-{i}",
            new NodeIdentity { Name = $"n{i}", Incarnation = 1, Address = $"akka.tls://monitor@n{i}.example:4100" },
            new NodeStatus { State = AvailabilityUp }));
    }

    [Fact]
    public void Loopback_addresses_are_pinged_only_by_agents_on_the_same_host()
    {
        var plan = MeshPlanner.Create(
            [CreateAgent("beside", "127.0.0.1"), CreateAgent("too", "127.0.0.1"), CreateAgent("far", "10.0.0.7")], (_, _) => false);
        Assert.Equal(["far", "too"], plan["id-beside"].Select(p => p.Name).Order());
        Assert.Empty(plan["id-far"]);
    }

    [Fact]
    public void Lists_the_worst_pairs_first_with_their_previous_latency_and_change_time()
    {
        _mesh.UpdateAssignments([CreateAgent("a"), CreateAgent("b"), CreateAgent("c")], _now);
        RunPingRound((from, to) => 10_000);
        RunPingRound((from, to) => 10_000);
        var changedAtMs = _now.WallMs + IntervalMs;
        for (var i = 0; i < 3; i++)
        {
            RunPingRound((from, to) => (from, to) switch { ("a", "b") => 0, ("b", "c") => 90_000, _ => 11_000 });
        }

        var pairs = _mesh.CreateFrame(_now).Pairs;
        Assert.Equal(7, pairs.Count);
        Assert.Equal(
            ("a", "b", 0L, 10_000L, changedAtMs, "no reply to 3 pings"),
            (pairs[0].From, pairs[0].To, pairs[0].RoundTripUs, pairs[0].BeforeUs, pairs[0].SinceMs, pairs[0].Reason));
        Assert.Equal(
            ("b", "c", 90_000L, 10_000L, changedAtMs, ""),
            (pairs[1].From, pairs[1].To, pairs[1].RoundTripUs, pairs[1].BeforeUs, pairs[1].SinceMs, pairs[1].Reason));
        Assert.All(pairs.Skip(2), p => Assert.True(p.SinceMs < changedAtMs));
        Assert.Equal(("a", "seed", 2_000L), pairs.Where(p => p.IsSeed).Select(p => (p.From, p.To, p.RoundTripUs)).Single());
    }

    [Fact]
    public void Ignores_isolated_outliers()
    {
        var stats = new RoundTripStats();
        foreach (var (roundTripUs, timeMs) in new[] { (10_000L, 1), (80_000L, 2), (0L, 3), (12_000L, 4), (0L, 5), (12_500L, 6) })
        {
            stats.Record(roundTripUs, timeMs);
        }

        Assert.Equal((12_500, 1), (stats.RoundTripUs, stats.LastChangedAtMs));
    }

    [Fact]
    public void Replaces_an_unresponsive_peer_and_reports_why_an_agent_cannot_ping()
    {
        ProbeLocation[] agents = [.. CreateAgents(6)];
        _mesh.UpdateAssignments(agents, _now);
        var from = agents[0].NodeId;
        var unresponsive = _mesh.GetTasks(from).First();
        for (var i = 1; i <= 3; i++)
        {
            Assert.Equal(i == 3, ReportResult(from, unresponsive, CheckOutcome.Failed, "no reply to 3 pings", 0, i));
        }

        _mesh.UpdateAssignments(agents, _now);
        Assert.Equal(3, _mesh.GetTasks(from).Count());
        Assert.DoesNotContain(_mesh.GetTasks(from), t => t.Check == unresponsive.Check);

        var refused = _mesh.GetTasks(from).First();
        Assert.False(
            ReportResult(from, refused, CheckOutcome.NotRun, "checks are disabled on this node (monitor.agent.checks is off)", 0, 9));
        Assert.Contains(
            _mesh.CreateFrame(_now).Pairs,
            p =>
                p.To == refused.Peer && p.Reason == "checks are disabled on this node (monitor.agent.checks is off)" && p.RoundTripUs == 0);
    }

    private static IEnumerable<ProbeLocation> CreateAgents(int count) =>
        Enumerable.Range(1, count).Select(i => CreateAgent($"n{i}", $"10.0.{i / 250}.{1 + (i % 250)}"));

    private static ProbeLocation CreateAgent(string name, string host = "10.0.0.1") =>
        new("id-" + name, name, ImmutableSortedDictionary<string, string>.Empty, 1, host);

    /// <summary>Reports one round of ping results from all agents, plus the round-trip time from agent "a" to the seed.</summary>
    private void RunPingRound(Func<string, string, long> getRoundTripUs)
    {
        _now = new ClockReading(_now.WallMs + IntervalMs, _now.MonotonicMs + IntervalMs);
        foreach (var from in new[] { "a", "b", "c" })
        {
            foreach (var task in _mesh.GetTasks("id-" + from))
            {
                var elapsedUs = getRoundTripUs(from, task.Peer);
                ReportResult("id-" + from, task, elapsedUs > 0 ? CheckOutcome.Passed : CheckOutcome.Failed, elapsedUs > 0
                    ? ""
                    : "no reply to 3 pings", elapsedUs, 1);
            }
        }

        _mesh.RecordResults(new CheckResults { NodeId = "id-a", RoundTripUs = 2_000 }, _now);
    }

    private bool ReportResult(string from, CheckTask task, CheckOutcome outcome, string reason, long roundTripUs, int consecutiveCount) =>
        _mesh.RecordResults(
            ChecksScenario.CreateReport(from, task, _now.WallMs + consecutiveCount, outcome, reason, consecutiveCount, roundTripUs), _now);
}
