using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Simulation.Tests;

[Slow]
public sealed class AvailabilityTests
{
    /// <summary>Also the interval of the simulated check.</summary>
    private const long ToleranceMs = 5_000;

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [InlineData(5, true)]
    [InlineData(6, true)]
    [InlineData(7, true)]
    public void Recorded_outages_match_what_happened(int randomSeed, bool hasLocalAgent)
    {
        var fleet = new Fleet(new SimulationOptions(randomSeed));
        var scenarios = new OutageScenarios(fleet);
        Action play = hasLocalAgent ? scenarios.PlayWithLocalAgent : scenarios.PlayAll;
        play();

        // The corrections must also survive a replay of the journal.
        fleet.Kill(Fleet.SeedHost);
        fleet.Start(Fleet.SeedHost);
        fleet.Run(TimeSpan.FromSeconds(20));

        var query = new StateTimelinesQuery(0, scenarios.NowMs, UseHistoricalIdentity: true);
        var nodes = fleet.Seed.Ask<StateTimelines>(SeedPaths.Membership, query).Timelines;
        var checks = fleet.Seed.Ask<StateTimelines>(SeedPaths.Checks, query).Timelines;
        var names = nodes.Concat(checks).Select(timeline => timeline.Name).Where(name => name != Fleet.LocalAgent);
        Assert.Equal(fleet.AgentHosts.Append(OutageScenarios.Site), names.Order());
        var differences = nodes.Concat(checks).SelectMany(timeline => FindDifferences(timeline, scenarios)).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        foreach (var node in fleet.Seed.Ask<FleetStatus>(SeedPaths.Membership, new FleetStatusQuery(query.ToMs)).Nodes)
        {
            var spans = nodes.Single(timeline => timeline.Id == node.NodeId).Spans;
            var component = ComponentUptimeCalculator.BuildHistory(spans, minUp: 1, query.ToMs).ToIntervals(query.ToMs);
            Assert.Equal(node.Status.Availability24H, AvailabilityCalculator.GetTotals(spans).Availability);
            Assert.Equal(node.Status.Availability24H, AvailabilityCalculator.GetTotals(component).Availability);
        }
    }

    private static IEnumerable<string> FindDifferences(StateTimeline timeline, OutageScenarios scenarios)
    {
        var recorded = AvailabilityCalculator.GetOutages(timeline.Spans).ToList();
        foreach (var (name, fromMs, toMs, scenario) in scenarios.Outages.Where(outage => outage.Name == timeline.Name))
        {
            if (recorded.RemoveAll(r => Math.Abs(r.FromMs - fromMs) <= ToleranceMs && Math.Abs(r.ToMs - toMs) <= ToleranceMs) != 1)
            {
                yield return $"{scenario}: {name} was down from {fromMs} to {toMs}";
                yield return string.Join('\n', timeline.Spans.Where(s => s.ToMs > fromMs && s.FromMs < toMs));
            }
        }

        foreach (var outage in recorded)
        {
            yield return $"{scenarios.Played.Last(s => s.FromMs <= outage.ToMs).Scenario}: {timeline.Name} has unexpected {outage}";
            yield return string.Join('\n', timeline.Spans.Where(s => s.ToMs > outage.FromMs - 30_000 && s.FromMs < outage.ToMs + 30_000));
        }
    }
}
