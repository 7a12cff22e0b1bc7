using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.SignIn;

namespace ClusterMonitor.Seed.Tests.Host.Startup;

/// <summary>Starts the seed with the same options and services as the <c>Seed</c> command.</summary>
[Slow]
public sealed class CompositionRootTests : DataFolderTestBase
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly LineWriter _log = new();
    private readonly FaultyTimeProvider _time = new();

    [Fact]
    public async Task Logs_the_cause_of_an_internal_server_error()
    {
        await using var seed = await StartAsync(TestSeed.IgnoreEvents);
        using var http = new HttpClient { BaseAddress = await GetWebAddressAsync() };
        var token = TestAccounts.CreateToken(Folder, Role.Viewer);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync(http, "api/v1/me"));

        _time.FailAuthentication = true;

        Assert.Equal(HttpStatusCode.InternalServerError, await GetStatusAsync(http, "api/v1/me"));
        var line = await _log.WaitForLineAsync("/api/v1/me");
        Assert.Matches(@"^\d{4}-\d\d-\d\dT[\d:.]{12}Z ERROR seed  GET /api/v1/me failed: ", line);
        Assert.Contains(FaultyTimeProvider.ErrorMessage, line, StringComparison.Ordinal);
        await seed.StopAsync();
    }

    [Fact]
    public async Task The_logged_link_creates_an_admin_who_can_sign_out_and_sign_in_with_a_password()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        await using var seed = await StartAsync(TestSeed.IgnoreEvents);
        using var http = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false }) { BaseAddress = await GetWebAddressAsync() };
        var secret = Regex.Match(await _log.WaitForLineAsync("No admin exists"), @"k=(\S+)").Groups[1].Value;

        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("signin", $"k={secret}"));
        Assert.Equal(HttpStatusCode.SeeOther, await PostAsync("signin", $"k={secret}&name=ann&password=long-enough"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync("signin", $"k={secret}&name=bob&password=long-enough"));
        Assert.Equal(HttpStatusCode.SeeOther, await PostAsync("signout", ""));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetStatusAsync(http, "api/v1/me"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync("signin", "name=ann&password=incorrect"));
        Assert.Equal(HttpStatusCode.SeeOther, await PostAsync("signin", "name=ANN&password=long-enough"));
        Assert.Contains("\"admin\"", await http.GetStringAsync(new Uri("api/v1/me", UriKind.Relative)), StringComparison.Ordinal);
        await seed.StopAsync();

        async Task<HttpStatusCode> PostAsync(string path, string form)
        {
            using var content = new StringContent(form, Encoding.UTF8, "application/x-www-form-urlencoded");
            using var response = await http.PostAsync(new Uri(path, UriKind.Relative), content);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Monitors_while_the_web_port_is_in_use()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var seed = await StartAsync(TestSeed.IgnoreEvents, webPort: ((IPEndPoint)listener.LocalEndpoint).Port);

        Assert.EndsWith("retrying every 10s", await _log.WaitForLineAsync("Failed to start the web UI"), StringComparison.Ordinal);
        var welcome = await seed.RequestRouter.Ask<DashboardWelcome>(new DashboardHello { User = "test" }, Timeout);
        Assert.Equal("seed-1", welcome.Seed.Name);
        await seed.StopAsync();
    }

    [Fact]
    public async Task Publishes_the_address_and_reports_readiness_before_the_web_server_starts()
    {
        var events = new SeedHostEvents(
            address => _log.WriteLine($"published {address}"), address => _log.WriteLine($"ready at {address}"));
        await using var seed = await StartAsync(events);

        await _log.WaitForLineAsync($"published {seed.Address}");
        await _log.WaitForLineAsync($"INFO  seed  Listening on {seed.Address}, data in {Folder.Path}");
        await _log.WaitForLineAsync($"ready at {seed.Address}");
        await _log.WaitForLineAsync("Web UI at");
        await seed.StopAsync();
    }

    [Fact]
    public async Task Web_server_runs_until_the_host_is_disposed()
    {
        using var http = new HttpClient();
        await using (var seed = await StartAsync(TestSeed.IgnoreEvents))
        {
            http.BaseAddress = await GetWebAddressAsync();
            await seed.StopAsync();
            Assert.True(seed.System.WhenTerminated.IsCompleted);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetStatusAsync(http, "ready"));
        }

        await Assert.ThrowsAsync<HttpRequestException>(() => GetStatusAsync(http, "ready"));
    }

    [Fact]
    public async Task Invite_link_uses_the_port_of_the_running_seed()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _)!;
        await using var seed = await StartAsync(TestSeed.IgnoreEvents with { OnListening = seedLock.WriteAddress });
        var port = (await GetWebAddressAsync()).Port;

        var (_, link, _) = await TestCli.RunAsync(["user", "invite", "ann", "--data", Folder.Path]);

        Assert.StartsWith($"http://localhost:{port}/signin?k=", link, StringComparison.Ordinal);
        await seed.StopAsync();
    }

    [Fact]
    public async Task Startup_error_is_thrown_and_not_logged()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await File.WriteAllTextAsync(Folder.SeedDatabaseFile, string.Concat(Enumerable.Repeat("not a database\n", 500)));

        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(TestSeed.IgnoreEvents));

        Assert.Contains(Folder.SeedDatabaseFile, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(_log.ReadAvailableLines(), line => line.Contains(error.Message, StringComparison.Ordinal));
    }

    private static async Task<HttpStatusCode> GetStatusAsync(HttpClient http, string path)
    {
        using var response = await http.GetAsync(new Uri(path, UriKind.Relative));
        return response.StatusCode;
    }

    private Task<SeedHost> StartAsync(SeedHostEvents events, int webPort = 0)
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["MONITOR_NAME"] = "seed-1",
            [DiscoveryOptOut.Variable] = "off",
            ["MONITOR_SEED_PORT"] = "0",
            ["MONITOR_SEED_WEB_PORT"] = webPort.ToString(CultureInfo.InvariantCulture),
        };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        var context = TestCli.CreateContext(error: _log);

        // The log must not use the faulty clock, because the error handler can run as an inline continuation of the authenticator.
        var options = SeedOptions.Load(context with { Time = _time }, settings, Folder);
        return SeedHost.StartAsync(options, ProgramLog.CreateForStandardError(context, settings), events);
    }

    private async Task<Uri> GetWebAddressAsync() =>
        new(Regex.Match(await _log.WaitForLineAsync("Web UI at"), "Web UI at ([^;]+);").Groups[1].Value);

    /// <summary>Injects a fault into web requests without affecting the rest of the seed.</summary>
    private sealed class FaultyTimeProvider : TimeProvider
    {
        public const string ErrorMessage = "injected fault";

        public bool FailAuthentication { get; set; }

        public override DateTimeOffset GetUtcNow() =>
            FailAuthentication && Environment.StackTrace.Contains(nameof(RequestAuthenticator), StringComparison.Ordinal)
                ? throw new InvalidOperationException(ErrorMessage)
                : base.GetUtcNow();
    }

    private sealed class LineWriter : TextWriter
    {
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

        public override Encoding Encoding => Encoding.UTF8;

        public override void WriteLine(string? value) => _lines.Writer.TryWrite(value ?? "");

        /// <summary>
        /// Returns the next line that contains the text. Earlier lines are discarded, so consecutive calls verify the order.
        /// </summary>
        public async Task<string> WaitForLineAsync(string text)
        {
            using var timeoutSource = new CancellationTokenSource(Timeout);
            string line;
            do
            {
                line = await _lines.Reader.ReadAsync(timeoutSource.Token);
            }
            while (!line.Contains(text, StringComparison.Ordinal));
            return line;
        }

        public IEnumerable<string> ReadAvailableLines()
        {
            while (_lines.Reader.TryRead(out var line))
            {
                yield return line;
            }
        }
    }
}
