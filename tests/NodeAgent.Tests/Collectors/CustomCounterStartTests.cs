using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsHarness;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class CustomCounterStartTests : IDisposable
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly CustomMetricsHarness _harness = new();

    public void Dispose() => _harness.Dispose();

    [Theory]
    [InlineData("ok_total 5", 1000L)]
    [InlineData("", 1000L)]
    [InlineData("failed_total{ 7", null)]
    [InlineData("failed_total 7", null)]
    public void Counter_starts_at_the_last_complete_reading_of_a_file_without_it(string previous, long? startMs)
    {
        var store = new MetricSourceStore();
        foreach (var (text, timestampMs) in new[] { (previous, 1000), ("failed_total 8", 2000), ("failed_total 9", 3000) })
        {
            store.Set("folder", "a.prom", OpenMetricsParser.Parse("a.prom", Encoding.UTF8.GetBytes(text), new ReadingTime(timestampMs)));
        }

        Assert.Equal(startMs, Assert.Single(Assert.Single(store.GetSources("folder")).Values).ReadAt.StartTimestampMs);
    }

    [Fact]
    public void Counter_from_the_socket_starts_at_zero_unless_it_can_predate_the_agent()
    {
        _harness.Time = _clock;
        var path = Path.Combine(_harness.Tree.Root, "socket");
        using var set = _harness.CreateSet(path);
        set.Collect();
        Assert.Equal(double.NaN, Send("ok_total 1", "ok_total", 1));
        Assert.Equal(0.3, Send("ok_total 2\nfailed_total 3", "failed_total", 3));
        Assert.Equal(0.1, Send("first_total 1", "first_total", 1));
        Assert.Equal(double.NaN, Send("old_total 500", "old_total", 500));

        double Send(string message, string name, double total)
        {
            _clock.Advance(TimeSpan.FromSeconds(10));
            using var client = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            client.SendTo(Encoding.UTF8.GetBytes(message), new UnixDomainSocketEndPoint(path));
            WaitForValue(set, name, total);
            return CollectValue(set, $"{name}.rate");
        }
    }
}
