using System.Text.Json;
using ClusterMonitor.Client.Connection;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Uses the HTTP API and the CLI of a complete seed. The seed has no agent, so no check is run.</summary>
[Slow]
public sealed class ConfigApiTests : DataFolderTestBase
{
    private const string Check = """{"http":"https://shop.example/","headers":{"Authorization":"s3cr3t-value"}}""";

    [Fact]
    public async Task Every_kind_is_a_valid_audit_filter()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartSeedAsync();
        using var http = await CreateClientAsync("admin");

        var kinds = JsonElement.Parse(await http.GetStringAsync("../config")).EnumerateArray();
        using var typo = await http.GetAsync("../audit?action=confg");
        await seed.StopAsync();

        Assert.Equal(
            Seed.Configuration.ConfigKindCatalog.Names.Order(StringComparer.Ordinal),
            kinds.Select(kind => kind.GetProperty("name").GetString()!));
        Assert.Equal(400, (int)typo.StatusCode);
        Assert.Contains("did you mean config?", await typo.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Viewer_sees_the_checks_in_effect_without_secrets_while_the_file_is_invalid()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await File.WriteAllTextAsync(Folder.ChecksFile, """a = "https://a.example/?token=s3cr3t" """);
        await using var seed = await StartSeedAsync();
        using var http = await CreateClientAsync("viewer");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await WaitForChecksAsync("https://a.example/?token=***");
        while (!File.Exists(Path.Combine(Folder.SeedDirectory, "checks.conf.synced")))
        {
            await Task.Delay(50, timeout.Token);
        }

        await File.WriteAllTextAsync(Folder.ChecksFile, """b = "https://ann:s3cr3t@b.example/?token=s3cr3t" """);

        Assert.DoesNotContain("s3cr3t", await WaitForChecksAsync("must not contain credentials"), StringComparison.Ordinal);
        var entry = Assert.Single(JsonElement.Parse(await http.GetStringAsync("checks")).EnumerateArray());
        Assert.Equal("a", entry.GetProperty("name").GetString());
        await seed.StopAsync();

        async Task<string> WaitForChecksAsync(string expected)
        {
            while (true)
            {
                using var response = await http.GetAsync("../checks", timeout.Token);
                var body = await response.Content.ReadAsStringAsync(timeout.Token);
                if (body.Contains(expected, StringComparison.Ordinal))
                {
                    return body;
                }

                await Task.Delay(50, timeout.Token);
            }
        }
    }

    [Fact]
    public async Task Command_line_hint_is_shown_by_the_CLI_but_not_by_the_API()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartSeedAsync();
        using var http = await CreateClientAsync("viewer");
        seedLock!.WriteAddress(seed.Address);

        var result = await TestCli.RunAsync(["metric", "history", "web-9", "cpu", "--data", Folder.Path]);
        using var response = await http.GetAsync("../nodes/web-9");

        Assert.Contains("not found; run `clustermonitor node list` to list nodes", result.Error, StringComparison.Ordinal);
        Assert.Equal("""{"error":"node \"web-9\" not found"}""", await response.Content.ReadAsStringAsync());
        await seed.StopAsync();
    }

    [Fact]
    public async Task Entry_can_be_created_changed_and_deleted()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await File.WriteAllTextAsync(Folder.ChecksFile, "in-file = a.example\n");
        await using var seed = await StartSeedAsync();
        using var http = await CreateClientAsync("operator");

        Assert.Equal(200, (await SendAsync("PUT", "checks/shop?dry-run", Check)).Status);
        Assert.Equal(400, (await SendAsync("PUT", "checks/shop?dryrun", Check)).Status);
        Assert.Equal(404, (await SendAsync("GET", "checks/shop")).Status);
        Assert.Equal(201, (await SendAsync("PUT", "checks/shop", Check, ("If-None-Match", "*"))).Status);
        Assert.Equal(412, (await SendAsync("PUT", "checks/shop", Check, ("If-None-Match", "*"))).Status);
        var entry = await SendAsync("GET", "checks/shop");
        Assert.Equal(Check.Replace("s3cr3t-value", "<secret>", StringComparison.Ordinal), entry.Body);
        var past = ("If-Unmodified-Since", "Mon, 01 Jan 2001 00:00:00 GMT");
        Assert.Equal(304, (await SendAsync("GET", "checks/shop", null, ("If-None-Match", entry.ETag!))).Status);
        Assert.Equal(412, (await SendAsync("GET", "checks/shop", null, ("If-Match", "\"1\""))).Status);
        Assert.Equal(200, (await SendAsync("GET", "checks/shop", null, ("If-Match", entry.ETag![..^1] + "-gzip\""), past)).Status);
        Assert.Equal(entry, await SendAsync("GET", "checks/shop", null, ("Accept-Encoding", "gzip")));
        Assert.Equal(412, (await SendAsync("PUT", "checks/shop", Check, ("If-Match", "\"*\""))).Status);
        Assert.Equal(412, (await SendAsync("PUT", "checks/shop", Check, past)).Status);
        Assert.Equal(200, (await SendAsync("PUT", "checks/shop?dry-run", Check, (past.Item1, "Fri, 01 Jan 2100 00:00:00 GMT"))).Status);
        Assert.Equal(entry.ETag, (await SendAsync("PUT", "checks/shop", entry.Body, ("If-Match", entry.ETag!))).ETag);
        var changed = entry.Body.Replace("{\"http\"", "{\"every\":\"1m\",\"http\"", StringComparison.Ordinal);
        Assert.Equal(200, (await SendAsync("PUT", "checks/shop", changed, ("If-Match", entry.ETag!))).Status);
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
            foreach (var header in headers)
            {
                request.Headers.Add(header.Name, header.Value);
            }

            using var response = await http.SendAsync(request);
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.ETag?.Tag);
        }
    }

    [Fact]
    public async Task File_is_applied_or_rejected_with_its_lines()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartSeedAsync();
        using var http = await CreateClientAsync("operator");
        (string Query, string Body, int Status, string Expected)[] requests =
        [
            ("", "checks.a.ping = a\nroutes.b.receivers = [c]", 400, "request:2:"),
            ("", "users.bob.role = viewer", 403, "admin"),
            ("", "checks.a { ping = a, title = ${?PATH} }", 400, "does not substitute"),
            ("?dry-run", "checks.a.ping = a", 200, "created"),
            ("", """{"checks": {"a": {"ping": "a"}}}""", 200, "created"),
            ("", "checks.a.ping = a", 200, "\"unchanged\":1"),
            ("?prune", "", 400, "no entries"),
            ("?prune", "checks.b.ping = b", 200, "deleted"),
        ];

        foreach (var (query, body, status, expected) in requests)
        {
            using var content = new StringContent(body);
            using var response = await http.PostAsync($"../config{query}", content);
            Assert.Contains(expected, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            Assert.Equal(status, (int)response.StatusCode);
        }

        var configToken = new Caller("ci", Role.Operator, "token") { Permissions = Permission.Read | Permission.Configure };
        var result = await seed.RequestRouter.Ask<ConfigApplyResult>(
            new CallerRequest(configToken, Applying.TestConfigStore.Parse("checks.c.ping = c")), TimeSpan.FromSeconds(20));
        Assert.Single(result.Changes);
        await seed.StopAsync();
    }

    [Fact]
    public async Task Receiver_test_has_the_restrictions_and_secret_handling_of_saving()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartSeedAsync();
        await using var server = FakeHttpServer.WithResponse("200 OK");
        using var http = await CreateClientAsync("operator");
        var receiver = $$"""{"type": "webhook", "url": "{{server.Url}}/hook", "authorization": "s3cr3t-value", "enabled": false}""";
        var redacted = receiver.Replace("s3cr3t-value", "<secret>", StringComparison.Ordinal);

        Assert.Equal((200, null), await TestAsync(receiver));
        Assert.Equal((400, "authorization"), await TestAsync(redacted));
        Assert.Equal((400, "type"), await TestAsync("""{"type": "command", "command": ["/bin/true"]}"""));
        Assert.Equal((400, "url"), await TestAsync("""{"type": "webhook", "url": "env:HOOK"}"""));
        Assert.Equal((400, null), await TestAsync("""{"type": "a", "type": "b"}"""));
        Assert.Equal((400, null), await TestAsync("{}"));

        using var content = new StringContent(receiver);
        (await http.PutAsync("receivers/chat", content)).EnsureSuccessStatusCode().Dispose();
        Assert.Equal((200, null), await TestAsync("{}"));
        Assert.Equal((200, null), await TestAsync(redacted));
        Assert.Equal((400, "authorization"), await TestAsync(redacted.Replace("/hook", "/other", StringComparison.Ordinal)));
        Assert.Equal(Enumerable.Repeat("/hook s3cr3t-value", 3), server.Requests.Select(r => $"{r.Target} {r.Headers["Authorization"]}"));
        await seed.StopAsync();

        async Task<(int Status, string? Field)> TestAsync(string body)
        {
            using var request = new StringContent(body);
            using var response = await http.PostAsync("../receivers/chat/test", request);
            var json = JsonElement.Parse(await response.Content.ReadAsStringAsync());
            return ((int)response.StatusCode, json.TryGetProperty("field", out var field) ? field.GetString() : null);
        }
    }

    [Fact]
    public async Task The_CLI_records_the_OS_user_and_names_its_own_option_if_the_seed_is_stopped()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartSeedAsync();
        seedLock!.WriteAddress(seed.Address);
        var user = CurrentUser.GetName(_ => null);

        await RunAsync("config", "set", "checks", "a", "ping = a.example");
        Assert.Contains($"  {user}  ", (await RunAsync("config", "list", "checks")).Output, StringComparison.Ordinal);
        await seed.StopAsync();
        seedLock.Dispose();

        Assert.Contains($"operator ({user})", (await RunAsync("audit", "list", "--action", "check")).Output, StringComparison.Ordinal);
        Assert.EndsWith($"seed run {Folder.CommandLineOption}`\n", (await RunAsync("seed", "list")).Error, StringComparison.Ordinal);

        Task<(int Code, string Output, string Error)> RunAsync(params string[] args) =>
            TestCli.RunAsync([.. args, "--data", Folder.Path]);
    }

    private Task<SeedHost> StartSeedAsync()
    {
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconObject.Empty);
        var context = TestCli.CreateContext();
        return TestSeed.StartAsync(SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
    }

    private async Task<HttpClient> CreateClientAsync(string role)
    {
        var http = new HttpClient { BaseAddress = new Uri(await TestSeed.WaitForWebUrlAsync(Folder), "/api/v1/config/") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", TestAccounts.CreateToken(Folder, Role.All.Single(r => r.Name == role)));
        return http;
    }
}
