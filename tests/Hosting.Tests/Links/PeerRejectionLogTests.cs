namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class PeerRejectionLogTests
{
    private readonly List<string> _written = [];
    private readonly PeerRejectionLog _log;
    private long _now = 1;

    public PeerRejectionLogTests() => _log = new PeerRejectionLog(() => _now, _written.Add);

    [Fact]
    public void Logs_a_repeated_message_at_most_once_per_minute()
    {
        _log.Add("a");
        _log.Add("b");
        _now += PeerRejectionLog.SuppressionPeriodMs - 1;
        _log.Add("a");
        Assert.Equal(["a", "b"], _written);
        _now++;
        _log.Add("a");
        Assert.Equal(["a", "b", "a"], _written);
    }

    [Fact]
    public void Limits_the_number_of_distinct_messages_and_resumes_after_the_interval()
    {
        for (var i = 0; i < 10 * PeerRejectionLog.MaxDistinctLines; i++)
        {
            _log.Add($"from {i}");
        }

        Assert.Equal(PeerRejectionLog.MaxDistinctLines, _written.Count);
        _now += PeerRejectionLog.SuppressionPeriodMs;
        _log.Add("later");
        Assert.Equal("later", _written[^1]);
    }
}
