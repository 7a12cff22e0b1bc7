using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>
/// Runs a seed and its agents as local processes in a temporary data directory, and observes them through the <c>Tui</c> command line.
/// </summary>
internal sealed class MonitoredFleet : IAsyncDisposable
{
    private static readonly ConcurrentDictionary<int, bool> AssignedPorts = [];

    private readonly List<ProgramRun> _programs = [];
    private StatusFeed? _statusFeed;

    public MonitoredFleet()
    {
        Folder = Directory.CreateTempSubdirectory("clustermonitor-e2e-").FullName;
        Port = GetFreePort();
    }

    public string Folder { get; }

    public string Data => Path.Combine(Folder, "data");

    public int Port { get; }

    public string Address => "127.0.0.1:" + Port.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns an unused port below the Linux ephemeral range (32768 and up), so that the kernel does not assign it to another socket while
    /// the seed restarts. No port is returned twice, because a port appears unused until its program has started.
    /// </summary>
    public static int GetFreePort()
    {
        while (true)
        {
            var port = Random.Shared.Next(20_000, 32_000);
            if (!AssignedPorts.TryAdd(port, true))
            {
                continue;
            }

            using var listener = new TcpListener(IPAddress.Loopback, port);
            try
            {
                listener.Start();
                return port;
            }
            catch (SocketException)
            {
                // The port is in use; try another one.
            }
        }
    }

    /// <summary>Starts a seed and waits until it is listening, at which point the agent certificates exist.</summary>
    public async Task<RunningProgram> StartSeedAsync(params string[] extraArgs)
    {
        var seed = LaunchSeed(extraArgs);
        await seed.WaitForOutputAsync("Listening on");
        return seed;
    }

    /// <summary>Starts a seed without waiting for it to become ready.</summary>
    public RunningProgram LaunchSeed(params string[] extraArgs) => Start(Programs.Seed, GetSeedArguments(extraArgs));

    /// <summary>Starts a seed in the <see cref="SharedProcess"/> and waits until it is listening. This seed cannot be killed.</summary>
    public async Task<ProgramRun> StartHostedSeedAsync(params string[] extraArgs)
    {
        var seed = Track(SharedProcess.Default.Start(Programs.Seed, Folder, GetSeedArguments(extraArgs)));
        await seed.WaitForOutputAsync("Listening on");
        return seed;
    }

    /// <summary>Joins and starts another seed, whose data directory is NAME in <see cref="Folder"/>.</summary>
    public async Task<RunningProgram> JoinSeedAsync(string name, string config, params string[] extraArgs)
    {
        var data = Path.Combine(Folder, name);
        await File.WriteAllTextAsync(data + ".conf", config);
        string[] options = ["--name", name, "--data", data, "--config", data + ".conf"];

        // An attempt that times out may have used its token.
        var result = await Wait.ForAsync(
            $"seed {name} joins",
            async () => await RunHostedAsync(
                Programs.Seed, ["seed", "join", Address, "--token", await CreateTokenAsync("seed"), "--no-run", .. options]),
            attempt => !attempt.Error.Contains("no response from seed", StringComparison.Ordinal));
        Assert.True(result.ExitCode == 0, result.Error + string.Join('\n', _programs.Select(p => p.Transcript)));
        var seed = Start(Programs.Seed, ["--headless", .. options, .. extraArgs]);
        await seed.WaitForOutputAsync($"data in {data}");
        return seed;
    }

    /// <summary>Starts a program on a pseudo-terminal allocated by <c>script</c>, which every Debian installation includes.</summary>
    public RunningProgram StartOnTerminal(string program, params string[] args) => Track(RunningProgram.Start(
        "script",
        Folder,
        "-qec",
        $"exec {string.Join(' ', Programs.GetCommand(program).Concat(args).Select(a => $"'{a}'"))}",
        Path.Combine(Folder, "typescript")));

    /// <summary>
    /// Returns the IDs of matching processes whose command line references this fleet's directory, including those that were started
    /// indirectly.
    /// </summary>
    public IReadOnlyList<int> FindProcessIds(string commandLineFilter) =>
        [.. Directory.GetDirectories("/proc")
            .Select(d => int.TryParse(Path.GetFileName(d), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0 && ReadCommandLine(pid) is var line && line.Contains(Folder, StringComparison.Ordinal)
                && line.Contains(commandLineFilter, StringComparison.Ordinal))];

    public RunningProgram StartAgent(string name, params string[] extraArgs) => StartAgentWithData(name, Data, extraArgs);

    public RunningProgram StartAgentWithData(string name, string data, params string[] extraArgs) => Track(RunningProgram.Start(
        Programs.NodeAgent,
        Folder,
        ["--seed", Address, "--data", data, "--name", name, .. extraArgs]));

    /// <summary>Starts a program in the fleet's directory and stops it when the fleet is disposed.</summary>
    public RunningProgram Start(string program, params string[] args) => Track(RunningProgram.Start(program, Folder, args));

    /// <summary>Stops a program when the fleet is disposed.</summary>
    public T Track<T>(T program)
        where T : ProgramRun
    {
        _programs.Add(program);
        return program;
    }

    /// <summary>Runs a command in the <see cref="SharedProcess"/>.</summary>
    public Task<ProgramResult> RunHostedAsync(string program, params string[] args) =>
        SharedProcess.Default.RunAsync(program, Folder, args);

    /// <summary>Runs a <c>clustermonitor</c> command in the <see cref="SharedProcess"/>.</summary>
    public Task<ProgramResult> RunCommandAsync(params string[] args) =>
        RunHostedAsync(Programs.Seed, [.. args, "--data", Data]);

    /// <summary>Runs a <c>clustermonitor</c> command, retrying until it succeeds, and returns its standard output.</summary>
    public Task<string> RunSeedCommandAsync(params string[] args) => Wait.ForSuccessAsync(() => RunCommandAsync(args));

    public async Task<string> CreateTokenAsync(string role) =>
        (await RunSeedCommandAsync("join-token", "create", "--role", role)).Split()
            .First(word => word.StartsWith("cm1.", StringComparison.Ordinal));

    /// <summary>Runs a <c>Tui</c> command in the <see cref="SharedProcess"/>, which is cheap enough for polling.</summary>
    public Task<ProgramResult> QueryAsync(params string[] args) =>
        RunHostedAsync(Programs.Tui, [.. args, "--seed", Address, "--data", Data]);

    /// <summary>Runs a <c>Tui</c> command in its own process.</summary>
    public Task<ProgramResult> RunTuiAsync(params string[] args) =>
        RunningProgram.RunAsync(Programs.Tui, Folder, [.. args, "--seed", Address, "--data", Data]);

    /// <summary>Returns a snapshot of the fleet.</summary>
    public async Task<FleetStatus> GetStatusAsync() => new(await Wait.ForSuccessAsync(() => QueryAsync("fleet")));

    /// <summary>Waits until the fleet status satisfies the predicate.</summary>
    public Task<FleetStatus> WaitForAsync(string description, Func<FleetStatus, bool> predicate)
    {
        _statusFeed ??= new StatusFeed(
            SharedProcess.Default.Start(Programs.Tui, Folder, [.. StatusFeed.Arguments, "--seed", Address, "--data", Data]));
        return _statusFeed.WaitForAsync(description, predicate, () => string.Join("\n", _programs.Select(p => p.Transcript)));
    }

    public Task<FleetStatus> WaitForStateAsync(string node, string state) =>
        WaitForAsync($"{node} is {state}", s => s.GetState(node) == state);

    /// <summary>Returns the events from <c>event list --json</c>, oldest first, optionally filtered by node.</summary>
    public async Task<IReadOnlyList<JsonElement>> GetEventsAsync(string? node = null) =>
        [.. (await Wait.ForSuccessAsync(() => QueryAsync("event", "list", "--json")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => JsonDocument.Parse(l).RootElement)
            .Where(e => node is null || e.GetProperty("node").GetString() == node)];

    public async Task<IReadOnlyList<string>> GetStateHistoryAsync(string node) =>
        [.. (await GetEventsAsync(node)).Select(e => e.GetProperty("to").GetString()!)];

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_programs.Select(program => program.DisposeAsync().AsTask())
            .Append(_statusFeed?.DisposeAsync().AsTask() ?? Task.CompletedTask));

        foreach (var pid in FindProcessIds(""))
        {
            RunningProgram.KillIfRunning(pid);
        }

        Directory.Delete(Folder, recursive: true);
    }

    private string[] GetSeedArguments(string[] extraArgs) =>
        ["--headless", "--port", Port.ToString(CultureInfo.InvariantCulture), "--data", Data, "--name", "seed", .. extraArgs];

    private static string ReadCommandLine(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Replace('\0', ' ');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited.
            return "";
        }
    }
}
