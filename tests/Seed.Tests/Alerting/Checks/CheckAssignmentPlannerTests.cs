using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckAssignmentPlannerTests
{
    private static readonly IReadOnlyList<Check> FiveHundredChecks = CreateChecks(500, "");

    [Theory]
    [InlineData(20)]
    [InlineData(7)]
    [InlineData(3)]
    [InlineData(1)]
    public void Assigns_distinct_locations_to_each_check_and_balances_load_across_agents(int agents)
    {
        var plan = CreatePlan(FiveHundredChecks, CreateAgents(agents));
        var expectedLocations = Math.Min(3, agents);
        Assert.All(plan.Values, locations => Assert.Equal(expectedLocations, locations.Distinct().Count()));
        var loads = plan.Values.SelectMany(p => p).CountBy(p => p.Name).Select(c => c.Value).ToList();
        var averageLoad = 500.0 * expectedLocations / agents;
        Assert.Equal(agents, loads.Count);
        Assert.InRange(loads.Max(), averageLoad, (averageLoad * 1.25) + 1);
        Assert.InRange(loads.Min(), averageLoad * 0.6, averageLoad);
    }

    [Fact]
    public void Removing_an_agent_moves_few_assignments_and_agent_order_does_not_affect_the_plan()
    {
        var agents = CreateAgents(20);
        var before = CreatePlan(FiveHundredChecks, agents);
        foreach (var removed in agents)
        {
            var after = CreatePlan(FiveHundredChecks, [.. agents.Where(a => a != removed)]);
            var assignedCount = FiveHundredChecks.Count(c => before[c.Name].Contains(removed));
            var moved = FiveHundredChecks.Sum(c => after[c.Name].Except(before[c.Name]).Count());
            Assert.InRange(moved, assignedCount, assignedCount * 1.5);
            Assert.DoesNotContain(after.Values, locations => locations.Contains(removed));
        }

        Assert.All(CreatePlan(FiveHundredChecks, [.. agents.AsEnumerable().Reverse()]), p =>
            Assert.Equal(before[p.Key].ToHashSet(), [.. p.Value]));
    }

    [Fact]
    public void Staggers_probes_across_locations_and_across_checks()
    {
        var plan = CreatePlan(FiveHundredChecks, CreateAgents(3));
        var offsetsByCheck = FiveHundredChecks.Select(
            c => CheckAssignmentPlanner.CreateTasks(c, plan[c.Name]).Select(t => t.Task.OffsetMs).ToList())
            .ToList();
        foreach (var checkOffsets in offsetsByCheck)
        {
            int[] offsets = [.. checkOffsets.Order()];
            Assert.All(offsets, o => Assert.InRange(o, 0, 9_999));
            Assert.InRange(offsets[1] - offsets[0], 3_300, 3_400);
            Assert.InRange(offsets[2] - offsets[1], 3_300, 3_400);
        }

        var checksPerSecond = offsetsByCheck.CountBy(checkOffsets => checkOffsets[0] / 1_000).Select(c => c.Value).ToList();
        Assert.Equal(10, checksPerSecond.Count);
        Assert.InRange(checksPerSecond.Max(), 50, 80);
    }

    [Fact]
    public void Assigns_checks_only_to_matching_and_permitted_agents()
    {
        var agents = CreateAgents(10);
        var checks = CreateChecks(20, ", from = [agent-1, agent-2, agent-3, agent-4]");
        var plan = CheckAssignmentPlanner.Create(checks, agents, (_, location) => location.Name != "agent-2");
        Assert.All(plan.Values, locations => Assert.Equal(["agent-1", "agent-3", "agent-4"], locations.Select(p => p.Name).Order()));
    }

    [Theory]
    [InlineData(16, 30_000)]
    [InlineData(4, 8_000)]
    public void Assigns_no_more_checks_than_an_agent_can_run(int agents, int maxAssignments)
    {
        var loads = CreatePlan(CreateChecks(10_000, ""), CreateAgents(agents)).Values.SelectMany(p => p).CountBy(p => p.Name).ToList();
        Assert.All(loads, load => Assert.InRange(load.Value, 1, 2_000));
        Assert.Equal(maxAssignments, loads.Sum(load => load.Value));
    }

    private static Dictionary<string, ImmutableArray<ProbeLocation>> CreatePlan(
        IReadOnlyList<Check> checks, IReadOnlyCollection<ProbeLocation> agents) =>
            CheckAssignmentPlanner.Create(checks, agents, (_, _) => true);

    private static List<ProbeLocation> CreateAgents(int count) => [.. Enumerable.Range(1, count).Select(i =>
        new ProbeLocation($"id-{i}", $"agent-{i}", ImmutableSortedDictionary<string, string>.Empty, 1, "")
        {
            Status = new NodeStatus { State = AvailabilityUp },
        })];

    private static IReadOnlyList<Check> CreateChecks(int count, string extraConfig) => CheckReader.Read(HoconReader.Read(
        string.Join(
            '\n',
            Enumerable.Range(1, count)
                .Select(i => string.Create(
                    CultureInfo.InvariantCulture, $"service-{i} {{ tcp = \"a.example:{i}\"{extraConfig} }}"))), "checks.conf"));
}
