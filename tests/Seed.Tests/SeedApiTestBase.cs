using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests;

/// <summary>Base class for tests that use the HTTP API of a complete seed.</summary>
public abstract class SeedApiTestBase : DataFolderTestBase
{
    private Uri _baseUrl = null!;

    private protected async Task RunAsync(Func<SeedHost, Task> test, string config = "")
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        new WebUrlFile(Folder).Set(null);
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconReader.Read(config, "seed.conf"));
        var context = TestCli.CreateContext();
        await using var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        seedLock!.WriteAddress(seed.Address);
        await WaitUntilAsync(() => new WebUrlFile(Folder).Read() is not null);
        _baseUrl = new Uri(new WebUrlFile(Folder).Read() + "api/v1/");
        await test(seed);
        await seed.StopAsync();
    }

    private protected async Task<(int Status, string Body)> SendAsync(string secret, string method, string path, string? body = null)
    {
        using var http = new HttpClient { BaseAddress = _baseUrl, DefaultRequestHeaders = { Authorization = new("Bearer", secret) } };
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = body is null ? null : new StringContent(body),
        };
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
