using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class RequestRouterProxyTests : TestKit
{
    [Theory]
    [InlineData("", "b")]
    [InlineData("web", "web")]
    public void A_job_without_a_node_belongs_to_the_seed_that_was_asked(string given, string expected)
    {
        var singleton = CreateTestProbe();
        var target = singleton.Ref;
        var door = Sys.ActorOf(Props.Create(() => new RequestRouterProxy(target, ActorRefs.Nobody, ActorRefs.Nobody, "b")));
        door.Tell(new ReportJob { Job = "backup", Node = given }, TestActor);
        Assert.Equal(expected, singleton.ExpectMsg<ReportJob>(TimeSpan.FromSeconds(30)).Node);
    }
}
