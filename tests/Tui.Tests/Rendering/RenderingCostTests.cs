using ClusterMonitor.Tui.Views;
using Xunit.Abstractions;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Measures output size and allocations per frame for 1,000 nodes whose metrics all change every second.</summary>
public sealed class RenderingCostTests(ITestOutputHelper output)
{
    private const int NodeCount = 1000;
    private const int FrameCount = 30;

    [Theory]
    [InlineData(120, 40, nameof(ColorDepth.Xterm256), 9_000)]
    [InlineData(80, 24, nameof(ColorDepth.Xterm256), 5_000)]
    [InlineData(120, 40, nameof(ColorDepth.TrueColor), 13_000)]
    [InlineData(120, 40, nameof(ColorDepth.None), 7_000)]
    [InlineData(120, 40, nameof(ColorDepth.Xterm256), 4_500, true)]
    public void A_frame_stays_within_the_output_and_allocation_budgets(
        int width, int height, string depthName, int maxBytesPerFrame, bool hasProblems = false)
    {
        var depth = Enum.Parse<ColorDepth>(depthName);
        var time = new ManualTimeProvider(SampleFleet.Now);
        var theme = new Theme(depth, GlyphTier.Full);
        var state = SampleFleet.CreateState(theme, time, NodeCount);
        if (hasProblems)
        {
            SampleStatus.ApplyProblems(state);
        }

        var screen = new Screen(width, height);
        var writer = new AnsiWriter(depth, utf8: true);
        var bytes = Draw();
        output.WriteLine($"first frame {bytes} bytes");
        var totalBytes = 0L;
        var allocated = new List<long>();
        for (var second = 1; second <= FrameCount; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            state.Apply(SampleFleet.CreateDeltaFrame(NodeCount, second));
            var before = GC.GetAllocatedBytesForCurrentThread();
            totalBytes += Draw();
            allocated.Add(GC.GetAllocatedBytesForCurrentThread() - before);
        }

        // The median excludes one-time allocations, such as cached graphemes for a new name.
        var medianAllocated = allocated.Order().ElementAt(FrameCount / 2);
        output.WriteLine($"{width}x{height} {depth}: {totalBytes / FrameCount} bytes and {medianAllocated} bytes allocated per frame");
        Assert.InRange(totalBytes / FrameCount, 1, maxBytesPerFrame);
        Assert.InRange(medianAllocated, 0, 1_000);

        int Draw()
        {
            writer.Reset();
            DashboardRenderer.Draw(screen, state);
            writer.WriteFrame(screen);
            return writer.Bytes.Length;
        }
    }
}
