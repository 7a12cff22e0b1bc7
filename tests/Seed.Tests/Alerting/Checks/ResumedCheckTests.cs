using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class ResumedCheckTests
{
    private const string Shop = "shop { http = \"https://shop.example/\", labels.team = web }";

    [Theory]
    [InlineData("shop")]
    [InlineData]
    public void Waiting_for_the_first_result_after_a_pause_or_removal_is_not_an_outage(params string[] paused)
    {
        var scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2).LoadChecks("", paused).Advance(5_000).LoadChecks(Shop);
        Assert.Equal(AvailabilityJoining, scenario.State);

        scenario.ProbeSuccessfully(2);

        Assert.Empty(scenario.Shop.History.GetOutages(3_600_000, scenario.Now.WallMs));
        Assert.Equal(1, scenario.Shop.ToStatus(scenario.Now.WallMs).Availability1H);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Rejoining_is_an_outage_for_an_agent_but_not_for_a_device(bool isDevice, int expectedOutages)
    {
        var history = new NodeRecord(new NodeHello { NodeId = isDevice ? DeviceNode.GetId("core") : "id-core" }, 0).History;
        foreach (var (index, state) in new[] { AvailabilityUp, AvailabilityLeft, AvailabilityJoining, AvailabilityUp }.Index())
        {
            history.Add(new StateChanged { TimeMs = 1_000 * index, To = state });
        }

        Assert.Equal(expectedOutages, history.GetOutages(5_000, 5_000).Count);
    }

    [Theory]
    [InlineData("shop")]
    [InlineData]
    public void A_timeline_names_the_checks_that_were_paused_or_removed_after_its_end(params string[] paused)
    {
        var scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2);
        var runningMs = scenario.Now.WallMs;

        scenario.Advance(5_000).LoadChecks("", paused).Advance(5_000);

        Assert.Equal(["shop"], GetStoppedChecks(runningMs));
        Assert.Empty(GetStoppedChecks(scenario.Now.WallMs));

        IEnumerable<string> GetStoppedChecks(long toMs) =>
            ((CheckTimelines)scenario.ChecksState.GetTimelines(new CheckTimelinesQuery { ToMs = toMs })).StoppedChecks;
    }

    [Fact]
    public void History_keeps_the_labels_of_a_check_that_is_removed_while_paused()
    {
        var scenario = new ChecksScenario(Shop, "a").LoadChecks("", "shop").LoadChecks("");

        var last = scenario.ChecksState.Checks["shop"].Transitions[^1];

        Assert.Equal((ChecksConfigured.RemovedReason, "web"), (last.Reason, last.Labels["team"]));
    }
}
