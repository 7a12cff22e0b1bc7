using System.Net.Http.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Alerting.Outputs;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class SharedSettingsHostTests : DataFolderTestBase
{
    [Fact]
    public async Task Stored_output_and_status_page_apply_without_a_restart()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconObject.Empty);
        var context = TestCli.CreateContext();
        await using var broker = new FakeAmqpBroker();
        await using var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        using var http = new HttpClient { BaseAddress = await TestSeed.WaitForWebUrlAsync(Folder) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", TestAccounts.CreateToken(Folder, Role.Operator));
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("status/shop")).Status);
        Assert.Contains("\"public_page\":false", (await GetAsync("api/v1/me")).Body, StringComparison.Ordinal);

        var output = $"type = rabbitmq, server = \"127.0.0.1:{broker.Port}\", tls = off";
        await ChangeAsync(new PutConfig { Kind = "outputs", Name = "bus", Body = output });
        await WaitUntilAsync(() => broker.Events.Any(e => e.StartsWith("publish", StringComparison.Ordinal)));

        await ChangeAsync(new PutConfig { Kind = "status-pages", Name = "shop", Body = "title = Nordhafen, groups.Shop.Orders.node = db" });
        await WaitUntilAsync(async () => (await GetAsync("status/shop")).Body.Contains("Nordhafen", StringComparison.Ordinal));
        Assert.Contains("\"public_page\":true", (await GetAsync("api/v1/me")).Body, StringComparison.Ordinal);

        using var posted = await http.PostAsJsonAsync("api/v1/incidents", new { title = "Slow orders", text = "We are investigating." });
        Assert.Equal(HttpStatusCode.OK, posted.StatusCode);
        await WaitUntilAsync(async () => (await GetAsync("status/shop.json")).Body.Contains("Slow orders", StringComparison.Ordinal));

        await ChangeAsync(new DeleteConfig { Kind = "status-pages", Name = "shop" });
        await WaitUntilAsync(async () => (await GetAsync("status/shop")).Status == HttpStatusCode.NotFound);
        await seed.StopAsync();

        async Task ChangeAsync(IMessage request) => Assert.IsType<ConfigResult>(await seed.RequestRouter.Ask<IMessage>(
            new CallerRequest(new Caller("root", Role.Admin, "token"), request), TimeSpan.FromSeconds(20)));

        async Task<(HttpStatusCode Status, string Body)> GetAsync(string path)
        {
            using var response = await http.GetAsync(path);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }
}
