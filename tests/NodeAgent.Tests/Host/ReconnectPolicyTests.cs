using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Tests.Host;

public sealed class ReconnectPolicyTests
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly List<string> _restartReasons = [];

    [Theory]
    [InlineData(UplinkReport.SeedReplaced)]
    [InlineData(UplinkReport.SeedTerminated)]
    internal void Restarts_immediately_when_the_seed_has_stopped_or_been_replaced(UplinkReport report)
    {
        var policy = CreatePolicy();
        policy.OnUplinkReport(UplinkReport.Accepted);
        Assert.False(policy.IsClusterTerminated);
        policy.OnUplinkReport(report);
        Assert.Single(_restartReasons);
        Assert.True(policy.IsClusterTerminated);
    }

    [Fact]
    public void Restarts_only_after_the_seed_has_been_lost_for_one_minute()
    {
        var policy = CreatePolicy();
        policy.OnUplinkReport(UplinkReport.Accepted);
        policy.OnUplinkReport(UplinkReport.ConnectionLost);
        _clock.Advance(TimeSpan.FromSeconds(59));
        policy.OnUplinkReport(UplinkReport.HandshakeUnanswered);
        policy.OnUplinkReport(UplinkReport.Accepted);
        _clock.Advance(TimeSpan.FromSeconds(59));
        policy.OnUplinkReport(UplinkReport.ConnectionLost);
        policy.OnUplinkReport(UplinkReport.HandshakeUnanswered);
        Assert.Empty(_restartReasons);
        _clock.Advance(TimeSpan.FromSeconds(61));
        policy.OnUplinkReport(UplinkReport.HandshakeUnanswered);
        Assert.Single(_restartReasons);
    }

    [Fact]
    public void Restarts_after_one_minute_without_a_response_and_counts_a_refusal_as_a_response()
    {
        var (unanswered, refused) = (CreatePolicy(), CreatePolicy());
        _clock.Advance(TimeSpan.FromSeconds(61));
        refused.OnUplinkReport(UplinkReport.Refused);
        refused.OnUplinkReport(UplinkReport.HandshakeUnanswered);
        Assert.Empty(_restartReasons);
        unanswered.OnUplinkReport(UplinkReport.HandshakeUnanswered);
        Assert.Single(_restartReasons);
    }

    [Fact]
    public void Backoff_grows_from_zero_to_about_ten_seconds()
    {
        var random = new Random(1);
        var delays = Enumerable.Range(0, 12).Select(attempts => ReconnectPolicy.GetDelay(attempts, random).TotalSeconds).ToList();
        Assert.Equal(0, delays[0]);
        Assert.InRange(delays[1], 0.4, 0.6);
        Assert.InRange(delays[^1], 8, 12);
    }

    private ReconnectPolicy CreatePolicy() => new(_clock, _restartReasons.Add);
}
