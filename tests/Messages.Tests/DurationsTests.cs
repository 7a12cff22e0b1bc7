namespace ClusterMonitor.Messages.Tests;

public sealed class DurationsTests
{
    [Theory]
    [InlineData(0.4, "0s", "now")]
    [InlineData(59, "59s", "59s ago")]
    [InlineData(125, "2m 05s", "2m ago")]
    [InlineData(11_520, "3h 12m", "3h ago")]
    [InlineData(1_483_200, "17d 4h", "17d ago")]
    [InlineData(-5, "0s", "now")]
    public void Formats_durations_and_relative_times(double seconds, string duration, string ago)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        Assert.Equal(duration, Durations.Write(TimeSpan.FromSeconds(seconds), buffer).ToString());
        Assert.Equal(ago, Durations.WriteAgo(TimeSpan.FromSeconds(seconds), buffer).ToString());
    }
}
