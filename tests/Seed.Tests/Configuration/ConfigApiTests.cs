using System.Text.Json;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Uses the HTTP API and the CLI of a complete seed. The seed has no agent, so no check is run.</summary>
public sealed class ConfigApiTests : DataFolderTestBase
{
    private const string Check = """{"http":"https://shop.example/","headers":{"Authorization":"s3cr3t-value"}}""";

    [Fact]
    public async Task Entry_can_be_created_changed_and_deleted()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await File.WriteAllTextAsync(Folder.ChecksFile, "in-file = a.example\n");
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconObject.Empty);
        var context = TestCli.CreateContext();
        await using var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        var link = (await TestCli.RunSeedAsync(["web", "invite", "bob", "--data", Folder.Path])).Output;
        var token = (await TestCli.RunSeedAsync(["web", "token", "ann", "--role", "operator", "--data", Folder.Path])).Output;
        using var http = new HttpClient { BaseAddress = new Uri(new Uri(link.Split('\n')[0]), "/api/v1/config/") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token.Split('\n')[0]);

        Assert.Equal(200, (await SendAsync("PUT", "checks/shop?dry-run", Check)).Status);
        Assert.Equal(400, (await SendAsync("PUT", "checks/shop?dryrun", Check)).Status);
        Assert.Equal(404, (await SendAsync("GET", "checks/shop")).Status);
        Assert.Equal(201, (await SendAsync("PUT", "checks/shop", Check, ("If-None-Match", "*"))).Status);
        Assert.Equal(412, (await SendAsync("PUT", "checks/shop", Check, ("If-None-Match", "*"))).Status);
        var entry = await SendAsync("GET", "checks/shop");
        Assert.Equal(Check.Replace("s3cr3t-value", "<secret>", StringComparison.Ordinal), entry.Body);
        Assert.Equal(200, (await SendAsync("PUT", "checks/shop", entry.Body, ("If-Match", entry.ETag!))).Status);
        Assert.Equal(412, (await SendAsync("DELETE", "checks/shop", null, ("If-Match", entry.ETag!))).Status);
        Assert.Equal(409, (await SendAsync("PUT", "checks/in-file", Check)).Status);
        Assert.Equal(400, (await SendAsync("PUT", "checks/a", """{"ping":"a","ping":"b"}""")).Status);
        var invalid = await SendAsync("PUT", "checks/a", """{"ping":"a","every":"often"}""");
        Assert.Equal((400, "every"), (invalid.Status, JsonElement.Parse(invalid.Body).GetProperty("field").GetString()));
        Assert.Equal(
            ["file", "store"],
            JsonElement.Parse((await SendAsync("GET", "checks")).Body).EnumerateArray().Select(e => e.GetProperty("source").GetString()));
        Assert.Equal(200, (await SendAsync("DELETE", "checks/shop")).Status);

        var viewer = new Caller("vic", Role.Viewer, "token");
        var denied = await seed.RequestRouter.Ask<QueryRefused>(
            new CallerRequest(viewer, new PutConfig { Kind = "checks", Name = "a", Body = "ping = a" }), TimeSpan.FromSeconds(20));
        Assert.Equal(QueryRefusal.NotAuthorized, denied.Reason);
        await seed.StopAsync();

        async Task<(int Status, string Body, string? ETag)> SendAsync(
            string method, string path, string? body = null, params (string Name, string Value)[] headers)
        {
            using var request = new HttpRequestMessage(
                new HttpMethod(method), path)
            { Content = body is null ? null : new StringContent(body) };
            Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
            using var response = await http.SendAsync(request);
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.ETag?.Tag);
        }
    }
}
