using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

/// <summary>Creates and uses wall links on a complete seed.</summary>
[Slow]
public sealed class WallLinkTests : DataFolderTestBase
{
    private const string Board = """
        {"variables": {"n": {"values": ["41", "7777"]}}, "panels": [
          {"title": "Answer", "type": "value", "query": "vector($n + 1)"},
          {"title": "Private", "type": "heading", "folded": true}, {"type": "value", "query": "vector(1)"}]}
        """;

    private Uri _baseUrl = null!;
    private string _operator = "";

    [Fact]
    public Task A_link_shows_only_the_open_panels_of_its_board_until_it_is_revoked() => RunAsync(async () =>
    {
        var secret = await CreateAsync(_operator, "lobby", """{"board": "shop", "range": "6h", "variables": ["n=41"]}""");

        var (status, body) = await SendAsync(secret, "GET", "wall/data");
        var wall = JsonElement.Parse(body);
        var panel = Assert.Single(wall.GetProperty("panels").EnumerateArray());
        Assert.Equal((200, "42"), (status, panel.GetProperty("data").GetProperty("series")[0].GetProperty("text").GetString()));
        Assert.Equal(6 * 3_600_000, wall.GetProperty("to_ms").GetInt64() - wall.GetProperty("from_ms").GetInt64());
        Assert.DoesNotMatch("\"7777\"|Private|vector", body);
        Assert.Equal(400, (await SendAsync(secret, "GET", "wall/data?var=n=7777")).Status);
        Assert.Equal(401, (await SendAsync(secret, "GET", "api/v1/boards/shop")).Status);
        Assert.Equal(403, (await SendAsync(_operator, "GET", "wall/data")).Status);

        var entry = await SendAsync(_operator, "GET", "api/v1/config/walls/lobby");
        Assert.Equal(200, (await SendAsync(_operator, "PUT", "api/v1/config/walls/lobby", entry.Body)).Status);
        Assert.Equal(200, (await SendAsync(secret, "GET", "wall/data")).Status);
        Assert.Equal(200, (await SendAsync(_operator, "DELETE", "api/v1/config/walls/lobby")).Status);
        Assert.Equal(403, (await SendAsync(secret, "GET", "wall/data")).Status);

        var audit = (await SendAsync(_operator, "GET", "api/v1/audit")).Body;
        Assert.Equal(2, audit.Split("walls/lobby").Length - 1);
        Assert.DoesNotMatch($"{secret}|{Secrets.Hash(secret)}", audit + entry.Body);
    });

    [Fact]
    public Task A_deleted_board_does_not_reveal_the_names_of_other_boards() => RunAsync(async () =>
    {
        var secret = await CreateAsync(_operator, "lobby", """{"board": "shop"}""");
        await SendAsync(_operator, "PUT", "api/v1/config/boards/shop2", Board);
        await SendAsync(_operator, "DELETE", "api/v1/config/boards/shop");

        var (status, body) = await SendAsync(secret, "GET", "wall/data");
        Assert.Equal((404, "the board of this link has been deleted"), (status, JsonElement.Parse(body).GetProperty("error").GetString()));
        Assert.Contains("does not exist", (await SendAsync(_operator, "GET", "api/v1/config/walls")).Body, StringComparison.Ordinal);
    });

    [Fact]
    public Task Errors_and_warnings_do_not_reveal_labels_or_queries() => RunAsync(async () =>
    {
        const string Series = "label_replace(vector(1), 'a', 'private', '', '') or label_replace(vector(1), 'a', 'private2', '', '')";
        await SendAsync(_operator, "PUT", "api/v1/config/boards/shop", $$"""
            {"panels": [{"query": "vector(1) + on () ({{Series}})"}, {"query": "quantile(7777.5, vector(1))"}]}
            """);
        var secret = await CreateAsync(_operator, "lobby", """{"board": "shop"}""");

        Assert.Matches(@"private.*7777\.5", (await SendAsync(_operator, "GET", "api/v1/boards/shop?panel=0&panel=1")).Body);
        var wall = (await SendAsync(secret, "GET", "wall/data")).Body;
        Assert.Matches("query failed.*may be incomplete", wall);
        Assert.DoesNotMatch(@"private|7777\.5", wall);
    });

    [Fact]
    public Task A_link_keeps_the_scope_of_its_creator() => RunAsync(async () =>
    {
        var scoped = TestAccounts.CreateToken(Folder, Role.Operator, new(["web-*"], []), name: "bob");
        await CreateAsync(_operator, "lobby", """{"board": "shop"}""");
        var secret = await CreateAsync(scoped, "team", """{"board": "shop"}""");

        Assert.Equal(200, (await SendAsync(_operator, "PUT", "api/v1/config/walls/team", """{"board": "fleet"}""")).Status);
        Assert.Equal(400, (await SendAsync(scoped, "PUT", "api/v1/config/walls/team", """{"board": "shop", "nodes": "*"}""")).Status);
        Assert.Equal("nodes web-*", TestAccounts.Open(Folder).Current.WallLinks.Find(Secrets.Hash(secret))!.ToCaller().Scope!.Describe());
        Assert.DoesNotContain("lobby", (await SendAsync(scoped, "GET", "api/v1/config/walls")).Body, StringComparison.Ordinal);
        Assert.Equal(409, (await SendAsync(scoped, "PUT", "api/v1/config/walls/lobby", """{"board": "shop"}""")).Status);
        Assert.Equal(404, (await SendAsync(scoped, "DELETE", "api/v1/config/walls/lobby")).Status);
        Assert.Equal(200, (await SendAsync(scoped, "DELETE", "api/v1/config/walls/team")).Status);
    });

    [Fact]
    public Task The_status_line_counts_only_the_outages_in_the_scope_of_the_link() => RunAsync(async () =>
    {
        var scoped = TestAccounts.CreateToken(Folder, Role.Operator, new(["web-*"], []), name: "bob");
        var lobby = await CreateAsync(_operator, "lobby", """{"board": "shop"}""");
        var team = await CreateAsync(scoped, "team", """{"board": "shop"}""");
        var check = await SendAsync(
            _operator, "PUT", "api/v1/config/checks/payroll", """{"push": true, "every": "1h", "token": "KumaToken1"}""");
        Assert.True(check.Status == 201, check.Body);

        var wall = "";
        await WaitUntilAsync(async () =>
        {
            await SendAsync("none", "POST", "api/push/KumaToken1?status=down");
            wall = (await SendAsync(lobby, "GET", "wall/data")).Body;
            return wall.Contains("1 check down, 1 open problem", StringComparison.Ordinal);
        });
        Assert.DoesNotContain("payroll", wall, StringComparison.Ordinal);
        Assert.Contains("\"0 of 0 nodes up\"", (await SendAsync(team, "GET", "wall/data")).Body, StringComparison.Ordinal);
    });

    [Fact]
    public Task An_invalid_link_is_rejected_with_its_field() => RunAsync(async () =>
    {
        var viewer = TestAccounts.CreateToken(Folder, Role.Viewer, name: "bob");
        Assert.Equal(403, (await SendAsync(viewer, "PUT", "api/v1/config/walls/a", """{"board": "shop"}""")).Status);
        foreach (var (field, body) in new[]
        {
            ("board", """{"board": "missing"}"""),
            ("range", """{"board": "shop", "range": "5"}"""),
            ("variables", """{"board": "shop", "variables": "m=1"}"""),
            ("variables", """{"board": "shop", "variables": ["n=1", "n=2"]}"""),
            ("hash", """{"board": "shop", "hash": "00"}"""),
        })
        {
            var response = await SendAsync(_operator, "PUT", "api/v1/config/walls/a", body);
            Assert.Equal((400, field), (response.Status, JsonElement.Parse(response.Body).GetProperty("field").GetString()));
        }
    });

    private async Task RunAsync(Func<Task> test)
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(Folder, out _);
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_WEB_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" },
            HoconObject.Empty);
        var context = TestCli.CreateContext();
        await using var seed = await TestSeed.StartAsync(
            SeedOptions.Load(context, settings, Folder), ProgramLog.CreateForStandardError(context, settings));
        await WaitUntilAsync(() => new WebUrlFile(Folder).Read() is not null);
        _baseUrl = new Uri(new WebUrlFile(Folder).Read()!);
        _operator = TestAccounts.CreateToken(Folder, Role.Operator);
        Assert.Equal(201, (await SendAsync(_operator, "PUT", "api/v1/config/boards/shop", Board)).Status);
        await test();
        await seed.StopAsync();
    }

    private async Task<string> CreateAsync(string token, string name, string body)
    {
        var response = await SendAsync(token, "PUT", $"api/v1/config/walls/{name}", body);
        Assert.True(response.Status == 201, response.Body);
        return new Uri(JsonElement.Parse(response.Body).GetProperty("secret").GetString()!).Fragment[1..];
    }

    /// <summary>Sends the secret both as an API token and as a wall link.</summary>
    private async Task<(int Status, string Body)> SendAsync(string secret, string method, string path, string? body = null)
    {
        using var http = new HttpClient { BaseAddress = _baseUrl, DefaultRequestHeaders = { Authorization = new("Bearer", secret) } };
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Headers = { { "Wall-Secret", secret } } };
        request.Content = body is null ? null : new StringContent(body);
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
