using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using ClusterMonitor.Seed.Tests;

namespace ClusterMonitor.EndToEnd.HighAvailability;

/// <summary>Configures three seeds through a load balancer and kills the first one.</summary>
public sealed class FailoverTests : IAsyncLifetime
{
    private const string AgentConfig = """monitor.agent { metrics = [], metrics-socket = "", jobs-socket = "", helper = off }""";
    private const string Password = "correct horse";

    private readonly MonitoredFleet _fleet = new();
    private readonly int _proxyPort = MonitoredFleet.GetFreePort();
    private readonly int[] _webPorts = [MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort()];
    private readonly ConcurrentDictionary<string, bool> _failingTargets = [];
    private readonly FakeHttpServer _server;
    private readonly HttpClient _admin;
    private readonly List<RunningProgram> _seeds = [];
    private PostgresSchema? _schema;

    public FailoverTests()
    {
        _server = new FakeHttpServer((request, _) => (_failingTargets.ContainsKey(request.Target) ? "500 Error" : "200 OK", ""));
        _admin = CreateBrowser();
    }

    private string Address => $"http://127.0.0.1:{_proxyPort}/monitor/";

    private int[] SurvivorPorts => _webPorts[1..];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _admin.Dispose();
        await _fleet.DisposeAsync();
        await _server.DisposeAsync();
        _schema?.Dispose();
    }

    [FactRequires("nginx")]
    public async Task Standby_seeds_keep_the_session_settings_and_audit_log_and_notify_once()
    {
        await StartAsync(seedConfig: "");
        await ConfigureAsync();
        await KillFirstSeedAndVerifyAsync();
    }

    [FactRequires($"nginx {PostgresSchema.EnvironmentVariableName}")]
    public async Task Seeds_with_a_shared_database_also_enforce_scopes_and_continue_without_the_database()
    {
        _schema = new PostgresSchema();
        using var database = new FaultInjectingProxy(_schema.ServerEndPoint);
        await StartAsync($"store = \"{_schema.GetProxyAddress(database.Port)}\"");
        await PutAsync("checks/cart", new { http = $"{_server.Url}/cart", every = "1s" });
        await PutAsync("users/vic", new { role = "viewer", password = Password, nodes = new List<string> { "seed-b" } });
        await ConfigureAsync();
        await KillFirstSeedAndVerifyAsync();

        using var viewer = CreateBrowser();
        await SignInAsync(viewer, ("name", "vic"), ("password", Password));
        foreach (var port in SurvivorPorts)
        {
            await WaitForResponseAsync(viewer, port, "api/v1/nodes", body => body.Contains("seed-b", StringComparison.Ordinal));
            foreach (var path in new[] { "api/v1/nodes", "api/v1/checks", "api/v1/events", "api/v1/alerts", "metrics" })
            {
                Assert.DoesNotMatch("seed-c|shop|cart", await WaitForResponseAsync(viewer, port, path, _ => true));
            }
        }

        database.Stop();
        using var browser = CreateBrowser();
        await SignInAsync(browser, ("name", "ada"), ("password", Password));
        await WaitForAllAsync(browser, SurvivorPorts, "api/v1/me", "\"name\":\"ada\"");
        _failingTargets["/cart"] = true;
        await WaitForNotificationAsync("firing", "cart");
    }

    private async Task StartAsync(string seedConfig)
    {
        var path = Path.Combine(_fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(path, CreateConfig(_webPorts[0], $"web.address = \"{Address}\"\n{seedConfig}"));
        _seeds.Add(_fleet.LaunchSeed("--config", path));
        await _seeds[0].WaitForOutputAsync($"data in {_fleet.Data}");
        _fleet.Track(await NginxProxy.StartBalancerAsync(_fleet.Folder, _proxyPort, _webPorts));
        _seeds.Add(await _fleet.JoinSeedAsync("seed-b", CreateConfig(_webPorts[1], $"port = {MonitoredFleet.GetFreePort()}")));
        _seeds.Add(await _fleet.JoinSeedAsync("seed-c", CreateConfig(_webPorts[2], $"port = {MonitoredFleet.GetFreePort()}")));
        await Task.WhenAll(_seeds.Select(seed => seed.WaitForOutputAsync("Web UI at")));

        var link = new Uri((await _fleet.RunSeedCommandAsync("user", "invite", "ada", "--role", "admin")).Trim());
        foreach (var port in _webPorts)
        {
            await WaitForResponseAsync(_admin, port, $"signin{link.Query}", _ => true);
        }

        await SignInAsync(_admin, ("k", link.Query["?k=".Length..]), ("password", Password));
        await WaitForAllAsync(_admin, _webPorts, "api/v1/me", "\"name\":\"ada\"");

        static string CreateConfig(int webPort, string extra) => $$"""
            monitor.seed { host = "127.0.0.1", web.port = {{webPort}}, {{extra}} }
            {{AgentConfig}}
            """;
    }

    private async Task ConfigureAsync()
    {
        await PutAsync("receivers/ops", new { type = "webhook", url = $"{_server.Url}/hook" });
        await PutAsync("checks/shop", new { http = $"{_server.Url}/shop", every = "1s" });
        await PutAsync("rules/hot", new { metric = "system.load.1m", above = "100000" });
        await WaitForShopAsync(_webPorts, "up");
        await WaitForAuditEntriesAsync(_webPorts);
    }

    private async Task KillFirstSeedAndVerifyAsync()
    {
        await _seeds[0].KillAsync();

        // Consecutive requests reach each seed.
        foreach (var _ in _webPorts)
        {
            Assert.Contains("\"name\":\"ada\"", await _admin.GetStringAsync("api/v1/me"), StringComparison.Ordinal);
        }

        await WaitForAllAsync(_admin, SurvivorPorts, "api/v1/config/rules/hot", "100000");
        await WaitForShopAsync(SurvivorPorts, "up");
        _failingTargets["/shop"] = true;
        await WaitForNotificationAsync("firing", "shop");
        await WaitForShopAsync(SurvivorPorts, "down");
        _failingTargets.Clear();
        await WaitForNotificationAsync("resolved", "shop");
        Assert.Equal(1, CountNotifications("firing", "shop"));
        await WaitForAuditEntriesAsync(SurvivorPorts);
    }

    private HttpClient CreateBrowser() =>
        new(new HttpClientHandler { UseProxy = false, AllowAutoRedirect = false }) { BaseAddress = new Uri(Address) };

    private static async Task SignInAsync(HttpClient browser, params (string Key, string Value)[] fields)
    {
        using var form = new FormUrlEncodedContent(fields.ToDictionary());
        using var response = await browser.PostAsync("signin", form);
        Assert.Equal(HttpStatusCode.SeeOther, response.StatusCode);
    }

    private async Task PutAsync(string entry, object body)
    {
        using var response = await _admin.PutAsJsonAsync($"api/v1/config/{entry}", body);
        Assert.True(response.StatusCode == HttpStatusCode.Created, await response.Content.ReadAsStringAsync());
    }

    private Task WaitForShopAsync(int[] ports, string state) => Task.WhenAll(ports.Select(port => WaitForResponseAsync(
        _admin,
        port,
        "api/v1/checks",
        body => JsonElement.Parse(body).GetProperty("services").EnumerateArray()
            .Any(check => check.GetProperty("name").ValueEquals("shop") && check.GetProperty("state").ValueEquals(state)))));

    private async Task WaitForAuditEntriesAsync(int[] ports)
    {
        foreach (var target in new[] { "receivers/ops", "checks/shop", "rules/hot" })
        {
            await WaitForAllAsync(_admin, ports, "api/v1/audit?user=ada", target);
        }
    }

    private Task WaitForAllAsync(HttpClient browser, int[] ports, string path, string text) => Task.WhenAll(
        ports.Select(port => WaitForResponseAsync(browser, port, path, body => body.Contains(text, StringComparison.Ordinal))));

    /// <summary>Polls one seed directly. The session cookie is sent because cookies apply to all ports of a host.</summary>
    private async Task<string> WaitForResponseAsync(HttpClient browser, int port, string path, Func<string, bool> predicate)
    {
        var url = $"http://127.0.0.1:{port}/monitor/{path}";
        return (await Wait.ForAsync(url, GetAsync, r => r.Status == HttpStatusCode.OK && predicate(r.Body), GetTranscript)).Body;

        async Task<(HttpStatusCode Status, string Body)> GetAsync()
        {
            using var response = await browser.GetAsync(url);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    private Task<int> WaitForNotificationAsync(string kind, string check) =>
        Wait.ForAsync($"a {kind} notification for {check}", () => CountNotifications(kind, check), count => count > 0, GetTranscript);

    private int CountNotifications(string kind, string check) => _server.Requests.Count(request => request.Target == "/hook"
        && request.Json.GetProperty("kind").ValueEquals(kind)
        && request.Json.GetProperty("alerts").EnumerateArray().Any(alert => alert.GetProperty("node").ValueEquals(check)));

    private string GetTranscript() => string.Join('\n', _seeds.Select(seed => seed.Transcript));
}
