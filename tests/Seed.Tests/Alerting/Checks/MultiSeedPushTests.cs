using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Clustering;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class MultiSeedPushTests : MultiSeedTestBase
{
    [Slow]
    [Fact]
    public Task Each_standby_seed_accepts_pushes_for_all() => AssertPushesAreSharedAsync();

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Each_seed_of_a_shared_database_accepts_pushes()
    {
        using var server = new PostgresSchema();
        await AssertPushesAreSharedAsync((StoreVariable, server.Address));
    }

    private async Task AssertPushesAreSharedAsync(params (string, string)[] settings)
    {
        HasWebServer = true;
        var seeds = new Dictionary<string, SeedHost> { ["a"] = await StartAsync("a", settings) };
        await JoinAsync("b", seeds["a"]);
        seeds["b"] = await StartAsync("b");

        // Only a seed that holds its lock counts as running, and the seed's command acquires it.
        using var lockA = SeedLock.TryAcquire(GetDataFolder("a"), out _);
        using var lockB = SeedLock.TryAcquire(GetDataFolder("b"), out _);
        await WaitUntilAsync("seed a serves requests", async () => (await RunAsync("a", "list")).Length > 0);
        await RunAsync("a", "add", "backup", "--type", "push", "every=1d");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
        var (urlA, urlB) = (await GetUrlAsync("a"), await GetUrlAsync("b"));
        Assert.Equal(urlA.Split('/')[^1], urlB.Split('/')[^1]);

        Assert.Equal("""{"ok":true}""", await http.GetStringAsync($"{urlB}?status=down&msg=disk+full%0A&ping="));
        await WaitForReasonAsync("a", "the job failed: disk full");

        (await http.PatchAsync($"{urlA}?success=false&error=timeout", null)).Dispose();
        await WaitForReasonAsync("a", "the job failed: timeout");
        using var ambiguous = await http.GetAsync($"{urlA}?result=failed");
        Assert.Equal(HttpStatusCode.BadRequest, ambiguous.StatusCode);
        Assert.Equal("""{"ok":true}""", await http.GetStringAsync($"{urlA}?host=a&nocache=123"));

        using var trace = new StringContent($"10%\r\e[31mcurl {urlA.Split('/')[^1]} \u202Efailed\n\e[0m");
        (await http.PostAsync($"{urlA}/fail", trace)).Dispose();
        await WaitForReasonAsync("a", "the job failed: curl *** failed");

        using var log = new StringContent($"{new string('x', 100_000)}\nno space left\n");
        using var response = await http.PostAsync($"{urlA.Replace("api/push", "ping", StringComparison.Ordinal)}/3", log);
        Assert.Equal("OK", await response.Content.ReadAsStringAsync());
        await WaitForReasonAsync("b", "the job failed: exit code 3: no space left");

        using var invalid = await http.GetAsync($"{urlB}/256");
        using var unknown = await http.GetAsync(new Uri(new Uri(urlB), $"/{Guid.Empty}/start"));
        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.NotFound), (invalid.StatusCode, unknown.StatusCode));
        Assert.StartsWith("no check has this URL", await unknown.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        await seeds["a"].StopAsync();
        using var rejected = await http.GetAsync(urlA);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);
        await WaitForReasonAsync("b", "the job failed: exit code 3: no space left");
        await http.GetStringAsync($"{urlB.Replace("api/push", "ping", StringComparison.Ordinal)}/");
        await WaitForReasonAsync("b", "the last push reported success");
        await seeds["b"].StopAsync();

        async Task<string> RunAsync(string seed, params string[] arguments) => (await TestCli.RunAsync(
            ["check", .. arguments, "--seed", seeds[seed].Address.ToString(), "--data", GetDataFolder(seed).Path])).Output;

        async Task<string?> GetAsync(string seed, string key) =>
            await RunAsync(seed, "show", "backup", "--json") is { Length: > 0 } json ? (string?)JsonNode.Parse(json)![key] : null;

        Task WaitForReasonAsync(string seed, string reason) =>
            WaitUntilAsync($"seed {seed} says: {reason}", async () => await GetAsync(seed, "reason") == reason);

        async Task<string> GetUrlAsync(string seed)
        {
            // The command fails over if the seed is slow, and then returns the URL of the other seed.
            string? url = null;
            await WaitUntilAsync($"seed {seed} has the URL", async () => (url = await GetAsync(seed, "push_url")) is not null
                && url.StartsWith($"{new WebUrlFile(GetDataFolder(seed)).Read()?.TrimEnd('/')}/api", StringComparison.Ordinal));
            return url!;
        }
    }
}
