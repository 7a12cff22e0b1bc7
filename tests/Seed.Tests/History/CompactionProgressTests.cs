namespace ClusterMonitor.Seed.Tests.History;

public sealed class CompactionProgressTests
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly CompactionProgress _progress;

    public CompactionProgressTests() =>
        _progress = new CompactionProgress(new ArchiveSettings(() => throw new NotSupportedException()), _clock);

    [Theory]
    [InlineData(100, 100, 39, 41)]
    [InlineData(10_000, 100, 1790, 1801)]
    [InlineData(10_000, 300, 3000, 3001)]
    public void A_pass_uses_a_quarter_of_the_time_unless_it_would_miss_its_deadline(int nodes, int nodeMs, int minSeconds, int maxSeconds)
    {
        var duration = TimeSpan.FromMilliseconds(nodeMs);
        _clock.Advance(TimeSpan.FromHours(1));
        var start = _clock.GetTimestamp();
        _progress.BeginPass();

        for (var remaining = nodes - 1; remaining >= 0; remaining--)
        {
            _clock.Advance(duration);
            _clock.Advance(_progress.GetDelay(duration, remaining));
        }

        Assert.InRange(_clock.GetElapsedTime(start).TotalSeconds, minSeconds, maxSeconds);
    }

    [Theory]
    [InlineData(100, 0, false)]
    [InlineData(100, 1_000, false)]
    [InlineData(100, 5_000, true)]
    [InlineData(600, 1_000, true)]
    public void A_pass_is_late_if_the_CPU_target_would_miss_the_deadline(int nodeMs, int remainingNodes, bool isLate) =>
        Assert.Equal(isLate, _progress.IsLate(TimeSpan.FromMilliseconds(nodeMs), remainingNodes));

    [Fact]
    public void One_node_that_is_not_compacted_is_a_lag_until_it_is_compacted_or_stops()
    {
        _progress.SetNodes(["a", "b", "c"]);
        _clock.Advance(CompactionProgress.MaxLag - TimeSpan.FromSeconds(1));
        _clock.AdjustWallClock(TimeSpan.FromDays(1));
        _progress.OnNodeUpToDate("a");
        Assert.False(_progress.IsLagging);

        _clock.Advance(TimeSpan.FromSeconds(1));
        _progress.OnNodeUpToDate("b");
        _progress.SetNodes(["a", "b", "c"]);
        Assert.True(_progress.IsLagging);

        _progress.SetNodes(["a", "b"]);
        Assert.False(_progress.IsLagging);
    }
}
