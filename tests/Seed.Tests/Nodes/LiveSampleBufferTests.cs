namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class LiveSampleBufferTests
{
    [Fact]
    public void A_burst_passes_and_a_flood_is_held_to_its_rate()
    {
        var lane = new LiveSampleBuffer();
        var passed = 0;
        for (var ms = 0L; ms < 10_000; ms += 10)
        {
            passed += lane.TryPass(ms) ? 1 : 0;
        }

        Assert.InRange(passed, 45, 51);
    }

    [Fact]
    public void One_a_second_always_passes()
    {
        var lane = new LiveSampleBuffer();
        Assert.All(Enumerable.Range(0, 1000), s => Assert.True(lane.TryPass(s * 1000L)));
    }

    [Fact]
    public void It_says_when_the_next_may_pass()
    {
        var lane = new LiveSampleBuffer();
        while (lane.TryPass(5000))
        {
        }

        Assert.False(lane.TryPass(lane.NextMs - 1));
        Assert.True(lane.TryPass(lane.NextMs));
    }
}
