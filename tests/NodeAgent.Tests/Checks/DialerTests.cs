using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class DialerTests
{
    [Fact]
    public async Task Succeeds_when_the_port_accepts_connections()
    {
        await using var server = new LoopbackServer((_, _) => Task.CompletedTask);
        var result = await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Tcp, $"web.test:{server.Port}")).AssertPassedAsync();
        Assert.InRange(result.Phases.ConnectUs, 1, result.Phases.TotalUs);
    }

    [Fact]
    public async Task Fails_when_the_connection_is_refused()
    {
        // Binding without listening reserves the port and causes connections to be refused.
        using var boundSocket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        boundSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)boundSocket.LocalEndPoint!).Port;
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Tcp, $"127.0.0.1:{port}"))
            .AssertFailedAsync("connect failed: connection refused");
    }

    [Fact]
    public async Task Tries_the_next_address_when_a_connection_fails()
    {
        await using var server = new LoopbackServer((_, _) => Task.CompletedTask);
        await ProbeHelpers.ProbeAsync(
            ProbeHelpers.CreateTask(CheckKind.Tcp, $"web.test:{server.Port}"),
            resolver: _ => [IPAddress.IPv6Loopback, IPAddress.Parse("127.0.0.2"), IPAddress.Loopback]).AssertPassedAsync();
    }

    [Theory]
    [InlineData(SocketError.ConnectionRefused, SocketError.NetworkUnreachable)]
    [InlineData(SocketError.NetworkUnreachable, SocketError.ConnectionRefused)]
    public async Task Reports_the_most_specific_error_when_all_addresses_fail(SocketError firstError, SocketError secondError)
    {
        var errors = new Queue<SocketError>([firstError, secondError]);
        await ProbeHelpers.ProbeWithConnectorAsync(
            ProbeHelpers.CreateTask(CheckKind.Tcp, "web.test:80"),
            resolver: _ => [IPAddress.Loopback, IPAddress.IPv6Loopback],
            connector: (_, _) => Task.FromException<Socket>(new SocketException((int)errors.Dequeue())))
            .AssertFailedAsync("connect failed: connection refused");
        Assert.Empty(errors);
    }

    [Fact]
    public async Task Unresponsive_address_does_not_block_the_next_address()
    {
        // Linux drops new connection attempts when the accept queue is full.
        using var saturatedListener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await using var server = new LoopbackServer((_, _) => Task.CompletedTask);
        saturatedListener.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), server.Port));
        saturatedListener.Listen(0);
        using var queuedClient = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await queuedClient.ConnectAsync(saturatedListener.LocalEndPoint!);
        var result = await ProbeHelpers.ProbeAsync(
            ProbeHelpers.CreateTask(CheckKind.Tcp, $"web.test:{server.Port}"),
            resolver: _ => [IPAddress.Parse("127.0.0.2"), IPAddress.Loopback])
            .AssertPassedAsync();
        Assert.InRange(result.Phases.ConnectUs, 240_000, 20_000_000);
    }

    [Fact]
    public async Task Fails_when_the_host_name_is_not_found()
    {
        await ProbeHelpers.ProbeAsync(
            ProbeHelpers.CreateTask(CheckKind.Tcp, "web.test:80"), resolver: _ => throw new SocketException((int)SocketError.HostNotFound))
            .AssertFailedAsync("DNS lookup failed: no such host");
    }

    [Fact]
    public async Task Name_resolution_is_limited_by_the_check_timeout()
    {
        using var release = new ManualResetEventSlim();
        var task = ProbeHelpers.CreateTask(CheckKind.Tcp, "web.test:80", t => t.TimeoutMs = 100);
        var result = await ProbeHelpers.ProbeAsync(task, resolver: _ =>
        {
            release.Wait(TimeSpan.FromSeconds(30));
            return [];
        });
        release.Set();
        Assert.Equal("DNS lookup timed out after 0.1s", result.Reason);
    }

    [Theory]
    [InlineData("no port", "must have a valid host; expected HOST:PORT, such as 10.0.0.5:4053, seed.example:4053 or [::1]:4053")]
    [InlineData("web.test", "must include a port, such as web.test:4053")]
    public async Task Check_is_skipped_when_the_target_is_invalid(string target, string expectedError) =>
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Tcp, target))
            .AssertSkippedAsync($"invalid target \"{target}\": {expectedError}");
}
