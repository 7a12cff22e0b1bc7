using Akka.Coordination;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed.Tests.Sharding;

// Seeds that must not start or stay, and the state that a seed reports while the database is unusable.
public sealed partial class ShardedTopologyTests
{
    private const string Store = "MONITOR_SEED_STORE";

    [FactWith(PostgresSchema.Variable)]
    public async Task Only_the_seeds_of_a_monitor_can_use_its_database()
    {
        using var server = new PostgresSchema();
        await (await StartAsync("a", (Store, server.Address))).StopAsync();
        await RefusedAsync("Seed join", "b", (Store, server.Address));
        Assert.False(Directory.Exists(FolderOf("b").Ca));

        await SeedTrust.PrepareAsync(FolderOf("c"), "c", TimeProvider.System, _ => { });
        await RefusedAsync("another monitor", "c", (Store, server.Address));
        await RefusedAsync("monitor.seed.store is not set", "a");

        // As an older release left them.
        server.Run("DELETE FROM history_meta WHERE name IN ('seed_authority', 'seed_issuer'); DROP TABLE seed_revoked, seed_retention");
        File.Delete(FolderOf("a").StoreMarker);
        await RefusedAsync("another monitor", "b", (Store, server.Address));
        await RefusedAsync("another monitor", "c", (Store, server.Address));
        await (await StartAsync("a", (Store, server.Address))).StopAsync();

        // The first seed replaces a stolen CA.
        Directory.Delete(FolderOf("a").Ca, recursive: true);
        Directory.GetFiles(FolderOf("a").Seed, "*.pfx").ToList().ForEach(File.Delete);
        await (await StartAsync("a", (Store, server.Address))).StopAsync();
    }

    [Fact]
    public async Task A_folder_that_an_older_release_moved_does_not_start_without_its_store()
    {
        FolderOf("a").Create(FolderOf("a").Seed);
        await File.WriteAllTextAsync(FolderOf("a").SeedDatabase + ".moved", "");
        await RefusedAsync("journal.db.moved", "a");
        Assert.False(File.Exists(FolderOf("a").SeedDatabase));
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_move_names_the_standby_seed_which_then_stops_instead_of_notifying_too()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a");
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await UntilAsync("a knows b", () => Task.FromResult(SeedList.Read(FolderOf("a").Seeds).Seeds.Length == 2));
        await a.StopAsync();

        var config = Path.Combine(Folder.Path, "a.conf");
        await File.WriteAllTextAsync(config, $"monitor.name = a\nmonitor.seed.store = \"{server.Address}\"");
        Assert.Contains($"b at {b.Address}", await RunAsync(SeedCommand.Build, "a", "move", "--config", config), StringComparison.Ordinal);
        File.Delete(FolderOf("a").SeedDatabase + ".moved");
        await RefusedAsync("monitor.seed.store is not set", "a");

        a = await StartAsync("a", (Store, server.Address));
        await UntilAsync("b stops", () => Task.FromResult(ProgramShutdown.Get(b.System).Reason is SeedRejected));
        Assert.Null(ProgramShutdown.Get(a.System).Reason);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_revoked_seed_stops_and_cannot_start_again()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (Store, server.Address));
        await JoinAsync("b", a);
        var config = Path.Combine(Folder.Path, "b.conf");
        await File.WriteAllTextAsync(config, "monitor.seed { port = 0, agent = off, web.enabled = off }");
        var b = SeedCommand.Build(Context(TextWriter.Null)).RunAsync(["--config", config, "--data", FolderOf("b").Path]);
        await UntilAsync("b runs", () => Task.FromResult(Log().Contains("Listens on", StringComparison.Ordinal)));

        Assert.Contains("database password", await RunAsync(SeedCommand.Build, "a", "cert", "revoke", "b"), StringComparison.Ordinal);

        Assert.Equal(ExitCodes.Failed, await b.WaitAsync(Patience));
        await RefusedAsync("revoked", "b");
        await UntilAsync("a goes on alone", () => Task.FromResult(Cluster.Get(a.System).State.Members.Count == 1));
        Assert.Null(ProgramShutdown.Get(a.System).Reason);

        // Akka would skip Acquire, which marks seeds as removed, for as long as the lease says that it is held.
        var lease = LeaseProvider.Get(a.System).GetLease("test", "monitor-lease", "a");
        Assert.True(await lease.Acquire());
        Assert.False(lease.CheckLease());
        await a.StopAsync();
    }

    [Fact]
    public async Task A_seed_does_not_connect_to_a_revoked_seed()
    {
        var a = await StartAsync("a");
        await JoinAsync("b", a);
        await RunAsync(SeedCommand.Build, "a", "cert", "revoke", "b");
        await UntilAsync("a reads the revocation", () => Task.FromResult(a.Trust.RevokedSeeds().Count > 0));
        var b = await StartAsync("b");

        var dial = await Assert.ThrowsAsync<LinkException>(() => PeerLinks.Of(a.System).ConnectAsync(b.Address, CancellationToken.None));

        Assert.Contains("revoked", dial.Message, StringComparison.Ordinal);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_joined_seed_uses_the_first_seeds_retention_and_names_its_address()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (Store, server.Address), ("MONITOR_SEED_HISTORY_KEEP_RAW", "7d"));
        await JoinAsync("b", a);
        var b = await StartAsync("b", ("MONITOR_SEED_HISTORY_COMPACT_EVERY", "1s"));
        await UntilAsync("both log the retention", () => Task.FromResult(Log().Split("keep-raw 7").Length == 3));
        await UntilAsync("the status has both seeds and the size of the history", async () =>
            await AskAsync(b, "b", "status") is { } status
            && status.Contains($"{b.Address} up seed", StringComparison.Ordinal)
            && status.Contains("\nhistory ", StringComparison.Ordinal));

        await JoinAsync("c", a);
        Assert.Equal(ExitCodes.Failed, await SeedCommand.Build(Context(TextWriter.Null)).RunAsync(
            ["token", "create", "--data", FolderOf("c").Path]));
        Assert.Contains($"first seed, a at {a.Address}", Log(), StringComparison.Ordinal);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_that_cannot_load_its_journals_refuses_requests_and_notifies()
    {
        using var server = new PostgresSchema();
        await using var hook = new WebhookRecorder();
        await (await StartAsync("a", (Store, server.Address))).StopAsync();
        await File.WriteAllTextAsync(FolderOf("a").Rules, hook.Receiver + "rules.seed-database.for = 0s");
        server.Run("ALTER TABLE snapshot RENAME COLUMN snapshot TO broken");

        var a = await StartAsync("a", (Store, server.Address));
        var refused = await a.Door.Ask<QueryRefused>(new FleetPull(), Patience);
        Assert.Equal(QueryRefusal.Unavailable, refused.Reason);
        Assert.False((await a.Door.Ask<JournalWritable>(new ReadyQuery(), Patience)).Now);
        await UntilAsync("the receiver is notified", () => Task.FromResult(hook.Kinds.Contains("firing")));
        await a.StopAsync();
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_database_that_refuses_writes_fires_an_alert_and_ends_readiness()
    {
        using var server = new PostgresSchema();
        await using var hook = new WebhookRecorder();
        FolderOf("a").Create(FolderOf("a").Seed);
        await File.WriteAllTextAsync(FolderOf("a").Rules, hook.Receiver + "rules.seed-database.for = 0s");
        var a = await StartAsync("a", (Store, server.Address));
        await UntilAsync("it is ready", IsReadyAsync);

        server.Run("ALTER TABLE journal ADD CONSTRAINT refuse CHECK (FALSE) NOT VALID");

        await UntilAsync("the receiver is notified", () => Task.FromResult(hook.Kinds.Contains("firing")));
        await UntilAsync("it is not ready", async () => !await IsReadyAsync());
        server.Run("ALTER TABLE journal DROP CONSTRAINT refuse");
        await a.StopAsync();

        async Task<bool> IsReadyAsync() => (await a.Door.Ask<JournalWritable>(new ReadyQuery(), Patience)).Now;
    }

    [Fact]
    public async Task An_unusable_database_is_blamed_on_the_file_that_names_it()
    {
        var folder = FolderOf("b");
        folder.Create(folder.Seed);
        await File.WriteAllTextAsync(folder.JoinedSeed, $"monitor.seed.store postgres:///monitor?host={Folder.Path}&user=monitor\n");
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync("b"));
        Assert.Contains(folder.JoinedSeed, error.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Failed, error.ExitCode);
    }

    private async Task RefusedAsync(string reason, string name, params (string Key, string Value)[] environment)
    {
        var refused = await Assert.ThrowsAsync<UserError>(() => StartAsync(name, environment).WaitAsync(Patience));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, refused.ExitCode);
    }

    private async Task JoinAsync(string name, SeedHost first)
    {
        var line = (await RunAsync(SeedCommand.Build, "a", "token", "create", "--role", "seed")).Split(' ', '\n');
        await RunAsync(
            SeedCommand.Build, name, "join", first.Address.ToString(), "--token", line[Array.IndexOf(line, "--token") + 1], "--name", name,
            "--host", "127.0.0.1", "--no-run");
    }
}
