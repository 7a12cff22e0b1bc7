using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests;

internal static class TestSeed
{
    public static SeedHostEvents IgnoreEvents { get; } = new(OnListening: _ => { }, OnReady: _ => { });

    /// <summary>Creates options for a seed that has no web server or outputs and does not depend on the host's environment.</summary>
    public static SeedOptions CreateOptions(MonitorSettings settings, DataFolder folder, string name, TimeProvider time, Random random) =>
        new(settings, folder, name, new ClockMonitor(time), random)
        {
            GetEnvironmentVariable = _ => null,
            GetDiskUsage = () => double.NaN,
            Seeds = new SeedRosterStore(SeedRoster.Empty),
            Web = null,
        };

    public static Task<SeedHost> StartAsync(SeedOptions options, ProgramLog log) =>
        SeedHost.StartAsync(options with { Settings = WithoutDiscovery(options.Settings) }, log, IgnoreEvents);

    /// <summary>Returns the URL of the web server once it is listening. The caller must hold the seed's lock.</summary>
    public static async Task<Uri> WaitForWebUrlAsync(DataFolder folder)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        string? url;
        while ((url = new WebUrlFile(folder).Read()) is null)
        {
            await timer.WaitForNextTickAsync(timeout.Token);
        }

        return new Uri(url);
    }

    /// <summary>Disables application discovery unless the test configures it.</summary>
    public static MonitorSettings WithoutDiscovery(MonitorSettings settings) => settings.WithDefault(DiscoveryOptOut.Key, "off", "test");
}
