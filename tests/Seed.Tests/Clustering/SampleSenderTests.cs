using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class SampleSenderTests : AkkaTestKit
{
    [Fact]
    public void Forwards_samples_and_round_trip_times_to_their_readers_in_the_singleton()
    {
        var (fleet, checks) = (CreateTestProbe(), CreateTestProbe());
        var (readers, schemas) = (new SampleConsumers(fleet.Ref, ActorRefs.Nobody, ActorRefs.Nobody, checks.Ref), new SchemaPool());
        var (receiver, random) = (Sys.ActorOf(Props.Create(() => new SampleReceiver(readers, schemas))), new Random(1));
        var sender = Sys.ActorOf(Props.Create(() => new SampleSender(receiver, 1 << 20, random)));
        sender.Tell(new CheckResults { NodeId = "a", RoundTripUs = 250 });
        Assert.Equal(250, checks.ExpectMsg<CheckResults>().RoundTripUs);
        sender.Tell(NodeSampledFactory.FromSummary("b", new NodeSummary { TimeMs = 1_000 }));
        Assert.Equal("b", fleet.ExpectMsg<NodeSampleReceived>().NodeId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stops_at_the_window_and_resumes_with_the_latest_sample(bool isMailboxDiscarded)
    {
        const int SampleCount = 2000;
        var (singleton, fleet, random) = (CreateTestProbe(), CreateTestProbe(), new Random(1));
        var (readers, schemas) = (new SampleConsumers(fleet.Ref, ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody), new SchemaPool());
        var receiver = Sys.ActorOf(Props.Create(() => new SampleReceiver(readers, schemas)));
        var sender = Sys.ActorOf(Props.Create(() => new SampleSender(singleton.Ref, 0, random)));
        var schema = new MetricSchema(Enumerable.Range(0, 1000).Select(i => MetricDescriptor.Of($"m{i}", "", MetricKind.Gauge, 0)));
        var values = new Random(2);
        Sys.EventStream.Subscribe(TestActor, typeof(SamplesShed));
        for (var i = 1; i <= SampleCount; i++)
        {
            var sample = new Sample(i * 1000L, [.. schema.Descriptors.Select(_ => values.NextInt64())], []);
            sender.Tell(NodeSampledFactory.Create("a", schema, sample, [], sample.TimeMs) with { Sequence = i });
        }

        await sender.Ask<ActorIdentity>(new Identify(0));
        ExpectMsg<SamplesShed>();
        singleton.Ref.Tell("end");
        List<SampleBatch> queued = [];
        while (singleton.ExpectMsg<object>() is SampleBatch batch)
        {
            queued.Add(batch);
        }

        Assert.InRange(queued.Sum(batch => batch.CalculateSize()), SampleSender.WindowBytes / 2, SampleSender.WindowBytes + 50_000);
        if (isMailboxDiscarded)
        {
            // A new receiver rejects the old stream, and answers the repeated probe.
            queued = [queued[1], singleton.ExpectMsg<SampleBatch>()];
        }

        foreach (var batch in queued)
        {
            receiver.Tell(batch, sender);
        }

        receiver.Tell(singleton.FishForMessage<SampleBatch>(batch => batch.Samples.Count > 0), sender);
        var latest = fleet.FishForMessage<NodeSampleReceived>(sampled => sampled.Sequence == SampleCount);
        Assert.Equal(SampleCount * 1000L, latest.Sample.TimeMs);
    }
}
