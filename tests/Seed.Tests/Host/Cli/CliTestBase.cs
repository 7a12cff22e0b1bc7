using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Base class for tests that run <c>clustermonitor</c> commands in process against a running seed.</summary>
public abstract class CliTestBase : DataFolderTestBase, IAsyncLifetime
{
    private SeedLock? _lock;
    private Task? _stopTask;

    private protected SeedHost Host { get; private set; } = null!;

    /// <summary>Gets the environment variables that configure the seed. A derived constructor can change them.</summary>
    private protected Dictionary<string, string> SeedEnvironment { get; } = new()
    {
        ["MONITOR_SEED_PORT"] = "0",
        ["MONITOR_SEED_AGENT"] = "off",
        [DiscoveryOptOut.Variable] = "off",
    };

    public virtual async Task InitializeAsync()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        _lock = SeedLock.TryAcquire(Folder, out _)!;
        var settings = SettingsLoader.Load(SeedEnvironment, HoconObject.Empty);
        Host = await SeedHost.StartAsync(
            ConfigureSeed(TestSeed.CreateOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(1))),
            ProgramLog.CreateForStandardError(TestCli.CreateContext(), settings),
            TestSeed.IgnoreEvents with { OnListening = _lock.WriteAddress });
    }

    public virtual async Task DisposeAsync()
    {
        await StopSeedAsync();
        await Host.DisposeAsync();
        _lock?.Dispose();
    }

    protected Task StopSeedAsync() => _stopTask ??= Host.StopAsync();

    /// <summary>Stops the seed and releases its lock, as the exit of its process does.</summary>
    protected async Task ReleaseDataDirectoryAsync()
    {
        await StopSeedAsync();
        _lock?.Dispose();
    }

    private protected virtual SeedOptions ConfigureSeed(SeedOptions options) => options;

    private protected Task<(int Code, string Output, string Error)> RunAsync(params string[] args) => RunAsync(args, terminalInput: null);

    /// <param name="terminalInput">The responses to prompts, or null to run without a terminal.</param>
    private protected Task<(int Code, string Output, string Error)> RunAsync(string[] args, Queue<string>? terminalInput) =>
        TestCli.RunAsync(args, terminalInput, new() { ["MONITOR_DATA"] = Folder.Path });

    /// <summary>Runs a command that must succeed and returns its standard output.</summary>
    private protected async Task<string> RunSuccessfullyAsync(params string[] args)
    {
        var (code, output, error) = await RunAsync(args);
        Assert.True(code == ExitCodes.Success, $"exit code {code}: {error}");
        return output;
    }
}
