using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Changes the address, the sign-in settings and the audit retention through the API of a running seed.</summary>
[Slow]
public sealed class SharedWebSettingsTests : DataFolderTestBase
{
    private const string Address = "https://monitor.example/ops/";
    private const string AddressBody = $$"""{"address":"{{Address}}"}""";
    private const string ClientSecret = "s3cr3t-value";
    private const string SignInPath = "api/v1/config/settings/sign-in";
    private const string WebPath = "api/v1/config/settings/web";

    private readonly OffsetTimeProvider _time = new();
    private HttpClient _http = null!;

    [Fact]
    public Task The_stored_address_applies_to_links_the_base_path_and_the_origin_check() => RunAsync("", async () =>
    {
        Assert.Equal(404, (await SendAsync("GET", "ops/api/v1/me")).Status);
        Assert.Equal(403, (await InviteAsync()).Status);

        Assert.Equal(201, (await SendAsync("PUT", WebPath, AddressBody)).Status);

        Assert.Equal(200, (await SendAsync("GET", "ops/api/v1/me")).Status);
        Assert.Contains($"{Address}signin?k=", (await InviteAsync()).Body, StringComparison.Ordinal);
        var printed = await TestCli.RunAsync(["user", "invite", "eve", "--data", Folder.Path]);
        Assert.StartsWith($"{Address}signin?k=", printed.Output, StringComparison.Ordinal);

        Task<(int Status, string Body)> InviteAsync() =>
            SendAsync("POST", "api/v1/invitations", """{"name":"bob"}""", origin: "https://monitor.example");
    });

    [Fact]
    public Task Stored_sign_in_settings_apply_without_a_restart_and_keep_the_secret_write_only() => RunAsync("", async () =>
    {
        await using var provider = new FakeHttpServer(
            (request, _) => ("200 OK", $$"""{"authorization_endpoint":"http://{{request.Headers["Host"]}}/auth"}"""));
        Assert.Equal(404, (await SendAsync("GET", "signin-sso")).Status);
        Assert.Equal(409, (await PutAsync(provider.Url, "one", ClientSecret)).Status);
        await SendAsync("PUT", WebPath, AddressBody);

        var created = await PutAsync(provider.Url, "one", ClientSecret);
        Assert.Equal(201, created.Status);
        Assert.Contains("client_id=one&redirect_uri=" + Uri.EscapeDataString(Address), await GetRedirectAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain(ClientSecret, created.Body + await ReadAllSettingsAsync(), StringComparison.Ordinal);
        _http.DefaultRequestHeaders.Authorization = null;
        Assert.Contains("signin-sso?next=node%3Fname%3Da", (await SendAsync("GET", "node?name=a")).Body, StringComparison.Ordinal);
        SignIn();

        Assert.Equal(200, (await PutAsync(provider.Url, "two", "<secret>")).Status);
        Assert.Contains("client_id=two", await GetRedirectAsync(), StringComparison.Ordinal);
        Assert.Equal(400, (await PutAsync("https://other.example", "two", "<secret>")).Status);
        Assert.Equal(409, (await SendAsync("DELETE", WebPath)).Status);

        Assert.Equal(200, (await SendAsync("DELETE", SignInPath)).Status);
        Assert.Equal(404, (await SendAsync("GET", "signin-sso")).Status);
        Assert.DoesNotContain("signin-sso", (await SendAsync("GET", "signin")).Body, StringComparison.Ordinal);

        async Task<string> GetRedirectAsync()
        {
            using var response = await _http.GetAsync("signin-sso?redirected");
            return response.Headers.Location!.OriginalString;
        }
    });

    [Fact]
    public Task Stored_sign_in_settings_cannot_refer_to_the_seed_host() => RunAsync("", async () =>
    {
        await SendAsync("PUT", WebPath, AddressBody);
        var file = Path.Combine(Folder.Path, "secret");
        (string Secret, string Extra, string Error)[] cases =
        [
            ("env:OIDC_SECRET", "", "only allowed in config files"),
            ($"file:{file}", "", "only allowed in config files"),
            (ClientSecret, $",\"tls-ca\":\"{file}\"", "refers to a file on the seed host"),
            (ClientSecret, $",\"tls-ca-pem\":\"{file}\"", "must contain a certificate"),
        ];
        foreach (var (secret, extra, error) in cases)
        {
            var response = await PutAsync("https://id.example", "monitor", secret, extra);
            Assert.Equal(400, response.Status);
            Assert.Contains(error, response.Body, StringComparison.Ordinal);
        }
    });

    [Fact]
    public async Task Sign_in_settings_in_the_file_are_read_only_and_their_shared_secret_is_hidden()
    {
        var file = Path.Combine(Folder.Path, "secret");
        await File.WriteAllTextAsync(file, ClientSecret);
        var config = $$"""
            monitor.seed.web.address = "{{Address}}"
            monitor.seed.web.sign-in { provider = "https://id.example", client = from-file, secret = "file:{{file}}", admins = [ops] }
            """;
        await RunAsync(config, async () =>
        {
            Assert.Equal(409, (await PutAsync("https://id.example", "monitor", "other")).Status);
            Assert.Contains("from-file", (await SendAsync("GET", SignInPath)).Body, StringComparison.Ordinal);
            Assert.DoesNotContain(ClientSecret, await ReadAllSettingsAsync(), StringComparison.Ordinal);
        });
    }

    [Fact]
    public Task The_stored_audit_retention_applies_without_a_restart() => RunAsync("monitor.seed.history.shorten-after = 0s", async () =>
    {
        _time.Offset = ClockMonitor.StartupDelay;
        new AuditStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile))
            .Append([new AuditEvent("node.remove", "web-17").ToEntry("ann", "token", DateTimeOffset.UtcNow.AddDays(-3))]);
        Assert.Contains("web-17", (await SendAsync("GET", "api/v1/audit?since=30d")).Body, StringComparison.Ordinal);
        Assert.Equal(400, (await SendAsync("PUT", "api/v1/config/settings/audit", """{"retention":"1h"}""")).Status);

        var response = await SendAsync("PUT", "api/v1/config/settings/audit", """{"retention":"2d"}""");

        Assert.Contains("audit.retention is now shorter", response.Body, StringComparison.Ordinal);
        var audit = "";
        await WaitUntilAsync(async () => !(audit = (await SendAsync("GET", "api/v1/audit?since=30d")).Body).Contains("web-17"));
        Assert.Contains("settings/audit", audit, StringComparison.Ordinal);
    });

    private async Task RunAsync(string config, Func<Task> test)
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconReader.Read(config, "seed.conf"));
        await using var output = new StringWriter { NewLine = "\n" };
        var context = TestCli.CreateContext() with { Error = TextWriter.Synchronized(output), Time = _time };
        await using var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        seedLock!.WriteAddress(seed.Address);

        // If an address is set, only the log has the port.
        var url = "";
        await WaitUntilAsync(() =>
        {
            lock (context.Error)
            {
                return (url = Regex.Match(output.ToString(), "Web UI at (?<url>[^;]+);").Groups["url"].Value).Length > 0;
            }
        });
        using var http = _http = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false }) { BaseAddress = new Uri(url) };
        SignIn();
        await test();
        await seed.StopAsync();
    }

    private void SignIn() => _http.DefaultRequestHeaders.Authorization = new("Bearer", TestAccounts.CreateToken(Folder, Role.Admin));

    private Task<(int Status, string Body)> PutAsync(string provider, string client, string secret, string extra = "") => SendAsync(
        "PUT", SignInPath, $$"""{"provider":"{{provider}}","client":"{{client}}","secret":"{{secret}}","admins":["ops"]{{extra}}}""");

    private async Task<string> ReadAllSettingsAsync()
    {
        string[] paths =
        [
            "config/settings",
            "config/settings?format=hocon",
            "config/seed-settings",
            "config/seed-settings?format=hocon",
            "audit",
        ];
        var responses = await Task.WhenAll(paths.Select(path => SendAsync("GET", $"api/v1/{path}")));
        Assert.All(responses, response => Assert.Equal(200, response.Status));
        return string.Concat(responses.Select(response => response.Body));
    }

    private async Task<(int Status, string Body)> SendAsync(string method, string path, string? body = null, string? origin = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private sealed class OffsetTimeProvider : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Offset.TotalSeconds * TimestampFrequency);
    }
}
