using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class SampleSenderTests() : TestKit("akka.test.single-expect-default = 20s")
{
    [Fact]
    public void Samples_and_distances_reach_their_readers_in_the_singleton()
    {
        var (fleet, checks) = (CreateTestProbe(), CreateTestProbe());
        var (readers, schemas) = (new SampleReaders(fleet.Ref, ActorRefs.Nobody, ActorRefs.Nobody, checks.Ref), new SchemaPool());
        var (receiver, dice) = (Sys.ActorOf(Props.Create(() => new SampleReceiver(readers, schemas))), new Random(1));
        var sender = Sys.ActorOf(Props.Create(() => new SampleSender(receiver, 1 << 20, dice)));
        sender.Tell(new ChecksSeen { NodeId = "a", RoundTripUs = 250 });
        Assert.Equal(250, checks.ExpectMsg<ChecksSeen>().RoundTripUs);
        sender.Tell(SampledNode.With("b", new NodeVitals { TimeMs = 1_000 }));
        Assert.Equal("b", fleet.ExpectMsg<NodeSampled>().NodeId);
    }
}
