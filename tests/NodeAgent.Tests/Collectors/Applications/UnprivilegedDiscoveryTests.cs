using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>Uses real sockets, users and cgroups. The reader reports its addresses instead of connecting to them.</summary>
public sealed class UnprivilegedDiscoveryTests : IDisposable
{
    private const string Tools = "root setpriv redis-server";
    private const int RootUserId = 0;

    private static readonly int UserId = 1_000_000 + Environment.ProcessId;
    private static readonly string CgroupRoot = Directory.Exists("/sys/fs/cgroup/unified") ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";

    private readonly DiscoveryHost _host = new() { IsPrivileged = false };
    private readonly TemporaryFolder _folder = new();
    private readonly List<ServerProcess> _servers = [];
    private readonly HashSet<string> _cgroups = [];

    public UnprivilegedDiscoveryTests() => Directory.CreateSymbolicLink($"{_host.Root}/proc/self", $"/proc/{Environment.ProcessId}");

    public void Dispose()
    {
        foreach (var server in _servers)
        {
            server.Dispose();
        }

        _host.Dispose();
        _folder.Dispose();
        foreach (var cgroup in _cgroups.ToList())
        {
            Directory.Delete(cgroup);
        }
    }

    [FactRequires(Tools)]
    public async Task Server_is_identified_by_user_ID_unless_another_process_already_runs_as_that_user()
    {
        var port = StartServer(UserId, socketName: "first.sock");
        using var agent = await StartAgentAsync();
        Assert.Equal($"127.0.0.1:{port} first.sock", agent.Info.Address);

        StartServer(UserId, socketName: "second.sock");
        await agent.TickAsync(62);
        Assert.Equal([$"127.0.0.1:{port} first.sock", ""], agent.Lines.Select(line => line.Application.Address));
        Assert.Equal([ApplicationOk, ApplicationNeedsSetup], agent.Lines.Select(line => line.Application.State));
    }

    [FactRequires(Tools + " own-mounts")]
    public async Task Root_server_is_identified_only_by_an_exclusive_cgroup()
    {
        var exclusive = StartServer(RootUserId, "exclusive");
        var nonRoot = StartServer(UserId, "shared", "user.sock");
        StartServer(RootUserId, "shared");
        StartServer(RootUserId);
        using var agent = await StartAgentAsync();
        AssertAddresses(agent, $"127.0.0.1:{exclusive}", $"127.0.0.1:{nonRoot} user.sock", "", "");
    }

    [FactRequires(Tools + " own-mounts")]
    public async Task Servers_of_one_user_are_identified_by_cgroup_and_postgres_sockets_by_port()
    {
        var first = StartServer(UserId, "first", ".s.PGSQL.PORT");
        var second = StartServer(UserId, "second");
        using var agent = await StartAgentAsync();
        AssertAddresses(agent, $"127.0.0.1:{first} .s.PGSQL.{first}", $"127.0.0.1:{second}");
    }

    private static void AssertAddresses(ApplicationHarness agent, params string[] expected) => Assert.Equal(
        expected.Order(StringComparer.Ordinal), agent.Lines.Select(line => line.Application.Address).Order(StringComparer.Ordinal));

    private int StartServer(int userId, string? cgroup = null, string socketName = "PORT.sock")
    {
        var port = ServerProcess.GetFreePort();
        var socket = _folder.File(socketName.Replace("PORT", $"{port}", StringComparison.Ordinal));
        var joinCgroup = cgroup is null ? "" : $"echo $$ >{CreateCgroup(cgroup)}/cgroup.procs && ";
        ServerProcess.Run("chown", $"{UserId}", _folder.Path);
        var server = new ServerProcess(port, "sh", "-c", $"{joinCgroup}exec setpriv --reuid={userId} "
            + $"redis-server --bind 127.0.0.1 --port {port} --dir {_folder.Path} --unixsocket {socket}");
        _servers.Add(server);

        // Redis responds only after it has opened all of its sockets.
        ServerProcess.Run("redis-cli", "-p", $"{port}", "ping");
        Directory.CreateSymbolicLink($"{_host.Root}/proc/{server.Pid}", $"/proc/{server.Pid}");
        return port;
    }

    private string CreateCgroup(string suffix)
    {
        var name = $"clustermonitor-test-{Environment.ProcessId}-{suffix}";
        var directory = Directory.CreateDirectory($"{CgroupRoot}/{name}").FullName;
        if (_cgroups.Add(directory))
        {
            Directory.CreateSymbolicLink($"{_host.Root}/sys/fs/cgroup/{name}", directory);
        }

        return directory;
    }

    private async Task<ApplicationHarness> StartAgentAsync()
    {
        var type = DelegateReader.CreateType("cache", (target, reading, _) =>
        {
            reading.Address = string.Join(' ', target.Addresses.Select(address => Path.GetFileName($"{address}")));
            return Task.CompletedTask;
        });
        var agent = new ApplicationHarness("", [type with { MatchesProgram = name => name == "redis-server" }], _host);
        await agent.TickAsync(3);
        return agent;
    }
}
