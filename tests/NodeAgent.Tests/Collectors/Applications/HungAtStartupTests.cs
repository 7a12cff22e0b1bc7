using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>Covers discovered servers that have not responded since the agent started.</summary>
[LinuxOnly]
public sealed class HungAtStartupTests : IDisposable
{
    private const int Pid = 20;

    private readonly DiscoveryHost _host = new();
    private readonly TemporaryFolder _folder = new();

    public void Dispose()
    {
        _host.Dispose();
        _folder.Dispose();
    }

    [FactRequires("redis-server kill")]
    public async Task Suspended_redis_is_down_until_it_resumes()
    {
        var port = ServerProcess.GetFreePort();
        using var server = new ServerProcess(port, "redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--dir", _folder.Path);
        _host.Expose(server, _folder.Path);
        await ApplicationHarness.VerifyHangAtStartupAsync(server, _host, ApplicationOk);
    }

    [Slow]
    [Theory]
    [InlineData("redis-server", 1, false, ApplicationTimedOut, 0)]
    [InlineData("redis-server", 2, false, ApplicationNeedsSetup, double.NaN)]
    [InlineData("redis-server", 2, true, ApplicationUnreachable, 0)]
    [InlineData("mariadbd", 1, false, ApplicationTimedOut, 0)]
    [InlineData("mariadbd", 2, false, ApplicationNeedsSetup, double.NaN)]
    [InlineData("apache2", 1, false, ApplicationTimedOut, 0)]
    [InlineData("nginx", 1, false, ApplicationNeedsSetup, double.NaN)] // Possibly a stream proxy
    [InlineData("nginx", 1, true, ApplicationUnreachable, 0)]
    [InlineData("haproxy", 1, true, ApplicationUnreachable, 0)]
    [InlineData("beam.smp", 1, false, ApplicationNeedsSetup, double.NaN)]
    [InlineData("beam.smp", 1, true, ApplicationUnreachable, 0)]
    [InlineData("pdf-exporter", 1, false, ApplicationNeedsSetup, double.NaN)]
    public async Task Unresponsive_server_is_down_unless_the_port_may_be_wrong(
        string program, int portCount, bool isSuspended, ApplicationState state, double up)
    {
        using var first = new TcpListener(IPAddress.Loopback, 0);
        using var second = new TcpListener(IPAddress.Loopback, 0);
        first.Start();
        second.Start();
        _host.AddProcess(Pid, program, $"{first.LocalEndpoint} {(portCount == 2 ? second.LocalEndpoint : null)}");
        _host.Tree.WithFile($"proc/{Pid}/cmdline", $"{program}\0-s\0rabbit\0boot\0")
            .WithFile($"proc/{Pid}/status", $"Name:\t{program}\nState:\t{(isSuspended ? 'T' : 'S')}\nPPid:\t1\nUid:\t0\t0\t0\t0\n");

        // RabbitMQ and HAProxy keep their timeouts, because they check for a hang within the poll.
        using var agent = new ApplicationHarness(
            "",
            [.. ApplicationCatalog.Types.Select(t => t.Name is "rabbitmq" or "haproxy" ? t : t with { Timeout = TimeSpan.FromSeconds(1) })],
            _host);
        await agent.TickAsync(3);
        Assert.Equal((state, up, up == 0), (agent.Info.State, agent.GetValue("application.up"), agent.Lines[0].HasProblem));
    }

    [Fact]
    public async Task Hung_server_stays_down_after_it_exits_and_is_up_after_a_restart_even_if_it_needs_setup()
    {
        var status = ApplicationStatus.TimedOut(TimeSpan.FromSeconds(5));
        _host.AddProcess(Pid, "cache-server", "127.0.0.1:7001");
        using var agent = await StartAgentAsync((_, _) => throw new ApplicationStatusException(status));
        _host.RemoveProcess(Pid);
        await agent.TickAsync(20);
        Assert.Equal((ApplicationStopped, 0), (agent.Info.State, agent.GetValue("application.up")));

        status = ApplicationStatus.NeedsSetup("TLS is required");
        _host.AddProcess(Pid + 1, "cache-server", "127.0.0.1:7001");
        await agent.TickAsync(20);
        Assert.Equal((ApplicationNeedsSetup, 1), (agent.Info.State, agent.GetValue("application.up")));
    }

    [Fact]
    public async Task Unix_socket_with_a_full_listen_queue_is_down()
    {
        var address = ApplicationAddress.FromSocketPath(_folder.File("server.sock"));
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(address.SocketPath!));
        listener.Listen(0);
        await using var queued = await address.ConnectAsync(tls: null, CancellationToken.None);
        _host.AddProcess(Pid, "cache-server", "127.0.0.1:7001");
        using var agent = await StartAgentAsync((_, token) => address.ProbeAsync(token));
        Assert.Equal((0, "not accepting connections"), (agent.GetValue("application.up"), agent.Reason));
    }

    private async Task<ApplicationHarness> StartAgentAsync(Func<ApplicationReading, CancellationToken, Task> read)
    {
        var type = DelegateReader.CreateType("cache", (_, reading, token) => read(reading, token));
        var agent = new ApplicationHarness("", [type with { MatchesProgram = name => name == "cache-server" }], _host);
        await agent.TickAsync(3);
        return agent;
    }
}
