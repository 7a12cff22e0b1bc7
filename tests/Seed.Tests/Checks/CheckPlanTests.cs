using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Tests.Checks;

public sealed class CheckPlanTests
{
    private static readonly IReadOnlyList<Check> FiveHundred = Checks(500, "");

    [Theory]
    [InlineData(20)]
    [InlineData(7)]
    [InlineData(3)]
    [InlineData(1)]
    public void Each_check_has_its_places_and_each_agent_its_share(int agents)
    {
        var plan = Plan(FiveHundred, Agents(agents));
        var wanted = Math.Min(3, agents);
        Assert.All(plan.Values, places => Assert.Equal(wanted, places.Distinct().Count()));
        var loads = plan.Values.SelectMany(p => p).CountBy(p => p.Name).Select(c => c.Value).ToList();
        var share = 500.0 * wanted / agents;
        Assert.Equal(agents, loads.Count);
        Assert.InRange(loads.Max(), share, (share * 1.25) + 1);
        Assert.InRange(loads.Min(), share * 0.6, share);
    }

    [Fact]
    public void Only_what_an_agent_looked_at_moves_when_it_goes_and_all_is_as_before_when_it_is_back()
    {
        var agents = Agents(20);
        var before = Plan(FiveHundred, agents);
        foreach (var gone in agents)
        {
            var after = Plan(FiveHundred, [.. agents.Where(a => a != gone)]);
            var its = FiveHundred.Count(c => before[c.Name].Contains(gone));
            var moved = FiveHundred.Sum(c => after[c.Name].Except(before[c.Name]).Count());
            Assert.InRange(moved, its, its * 1.5);
            Assert.DoesNotContain(after.Values, places => places.Contains(gone));
        }

        Assert.All(Plan(FiveHundred, [.. agents.AsEnumerable().Reverse()]), p => Assert.Equal(before[p.Key].ToHashSet(), [.. p.Value]));
    }

    [Fact]
    public void Places_of_a_check_look_one_after_the_other_and_checks_of_an_agent_at_different_times()
    {
        var plan = Plan(FiveHundred, Agents(3));
        var offsetsOf = FiveHundred.Select(c => CheckPlan.TasksOf(c, plan[c.Name]).Select(t => t.Task.OffsetMs).ToList()).ToList();
        foreach (var all in offsetsOf)
        {
            int[] offsets = [.. all.Order()];
            Assert.All(offsets, o => Assert.InRange(o, 0, 9_999));
            Assert.InRange(offsets[1] - offsets[0], 3_300, 3_400);
            Assert.InRange(offsets[2] - offsets[1], 3_300, 3_400);
        }

        var seconds = offsetsOf.CountBy(all => all[0] / 1_000).Select(c => c.Value).ToList();
        Assert.Equal(10, seconds.Count);
        Assert.InRange(seconds.Max(), 50, 80);
    }

    [Fact]
    public void Only_agents_that_fit_and_may_look_are_asked()
    {
        var agents = Agents(10);
        var checks = Checks(20, ", from = [agent-1, agent-2, agent-3, agent-4]");
        var plan = CheckPlan.Make(checks, agents, (_, place) => place.Name != "agent-2");
        Assert.All(plan.Values, places => Assert.Equal(["agent-1", "agent-3", "agent-4"], places.Select(p => p.Name).Order()));
    }

    private static Dictionary<string, ImmutableArray<ProbeLocation>> Plan(IReadOnlyList<Check> checks, IReadOnlyCollection<ProbeLocation> agents) =>
        CheckPlan.Make(checks, agents, (_, _) => true);

    private static List<ProbeLocation> Agents(int count) => [.. Enumerable.Range(1, count).Select(i =>
        new ProbeLocation($"id-{i}", $"agent-{i}", ImmutableSortedDictionary<string, string>.Empty, 1, "")
        {
            Standing = new NodeStanding { State = AvailabilityUp },
        })];

    private static IReadOnlyList<Check> Checks(int count, string more) => CheckReader.Read(HoconReader.Read(
        string.Join(
            '\n',
            Enumerable.Range(1, count)
                .Select(i => string.Create(
                    CultureInfo.InvariantCulture, $"service-{i} {{ tcp = \"a.example:{i}\"{more} }}"))), "checks.conf"));
}
