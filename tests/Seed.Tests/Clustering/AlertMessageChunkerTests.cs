using ClusterMonitor.Seed.Clustering.Replication;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class AlertMessageChunkerTests
{
    private const int FrameBytes = 64 << 10;

    private readonly AlertMessageChunker _chunker = new(FrameBytes);

    [Fact]
    public void A_message_that_fits_in_a_frame_is_unchanged()
    {
        var message = CreateSnapshot(10);

        Assert.Same(message, Assert.Single(_chunker.Split(message)));
        Assert.Same(message, _chunker.Reassemble("a", message));
    }

    [Fact]
    public void A_large_snapshot_is_delivered_only_if_all_chunks_arrive()
    {
        var message = CreateSnapshot(1000);
        var chunks = _chunker.Split(message).Cast<AlertsUpdate>().ToList();
        Assert.All(chunks, chunk => Assert.InRange(chunk.CalculateSize(), 1, FrameBytes));

        AlertsUpdate[] received = [chunks[0], .. chunks.Skip(2), .. chunks.Take(2), .. chunks];
        Assert.Equal(message, Assert.Single(received.Select(chunk => _chunker.Reassemble("a", chunk)).OfType<AlertsUpdate>().ToList()));
    }

    private static AlertsUpdate CreateSnapshot(int count) => new()
    {
        Full = new AlertsSnapshot { Alerts = { Enumerable.Range(0, count).Select(i => new AlertInfo { Text = $"{i,400}" }) } },
    };
}
