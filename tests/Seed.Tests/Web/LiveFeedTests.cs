using System.IO.Compression;
using ClusterMonitor.Seed.Web.Live;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class LiveFeedTests : AkkaTestKit
{
    private readonly TestProbe _router;
    private readonly LiveFeed _feed;
    // The timestamp is 60 s in the future so that the last client request still counts as recent on a slow machine.
    private readonly long _timeMs = (TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() + 60) * 1_000;

    public LiveFeedTests()
    {
        _router = CreateTestProbe();
        _feed = new LiveFeed(_router.Ref, TimeProvider.System, caller: null);
    }

    [Fact]
    public async Task A_late_sample_produces_a_frame_and_an_empty_poll_does_not()
    {
        var first = _feed.GetNextFrameAsync(null, CancellationToken.None);
        Assert.Equal(0, _router.ExpectMsg<FleetPull>().KnownVersion);
        var fullFrame = CreateFrame(
            1,
            new FleetNode { NodeId = "n-1", Identity = new NodeIdentity { Name = "web-1" } },
            new FleetNode { NodeId = "n-2", Identity = new NodeIdentity { Name = "web-2" } });
        fullFrame.Full = true;
        fullFrame.Status = new StatusSummary { Version = 5, Text = "1 critical alert" };
        _router.Reply(fullFrame);
        Assert.Equal(0, _router.ExpectMsg<AlertsPull>().MaxWaitMs);
        _router.Reply(new AlertsFrame { Full = true, Version = 1, Counts = new AlertCounts { Critical = 1 } });
        var firstTick = await first;
        Assert.Equal("1 critical alert", Decompress(_feed.GetFleetMessage(0)).GetProperty("status").GetProperty("summary").GetString());
        Assert.Equal(1, Decompress(_feed.GetHeaderMessage()).GetProperty("firing").GetInt32());

        // Two waiting clients share a single poll.
        var (next, concurrent) = (_feed.GetNextFrameAsync(firstTick, CancellationToken.None),
            _feed.GetNextFrameAsync(firstTick, CancellationToken.None));
        Assert.Equal(1, _router.ExpectMsg<FleetPull>().KnownVersion);
        _router.Reply(CreateFrame(1));
        Assert.True(_router.ExpectMsg<FleetPull>() is { KnownVersion: 1, StatusVersion: 5 });
        Assert.False(next.IsCompleted);
        _router.Reply(CreateFrame(2, new FleetNode { NodeId = "n-2", Summary = new NodeSummary { TimeMs = _timeMs, Cpu = 0.5f } }));
        _router.ExpectMsg<AlertsPull>();
        _router.Reply(new QueryRefused { Text = "alerts are still loading" });
        Assert.Equal(["web-2"], (await next).UpdatedNodes);
        Assert.Same(await next, await concurrent);
        Assert.Same(_feed.GetFleetMessage(1), _feed.GetFleetMessage(1));
        Assert.False(Decompress(_feed.GetFleetMessage(1)).TryGetProperty("status", out _));
        Assert.Same(_feed.GetAlertsMessage(1), _feed.GetAlertsMessage(1));
        Assert.Equal("alerts are still loading", Decompress(_feed.GetAlertsMessage(1)).GetProperty("error").GetString());
        Assert.False(Decompress(_feed.GetHeaderMessage()).TryGetProperty("firing", out _));
        _router.ExpectNoMsg(TimeSpan.Zero);
    }

    private static JsonElement Decompress(byte[] compressed)
    {
        using var decompressed = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<JsonElement>(decompressed);
    }

    private FleetFrame CreateFrame(long version, params FleetNode[] nodes)
    {
        var frame = new FleetFrame { Version = version, SeedIncarnation = 7, TimeMs = _timeMs, Seed = new SeedInfo { Name = "seed-1" } };
        frame.Nodes.Add(nodes);
        return frame;
    }
}
