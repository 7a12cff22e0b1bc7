using System.Globalization;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>
/// Simulates a seed host and several agent hosts with network namespaces. Each agent host has a dedicated link to the seed and, initially,
/// no route to the other hosts. Requires root and iproute2.
/// </summary>
internal sealed class NamespaceNetwork : IAsyncDisposable
{
    private static int s_instanceCount;

    // The prefix must be unique because tests run in parallel, and short because interface names are limited to 15 characters.
    private readonly string _prefix = string.Create(
        CultureInfo.InvariantCulture, $"cm{Environment.ProcessId}{(char)('a' + Interlocked.Increment(ref s_instanceCount))}");
    private readonly List<RunningProgram> _programs = [];
    private readonly int _agentHostCount;
    private SharedProcess? _commands;
    private StatusFeed? _statusFeed;

    private NamespaceNetwork(int agentHostCount) => _agentHostCount = agentHostCount;

    /// <summary>The root directory that contains one data directory per host.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("clustermonitor-e2e-").FullName;

    private SharedProcess Commands => _commands ??= new SharedProcess("ip", "netns", "exec", GetNamespaceName(0));

    /// <param name="agentHostCount">The number of hosts in addition to the seed host.</param>
    public static async Task<NamespaceNetwork> CreateAsync(int agentHostCount = 2)
    {
        var network = new NamespaceNetwork(agentHostCount);
        await network.RunIpAsync("netns", "add", network.GetNamespaceName(0));
        await network.RunIpAsync("-n", network.GetNamespaceName(0), "link", "set", "lo", "up");
        for (var host = 1; host <= agentHostCount; host++)
        {
            var (seedInterface, hostInterface) = ($"{network._prefix}s{host}", $"{network._prefix}m{host}");
            await network.RunIpAsync("netns", "add", network.GetNamespaceName(host));
            await network.RunIpAsync(
                "link",
                "add",
                seedInterface,
                "netns",
                network.GetNamespaceName(0),
                "type",
                "veth",
                "peer",
                "name",
                hostInterface,
                "netns",
                network.GetNamespaceName(host));
            await network.RunIpAsync("-n", network.GetNamespaceName(0), "addr", "add", $"10.77.{host}.1/30", "dev", seedInterface);
            await network.RunIpAsync("-n", network.GetNamespaceName(host), "addr", "add", $"10.77.{host}.2/30", "dev", hostInterface);
            await network.RunIpAsync("-n", network.GetNamespaceName(0), "link", "set", seedInterface, "up");
            await network.RunIpAsync("-n", network.GetNamespaceName(host), "link", "set", hostInterface, "up");
            await network.RunIpAsync("-n", network.GetNamespaceName(host), "link", "set", "lo", "up");
        }

        return network;
    }

    /// <summary>Makes the host reachable from all other hosts by routing through the seed host.</summary>
    public async Task AddRoutesToAsync(int host)
    {
        await RunIpAsync("netns", "exec", GetNamespaceName(0), "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward");
        await RunIpAsync("-n", GetNamespaceName(host), "route", "add", "default", "via", $"10.77.{host}.1");
        for (var other = 1; other <= _agentHostCount; other++)
        {
            if (other != host)
            {
                await RunIpAsync("-n", GetNamespaceName(other), "route", "add", $"10.77.{host}.0/30", "via", $"10.77.{other}.1");
            }
        }
    }

    /// <summary>Makes one target host unreachable from the specified host without affecting other routes.</summary>
    public Task BlockRouteAsync(int host, int targetHost) =>
        RunIpAsync("-n", GetNamespaceName(host), "route", "replace", "unreachable", $"10.77.{targetHost}.0/30");

    /// <summary>Brings the link between the host and the seed host up or down.</summary>
    public Task SetLinkStateAsync(int host, bool isUp) =>
        RunIpAsync("-n", GetNamespaceName(0), "link", "set", $"{_prefix}s{host}", isUp ? "up" : "down");

    /// <summary>
    /// Joins an agent using the command printed by <c>join-token create</c>. The address is replaced because the seed has a different
    /// address on each link.
    /// </summary>
    public async Task<RunningProgram> JoinAsync(int host)
    {
        var joinCommand = (await QueryAsync(Programs.Seed, "join-token", "create")).Trim().Split(' ');
        Assert.Equal(["clustermonitor", "agent", "join"], joinCommand[..3]);
        return Start(
            host,
            Programs.NodeAgent,
            ["agent", "join", $"10.77.{host}.1:4053", .. joinCommand[4..], "--data", GetDataDirectory(host), "--name", $"machine{host}"]);
    }

    /// <summary>Starts a seed that listens on all interfaces.</summary>
    public async Task<RunningProgram> StartSeedAsync()
    {
        var seed = Start(0, Programs.Seed, "--headless", "--host", "0.0.0.0", "--data", GetDataDirectory(0), "--name", "seed");
        await seed.WaitForOutputAsync("Listening on");
        return seed;
    }

    public string GetDataDirectory(int host) => Path.Combine(Folder, $"disk{host}");

    /// <summary>Starts a program on the specified host. Host 0 is the seed host.</summary>
    public RunningProgram Start(int host, string program, params string[] args)
    {
        var started = RunningProgram.Start(
            "ip", Folder, ["netns", "exec", GetNamespaceName(host), .. Programs.GetCommand(program), .. args]);
        _programs.Add(started);
        return started;
    }

    /// <summary>Runs a program on the seed host and waits for it to exit.</summary>
    public Task<ProgramResult> RunAsync(string program, params string[] args) =>
        Commands.RunAsync(program, Folder, [.. args, "--data", GetDataDirectory(0)]);

    /// <summary>Runs a program on the seed host, retrying until it succeeds, and returns its standard output.</summary>
    public Task<string> QueryAsync(string program, params string[] args) => Wait.ForSuccessAsync(() => RunAsync(program, args));

    public Task<FleetStatus> WaitForAsync(string description, Func<FleetStatus, bool> predicate)
    {
        _statusFeed ??= new StatusFeed(Commands.Start(Programs.Tui, Folder, [.. StatusFeed.Arguments, "--data", GetDataDirectory(0)]));
        return _statusFeed.WaitForAsync(description, predicate, () => string.Join("\n", _programs.Select(p => p.Transcript)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }

        if (_commands is not null)
        {
            await _commands.DisposeAsync();
        }

        for (var host = 0; host <= _agentHostCount; host++)
        {
            await RunIpAsync("netns", "del", GetNamespaceName(host));
        }

        Directory.Delete(Folder, recursive: true);
    }

    private string GetNamespaceName(int host) => $"{_prefix}-{host}";

    private async Task RunIpAsync(params string[] args) => (await RunningProgram.RunAsync("ip", Folder, args)).GetOutputOrThrow();
}
