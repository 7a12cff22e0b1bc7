using System.Net;
using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public abstract class SnmpTestBase : IAsyncLifetime
{
    /// <summary>The timeout for tests that expect a request to time out.</summary>
    protected static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(2);

    private SnmpDevicePoller? _poller;

    /// <summary>Gets the manual clock used for elapsed time. Timers still run in real time.</summary>
    protected ManualTimeProvider Clock { get; } = new(DateTimeOffset.UnixEpoch);

    private protected FakeSnmpDevice Device { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Device.DisposeAsync();

    private protected static long GetValue(SnmpPollResult result, string series) =>
        Assert.Single(result.Series, s => s.Descriptor.ToString() == series).Value;

    private protected static long GetReceived(SnmpPollResult result, string port) =>
        GetValue(result, $"system.network.io{{device={port},direction=receive}}");

    private protected static string[] GetDevices(SnmpPollResult result, string metric = "hw.network.up") =>
        [.. result.Series.Where(s => s.Descriptor.Name == metric).Select(s => s.Descriptor.Attribute("device")!)];

    private protected static string GetActiveStates(SnmpPollResult result) => string.Join(
        ' ',
        result.Series.Where(s => s is { Descriptor.Name: "hw.status" or "hw.printer.status", Value: 1 })
            .Select(s => s.Descriptor.Attribute("state")));

    private protected void UseTarget(SnmpTarget target) => _poller = new SnmpDevicePoller(target, Clock);

    /// <summary>Advances the clock and polls.</summary>
    private protected Task<SnmpPollResult> PollAsync(int seconds = 30, CancellationToken cancellationToken = default)
    {
        Clock.Advance(TimeSpan.FromSeconds(seconds));
        _poller ??= new SnmpDevicePoller(Device.Target, Clock);
        return _poller.PollAsync(IPAddress.Loopback, cancellationToken);
    }

    private protected Task<TimeSpan?> PingAsync() => _poller!.PingAsync(IPAddress.Loopback, CancellationToken.None);

    private protected async Task AssertPollFailsAsync(SnmpFailure failure, string reason)
    {
        var exception = await Assert.ThrowsAsync<SnmpException>(() => PollAsync());
        Assert.Contains(reason, exception.Message, StringComparison.Ordinal);
        Assert.Equal(failure, exception.Failure);
        Assert.DoesNotContain("secret", exception.Message, StringComparison.Ordinal);
    }
}
