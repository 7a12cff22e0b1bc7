using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace ClusterMonitor.EndToEnd;

/// <summary>
/// A seed and its agents as processes on this machine, with a data folder of their own; looked at with the program that people use.
/// </summary>
internal sealed class MonitoredFleet : IAsyncDisposable
{
    private readonly List<RunningProgram> _programs = [];
    private StatusFeed? _status;

    public MonitoredFleet()
    {
        Folder = Directory.CreateTempSubdirectory("clustermonitor-e2e-").FullName;
        Port = FreePort();
    }

    public string Folder { get; }

    public string Data => Path.Combine(Folder, "data");

    public int Port { get; }

    public string Address => "127.0.0.1:" + Port.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// A port that nobody listens on now, and that the system gives to nobody while its seed is away: Linux hands out those from 32768 on.
    /// </summary>
    public static int FreePort()
    {
        while (true)
        {
            using var listener = new TcpListener(IPAddress.Loopback, Random.Shared.Next(20_000, 32_000));
            try
            {
                listener.Start();
                return ((IPEndPoint)listener.LocalEndpoint).Port;
            }
            catch (SocketException)
            {
                // Somebody has it.
            }
        }
    }

    /// <summary>Starts a seed and waits until it listens: from then on there are certificates for agents.</summary>
    public async Task<RunningProgram> StartSeedAsync(params string[] more)
    {
        var seed = LaunchSeed(more);
        await seed.UntilSaysAsync("Listens on");
        return seed;
    }

    /// <summary>Starts a seed and does not look whether it works.</summary>
    public RunningProgram LaunchSeed(params string[] more) => Add(RunningProgram.Start(
        Programs.Seed,
        Folder,
        ["--headless", "--port", Port.ToString(CultureInfo.InvariantCulture), "--data", Data, "--name", "seed", .. more]));

    /// <summary>A program on a terminal: <c>script</c> (of every Debian) makes one.</summary>
    public RunningProgram StartOnTerminal(string program, params string[] args) => Add(RunningProgram.Start(
        "script",
        Folder,
        "-qec",
        $"exec {string.Join(' ', Programs.Command(program).Concat(args).Select(a => $"'{a}'"))}",
        Path.Combine(Folder, "typescript")));

    /// <summary>Processes of this fleet, whoever started them.</summary>
    public IReadOnlyList<int> Processes(string containing) =>
        [.. Directory.GetDirectories("/proc")
            .Select(d => int.TryParse(Path.GetFileName(d), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0 && CommandLine(pid) is var line && line.Contains(Folder, StringComparison.Ordinal)
                && line.Contains(containing, StringComparison.Ordinal))];

    public RunningProgram StartAgent(string name, params string[] more) => StartAgentWithData(name, Data, more);

    public RunningProgram StartAgentWithData(string name, string data, params string[] more) => Add(RunningProgram.Start(
        Programs.NodeAgent,
        Folder,
        ["--seed", Address, "--data", data, "--name", name, .. more]));

    /// <summary>Starts any of the programs in the fleet's folder.</summary>
    public RunningProgram Start(string program, params string[] args) => Add(RunningProgram.Start(program, Folder, args));

    /// <summary>What a verb of <c>Seed</c> answers, which has to succeed.</summary>
    public Task<string> SeedAsync(params string[] verb) =>
        Wait.AnswerAsync(() => RunningProgram.RunAsync(Programs.Seed, Folder, [.. verb, "--data", Data]));

    public async Task<string> TokenAsync(string role) =>
        (await SeedAsync("token", "create", "--role", role)).Split().First(word => word.StartsWith("cm1.", StringComparison.Ordinal));

    public Task<Ended> TuiAsync(params string[] args) =>
        RunningProgram.RunAsync(Programs.Tui, Folder, [.. args, "--seed", Address, "--data", Data]);

    /// <summary>The fleet as <c>Tui status --json</c> tells it.</summary>
    public async Task<FleetStatus> StatusAsync() => new(await AnswerAsync("status"));

    /// <summary>Waits until the fleet is as wanted.</summary>
    public Task<FleetStatus> UntilAsync(string what, Func<FleetStatus, bool> holds)
    {
        _status ??= new StatusFeed(RunningProgram.Start(Programs.Tui, Folder, [.. StatusFeed.Verb, "--seed", Address, "--data", Data]));
        return _status.UntilAsync(what, holds, () => string.Join("\n", _programs.Select(p => p.Transcript)));
    }

    public Task<FleetStatus> UntilStateAsync(string node, string state) =>
        UntilAsync($"{node} is {state}", s => s.StateOf(node) == state);

    /// <summary>The transitions of a node as <c>Tui events --json</c> tells them, oldest first.</summary>
    public async Task<IReadOnlyList<JsonElement>> EventsAsync(string? node = null) =>
        [.. (await AnswerAsync("events"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => JsonDocument.Parse(l).RootElement)
            .Where(e => node is null || e.GetProperty("node").GetString() == node)];

    public async Task<IReadOnlyList<string>> StatesAsync(string node) =>
        [.. (await EventsAsync(node)).Select(e => e.GetProperty("to").GetString()!)];

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }

        if (_status is not null)
        {
            await _status.DisposeAsync();
        }

        foreach (var pid in Processes(""))
        {
            RunningProgram.KillIfThere(pid);
        }

        Directory.Delete(Folder, recursive: true);
    }

    private Task<string> AnswerAsync(string verb) => Wait.AnswerAsync(() => TuiAsync(verb, "--json"));

    private static string CommandLine(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Replace('\0', ' ');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended since.
            return "";
        }
    }

    private RunningProgram Add(RunningProgram program)
    {
        _programs.Add(program);
        return program;
    }
}
