using ClusterMonitor.Seed.Clustering.Sharding;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class RequestRouterProxyTests : AkkaTestKit
{
    [Theory]
    [InlineData("", "b")]
    [InlineData("web", "web")]
    public void A_job_report_without_a_node_defaults_to_the_receiving_seed(string node, string expected)
    {
        var singleton = CreateTestProbe();
        var target = singleton.Ref;
        var proxy = Sys.ActorOf(Props.Create(() => new RequestRouterProxy(target, ActorRefs.Nobody, "b")));
        proxy.Tell(new ReportJob { Job = "backup", Node = node }, TestActor);
        Assert.Equal(expected, singleton.ExpectMsg<ReportJob>(TimeSpan.FromSeconds(30)).Node);
    }
}
