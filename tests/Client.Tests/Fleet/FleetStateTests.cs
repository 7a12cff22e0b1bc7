namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class FleetStateTests
{
    [Fact]
    public void Node_lookup_is_case_insensitive_and_prefers_an_exact_match()
    {
        var (fleet, frame) = (new FleetState(), SampleFleet.CreateFrame(2));
        (frame.Nodes[0].Identity.Name, frame.Nodes[1].Identity.Name) = ("WEB-1", "web-1");
        fleet.Apply(frame);
        Assert.Equal(["WEB-1", "web-1", "WEB-1"], new[] { "WEB-1", "web-1", "Web-1" }.Select(name => fleet.FindByName(name)!.Name));
    }
}
