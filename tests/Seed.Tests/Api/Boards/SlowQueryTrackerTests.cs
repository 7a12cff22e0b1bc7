using ClusterMonitor.Seed.Api.Boards;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Api.Boards;

public sealed class SlowQueryTrackerTests
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000));
    private readonly SlowQueryTracker _tracker;

    public SlowQueryTrackerTests() => _tracker = new SlowQueryTracker(_time);

    [Theory]
    [InlineData(0, 10, 40)]
    [InlineData(2, 10, 120)]
    [InlineData(2, 60, 600)]
    public async Task A_slow_query_pauses_in_proportion_to_its_duration_and_the_number_of_slow_queries(
        int otherQueries, int seconds, int pauseSeconds)
    {
        var first = await CompleteFirstRunAsync(TimeSpan.FromSeconds(seconds));
        var others = new TaskCompletionSource<PromQLResult>();
        for (var key = 0; key < otherQueries; key++)
        {
            _tracker.GetAndRefresh(key, isSlow: true, () => others.Task);
        }

        var secondRun = new TaskCompletionSource<int>();
        foreach (var second in Enumerable.Range(1, pauseSeconds))
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            var result = _tracker.GetAndRefresh("query", isSlow: false, () =>
            {
                secondRun.TrySetResult(second);
                return others.Task;
            });
            Assert.Same(first, result);
        }

        others.SetResult(new PromQLResult());
        Assert.Equal(pauseSeconds, await secondRun.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task A_result_that_nobody_requests_is_removed()
    {
        await CompleteFirstRunAsync(TimeSpan.FromMinutes(1));

        _time.Advance(TimeSpan.FromMinutes(3));

        Assert.Null(_tracker.GetAndRefresh("query", isSlow: false, () => Task.FromResult(new PromQLResult())));
    }

    private async Task<PromQLResult> CompleteFirstRunAsync(TimeSpan duration)
    {
        var result = new PromQLResult();
        await WaitUntilAsync(() => ReferenceEquals(result, _tracker.GetAndRefresh("query", isSlow: true, () =>
        {
            _time.Advance(duration);
            return Task.FromResult(result);
        })));
        return result;
    }
}
