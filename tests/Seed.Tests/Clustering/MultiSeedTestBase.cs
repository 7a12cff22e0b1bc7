using System.Diagnostics;
using System.Text.Json.Nodes;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Starts and queries several seeds in one process.</summary>
public abstract class MultiSeedTestBase : DataFolderTestBase
{
    private protected const string StoreVariable = "MONITOR_SEED_STORE";

    private protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentStringWriter _log = new();

    private protected bool HasWebServer { get; set; }

    private protected string GetLog() => _log.ToString();

    private protected DataFolder GetDataFolder(string name) => new(Path.Combine(Folder.Path, name));

    private protected async Task<SeedHost> StartAsync(string name, params (string Key, string Value)[] environment)
    {
        var settings = LoadSettings([("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), .. environment]);
        var folder = GetDataFolder(name);
        folder.CreateSubdirectory(folder.SeedDirectory);
        var options = TestSeed.CreateOptions(
            JoinSeedCommand.ApplySavedSettings(folder, settings), folder, name, TimeProvider.System, new Random(name[0])) with
        {
            Seeds = new SeedRosterStore(SeedRosterStore.Read(folder.SeedListFile)),
            Web = HasWebServer ? Seed.Web.WebSettings.From(settings, folder, TimeProvider.System)! with { Port = 0 } : null,
        };
        try
        {
            return await TestSeed.StartAsync(options, ProgramLog.CreateForStandardError(CreateContext(TextWriter.Null), settings));
        }
        catch (UserError e)
        {
            // Some startup errors only refer to the log, so attach it to the test failure.
            throw new UserError(e.Message, new InvalidOperationException($"Seed log:\n{_log}", e)) { ExitCode = e.ExitCode };
        }
    }

    private protected async Task RunAgentAsync(HostPort seed, CancellationToken stop, Action<AgentState>? onCreated = null)
    {
        var settings = LoadSettings(
            ("MONITOR_DATA", GetDataFolder("a").Path), ("MONITOR_NAME", "web"), ("MONITOR_AGENT_SEEDS", seed.ToString()));
        using var identity = AgentIdentity.Open(GetDataFolder("a"), "web", new Random(2));
        using var state = AgentCommand.CreateState(AgentOptions.FromSettings(settings, "web"), identity, TimeProvider.System, _ => { });
        onCreated?.Invoke(state);
        await new AgentHost(
            AgentOptions.FromSettings(settings, "web"), state, new AgentEnvironment(TimeProvider.System, new Random(3), null))
            .RunAsync(stop);
    }

    /// <summary>Returns true if the seed reports the node as up and has metrics for it.</summary>
    private protected async Task<bool> IsSampledAsync(SeedHost seed, string folder)
    {
        var nodes = await QueryAsync(seed, folder, "node", "list", "--json");
        var web = nodes?.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)
            .FirstOrDefault(node => (string?)node["name"] == "web");
        return (string?)web?["state"] == "up" && web["metrics"]!["load1"] is not null;
    }

    /// <summary>Returns the command output, or null if the command fails, for example while the singleton is moving.</summary>
    private protected async Task<string?> QueryAsync(SeedHost seed, string folder, params string[] command)
    {
        using var output = new StringWriter { NewLine = "\n" };
        string[] arguments = [.. command, "--seed", seed.Address.ToString(), "--data", GetDataFolder(folder).Path];
        return await ClientCommands.Build(CreateContext(output)).RunAsync(arguments) == ExitCodes.Success ? output.ToString() : null;
    }

    private protected async Task<string> RunAsync(string folder, params string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var code = await SeedCommands.Build(CreateContext(output)).RunAsync([.. arguments, "--data", GetDataFolder(folder).Path]);
        Assert.True(code == ExitCodes.Success, _log.ToString());
        return output.ToString();
    }

    private protected ProgramContext CreateContext(TextWriter output) => new(
        "test", output, _log, TimeProvider.System, new Random(4), new Dictionary<string, string>(), TerminalStatus.None);

    private static MonitorSettings LoadSettings(params (string Key, string Value)[] environment) =>
        TestSeed.WithoutDiscovery(SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty));

    private protected async Task WaitUntilAsync(string description, Func<Task<bool>> condition)
    {
        var stopwatch = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(300));
        while (!await condition())
        {
            Assert.True(stopwatch.Elapsed < Timeout, $"Timed out after {Timeout.TotalSeconds}s waiting until {description}\n{_log}");
            await timer.WaitForNextTickAsync();
        }
    }

    private protected async Task<string> CreateJoinTokenAsync(SeedHost first, string role)
    {
        // The join command contains the port that `seed run` records, and these seeds are started without it.
        using var seedLock = SeedLock.TryAcquire(GetDataFolder("a"), out _)!;
        seedLock.WriteAddress(first.Address);
        return (await RunAsync("a", "join-token", "create", "--role", role)).Trim().Split(' ')[^1];
    }

    private protected async Task JoinAsync(string name, SeedHost first)
    {
        var token = await CreateJoinTokenAsync(first, "seed");
        await RunAsync(name, "seed", "join", first.Address.ToString(), "--token", token, "--name", name, "--host", "127.0.0.1", "--no-run");
    }

    private protected Task WaitForMemberCountAsync(SeedHost seed, int count) => WaitUntilAsync(
        $"the cluster has {count} member(s)",
        () => Task.FromResult(Cluster.Get(seed.System).State.Members is var members
            && members.Count == count && members.All(m => m.Status == MemberStatus.Up)));
}
