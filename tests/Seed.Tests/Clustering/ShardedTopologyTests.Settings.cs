using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Tests.Clustering;

// Covers the configuration store and the seed list in both multi-seed modes.
public sealed partial class ShardedTopologyTests
{
    [Fact]
    public async Task Standby_seed_receives_the_settings_and_catches_up_after_downtime()
    {
        // A running seed polls for external changes, so it could synchronize the other seed before it has read the entry.
        await (await StartAsync("a")).StopAsync();
        OpenLocalStore("a").Update("ann", _ => [new("meta", "old", "")]);
        var a = await StartAsync("a");
        await WaitForSeedListAsync("a", a.Address, "a leader up 0 true");
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await WaitForSeedListAsync("b", b.Address, "a leader up 0 true, b follower up 0 true");
        await b.StopAsync();
        Assert.NotNull(OpenLocalStore("b").Refresh().Find("meta", "old"));
        await WaitForSeedListAsync("a", a.Address, "a leader up 0 true, b follower unreachable");

        OpenLocalStore("a").Update("ann", _ => [new("meta", "old", null)]);
        OpenLocalStore("b").Update("bob", _ => [new("meta", "new", "")]);
        b = await StartAsync("b");

        await WaitUntilAsync("both seeds have both changes", () => Task.FromResult(new[] { "a", "b" }
            .Select(name => OpenLocalStore(name).Refresh())
            .All(snapshot => snapshot.Find("meta", "old") is null && snapshot.Find("meta", "new") is not null)));
        await b.StopAsync();
        await a.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Move_carries_the_settings_and_audit_log_to_all_seeds()
    {
        using var server = new PostgresSchema();
        var local = await StartAsync("a");
        await RunAsync("a", "token", "create", "grafana", "--seed", $"{local.Address}");
        await local.StopAsync();
        var config = Path.Combine(Folder.Path, "a.conf");
        await File.WriteAllTextAsync(config, $"monitor.seed.store = \"{server.Address}\"");

        await RunAsync("a", "db", "migrate", "--config", config);

        Assert.Contains("grafana", await RunAsync("a", "token", "list"), StringComparison.Ordinal);
        Assert.False(File.Exists(GetDataFolder("a").ConfigDatabaseFile));
        var audit = new AuditStore(ControlDatabase.CreatePostgres(server.ConnectionString)).ReadAfter(new AuditPosition());
        Assert.Single(audit.Entries, entry => entry.Target.EndsWith("grafana", StringComparison.Ordinal));
        var a = await StartAsync("a", (StoreVariable, server.Address));
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await WaitForSeedListAsync("b", b.Address, "a leader up 0 true, b follower up 0 true");
        Assert.Contains("grafana", await RunAsync("b", "token", "list", "--seed", $"{b.Address}"), StringComparison.Ordinal);
        await a.StopAsync();
        await b.StopAsync();

        GetDataFolder("c").CreateSubdirectory(GetDataFolder("c").SeedDirectory);
        var foreign = await TestCli.RunAsync(["token", "list", "--data", GetDataFolder("c").Path, "--config", config]);
        Assert.Contains("belongs to another cluster", foreign.Error, StringComparison.Ordinal);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Seed_that_starts_during_an_outage_notifies_stored_receivers()
    {
        using var server = new PostgresSchema();
        await using var webhook = FakeHttpServer.WithResponse("200 OK");
        var a = await StartAsync("a", (StoreVariable, server.Address));
        new ConfigStore(ControlDatabase.CreatePostgres(server.ConnectionString), new ClockMonitor(TimeProvider.System)).Update(
            "ann", _ => [new("receivers", "ops", $"type = webhook, url = \"{webhook.Url}\""), new("rules", "seed-database", "for = 0s")]);
        var cache = new AlertingConfigCache(GetDataFolder("a"));
        await WaitUntilAsync("the receiver is cached", () => Task.FromResult(cache.Load().Find("receivers", "ops") is not null));
        await a.StopAsync();

        var missingServer = $"postgres:///monitor?host={Uri.EscapeDataString(Folder.Path)}&user=monitor";
        await Assert.ThrowsAsync<UserError>(() => StartAsync("a", (StoreVariable, missingServer)));

        Assert.Contains(webhook.Requests, request => request.Body.Contains("cannot access the database", StringComparison.Ordinal));
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Change_whose_commit_is_not_confirmed_is_audited_as_unknown_with_its_body()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));
        server.Execute(
            """
            CREATE FUNCTION disconnect() RETURNS trigger LANGUAGE plpgsql
              AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(1); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON config_entry INITIALLY DEFERRED
              FOR EACH ROW WHEN (NEW.kind = 'receivers') EXECUTE FUNCTION disconnect()
            """);
        var request = new PutConfig { Kind = "receivers", Name = "ops", Body = "type = webhook, url = \"http://127.0.0.1:1/s3cret\"" };

        var refusal = await a.RequestRouter.Ask<QueryRefused>(
            new CallerRequest(new Caller("ann", Role.Admin, "token"), request), TimeSpan.FromSeconds(60));

        Assert.StartsWith("the change may have been applied", refusal.Text, StringComparison.Ordinal);
        var audit = new AuditStore(ControlDatabase.CreatePostgres(server.ConnectionString));
        await WaitUntilAsync("the change is audited", () => Task.FromResult(audit.ReadAll().Count > 0));
        var entry = Assert.Single(audit.ReadAll());
        Assert.Equal((AuditOutcome.Unknown, """{"type":"webhook","url":"<secret>"}"""), (entry.Outcome, entry.Detail));
        await a.StopAsync();
    }

    private ConfigStore OpenLocalStore(string name) =>
        new(ControlDatabase.CreateSqlite(GetDataFolder(name).ConfigDatabaseFile), new ClockMonitor(TimeProvider.System));

    private Task WaitForSeedListAsync(string name, HostPort address, string expected) =>
        WaitUntilAsync($"the seed list is {expected}", async () => await ListSeedsAsync(name, address) == expected);

    private async Task<string> ListSeedsAsync(string name, HostPort address)
    {
        var seeds = (await RunAsync(name, "seed", "list", "--json", "--seed", $"{address}"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line));
        return string.Join(", ", seeds.Select(s => $"{s!["name"]} {s["role"]} {s["state"]} {s["nodes"]} {s["settings_current"]}".Trim()));
    }
}
