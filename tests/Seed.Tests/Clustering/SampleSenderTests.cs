using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Metrics;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class SampleSenderTests : AkkaTestKit
{
    [Fact]
    public void Forwards_samples_and_round_trip_times_to_their_readers_in_the_singleton()
    {
        var (fleet, checks) = (CreateTestProbe(), CreateTestProbe());
        var (readers, schemas) = (new SampleConsumers(fleet.Ref, ActorRefs.Nobody, ActorRefs.Nobody, checks.Ref), new SchemaPool());
        var (receiver, random) = (Sys.ActorOf(Props.Create(() => new SampleReceiver(readers, schemas))), new Random(1));
        var sender = Sys.ActorOf(Props.Create(() => new SampleSender(receiver, 1 << 20, random, () => true)));
        sender.Tell(new ChecksSeen { NodeId = "a", RoundTripUs = 250 });
        Assert.Equal(250, checks.ExpectMsg<ChecksSeen>().RoundTripUs);
        sender.Tell(NodeSampledFactory.FromVitals("b", new NodeVitals { TimeMs = 1_000 }));
        Assert.Equal("b", fleet.ExpectMsg<NodeSampleReceived>().NodeId);
    }
}
