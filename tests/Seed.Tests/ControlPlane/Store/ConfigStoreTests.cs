using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Store;

/// <summary>The contract of <see cref="ConfigStore"/>, which is the same on every database.</summary>
public sealed class ConfigStoreTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [AllDatabases]
    public void Changes_and_deletions_are_visible_to_other_processes(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var writer = database.OpenStore();
        var reader = database.OpenStore();
        const string Body = "note = \"'; DROP TABLE x; -- ü 🙂\"\r\n";

        writer.Update("ann", _ => [new("checks", "a", Body), new("checks", "b", ""), new("checks", "B", "x = 1")]);
        Assert.Equal(new ConfigEntry("checks", "a", database.NowMs, "ann", database.NowMs, Body, 0), reader.Refresh().Find("checks", "a"));
        Assert.Equal(["B", "a", "b"], reader.Current.GetAll("checks").Keys);

        writer.Update("bob", _ => [new("checks", "a", null)]);
        Assert.Null(reader.Refresh().Find("checks", "a"));
        Assert.Equal(database.NowMs + 1, database.OpenStore().Current.FindEntryOrTombstone("checks", "a")?.Revision);
        Assert.Equal(writer.Current.Digest, reader.Current.Digest);
    }

    [Theory]
    [AllDatabases]
    public void Only_changed_kinds_get_a_new_instance(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        var before = store.Update("ann", _ => [new("checks", "a", "x = 1"), new("rules", "a", "x = 1")]);
        Assert.Same(before, store.Refresh());

        database.OpenStore().Update("ann", _ => [new("rules", "a", "x = 2")]);

        Assert.Same(before.GetAll("checks"), store.Refresh().GetAll("checks"));
        Assert.NotSame(before.GetAll("rules"), store.Current.GetAll("rules"));
    }

    [Theory]
    [AllDatabases]
    public void Revisions_increase_when_the_clock_moves_backward(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        var first = store.Update("ann", _ => [new("checks", "a", "x = 1")]).Find("checks", "a")!;
        database.Time.AdjustWallClock(TimeSpan.FromHours(-1));

        store.Update("ann", _ => [new("checks", "a", null), new("checks", "a", "x = 2")]);

        var entry = database.OpenStore().Current.Find("checks", "a")!;
        Assert.Equal((first.Revision + 2, "x = 2"), (entry.Revision, entry.Body));
    }

    [Theory]
    [AllDatabases]
    public void Rejected_update_stores_nothing(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        ConfigChange[] invalidChanges =
        [
            new("checks", "b", "x = \0"),
            new("checks", "b\ud800", ""),
            new("checks", new string('n', 513), ""),
        ];

        Assert.Throws<FormatException>(() => store.Update("ann", _ => throw new FormatException()));
        foreach (var invalid in invalidChanges)
        {
            Assert.Throws<UserError>(() => store.Update("ann", _ => [new("checks", "a", ""), invalid]));
            Assert.Throws<UserError>(() => store.UpdateEventually("ann", [new("checks", "a", ""), invalid]));
        }

        store.Update("ann", _ => []);
        Assert.Empty(store.Current.EntriesAndTombstones);
        Assert.Equal(0, database.Count("config_entry") + database.Count("config_commit"));
    }

    [Theory]
    [AllDatabases]
    public async Task Concurrent_processes_do_not_lose_updates(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
        {
            var store = database.OpenStore();
            for (var i = 0; i < 5; i++)
            {
                store.Update("ann", snapshot => [new("meta", "count", snapshot.Find("meta", "count")?.Body + "x")]);
            }
        })));

        Assert.Equal(15, database.OpenStore().Current.Find("meta", "count")?.Body?.Length);
    }

    [Slow]
    [Theory]
    [AllDatabases]
    public void Eventual_update_applies_at_once_and_is_saved_when_the_database_is_available(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        using (new HeldWriteLock(database.Open()))
        {
            Assert.NotNull(store.UpdateEventually("ann", [new("sessions", "s", "user = ann")]).Find("sessions", "s"));
            Assert.Throws<DatabaseUnavailableError>(store.Flush);
        }

        Assert.NotNull(store.Refresh().Find("sessions", "s"));
        Assert.Equal(0, database.Count("config_entry"));
        store.Flush();
        Assert.Equal(store.Current.Find("sessions", "s"), database.OpenStore().Current.Find("sessions", "s"));
    }

    [Theory]
    [AllDatabases]
    public void Pending_entry_does_not_overwrite_a_later_deletion(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        store.UpdateEventually("ann", [new("sessions", "s", "user = ann")]);
        database.Time.Advance(TimeSpan.FromSeconds(1));
        database.OpenStore().Update("root", _ => [new("sessions", "s", null)]);

        store.Flush();

        Assert.Null(store.Current.Find("sessions", "s"));
        Assert.Null(database.OpenStore().Current.Find("sessions", "s"));
    }

    [Theory]
    [AllDatabases]
    public async Task Deletions_and_pushes_during_an_outage_survive_a_restart(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        using var directory = new TemporaryFolder();
        var folder = new DataFolder(directory.Path);
        Directory.CreateDirectory(folder.SeedDirectory);
        var store = database.OpenStore();
        store.Update("ann", _ => [new("sessions", "s", "user = ann")]);
        database.Execute("ALTER TABLE config_commit RENAME COLUMN id TO unavailable");
        store.UpdateEventually("ann", [new("sessions", "s", null)]);
        store.UpdateEventually("push", [PushEntries.CreateChange(PushEntries.Results, "shop", new PushReport(1_000, Failures: 1))]);
        await RunServiceAsync(store);
        database.Execute("ALTER TABLE config_commit RENAME COLUMN unavailable TO id");

        var restarted = database.OpenStore();
        Assert.NotNull(restarted.Current.Find("sessions", "s"));
        await RunServiceAsync(restarted);
        Assert.Null(restarted.Current.Find("sessions", "s"));
        Assert.Equal(new PushReport(1_000, Failures: 1), restarted.Current.Find<PushReport>(PushEntries.Results, "shop"));

        restarted.Flush();
        await RunServiceAsync(database.OpenStore());
        Assert.Equal("clock.json", Path.GetFileName(Assert.Single(Directory.GetFiles(folder.SeedDirectory))));

        async Task RunServiceAsync(ConfigStore running)
        {
            using var service = new ConfigRefreshService(
                running, folder, TestProblems.Create(), _ => { }, TimeProvider.System, NullLogger<ConfigRefreshService>.Instance);
            await service.StartAsync(CancellationToken.None);
            await service.StopAsync(CancellationToken.None);
        }
    }

    [Fact]
    public async Task Pushes_are_saved_locally_while_a_poll_waits_for_the_database()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var database = ControlDatabase.CreatePostgres($"Host=127.0.0.1;Port={((IPEndPoint)server.LocalEndpoint).Port};Username=test");
        var store = new ConfigStore(database, new ClockMonitor(TimeProvider.System));
        var log = new List<string>();
        using var directory = new TemporaryFolder();
        var folder = new DataFolder(directory.Path);
        Directory.CreateDirectory(folder.SeedDirectory);
        using var service = new ConfigRefreshService(
            store, folder, TestProblems.Create(), _ => { }, TimeProvider.System, new TestLogger<ConfigRefreshService>(log.Add));
        await service.StartAsync(CancellationToken.None);
        using var pollConnection = await server.AcceptTcpClientAsync().WaitAsync(Timeout);

        store.UpdateEventually("push", [PushEntries.CreateChange(PushEntries.Results, "shop", new PushReport(1_000))]);

        Assert.True(SpinWait.SpinUntil(() => File.Exists(Path.Combine(folder.SeedDirectory, "pending-pushes.json")), Timeout));
        Assert.Empty(log);
        server.Stop();
        pollConnection.Close();
        await service.StopAsync(CancellationToken.None).WaitAsync(Timeout);
    }

    [Fact]
    public void Pending_entries_are_bounded_but_deletions_are_always_accepted()
    {
        using var database = new TestControlDatabase(DatabaseKind.Sqlite);
        var store = database.OpenStore();
        var expiresMs = database.NowMs + 1000;
        store.UpdateEventually(
            "ann", Enumerable.Range(0, ConfigCache.MaxPendingEntries).Select(i => new ConfigChange("s", $"{i}", "", expiresMs)));

        Assert.Throws<DatabaseUnavailableError>(() => store.UpdateEventually("ann", [new("s", "new", "")]));
        Assert.Null(store.UpdateEventually("ann", [new("s", "7", null)]).Find("s", "7"));

        database.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["new"], store.UpdateEventually("ann", [new("s", "new", "")]).GetAll("s").Keys);
    }

    [Slow]
    [Fact]
    public async Task Unresponsive_server_fails_updates_and_blocks_neither_eventual_updates_nor_shutdown()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var database = ControlDatabase.CreatePostgres($"Host=127.0.0.1;Port={((IPEndPoint)server.LocalEndpoint).Port};Username=test");
        var store = new ConfigStore(database, new ClockMonitor(TimeProvider.System));
        var log = new List<string>();
        using var folder = new TemporaryFolder();
        using var service = new ConfigRefreshService(
            store,
            new DataFolder(folder.Path),
            TestProblems.Create(),
            rollback => log.Add(rollback.Detail),
            TimeProvider.System,
            new TestLogger<ConfigRefreshService>(log.Add));
        await service.StartAsync(CancellationToken.None);
        using var pollConnection = await server.AcceptTcpClientAsync().WaitAsync(Timeout);

        var update = Task.Run(() => store.Update("ann", _ => [new("checks", "a", "")]));
        store.UpdateEventually("ann", [new("sessions", "s", "")]);
        await service.StopAsync(CancellationToken.None).WaitAsync(Timeout);

        Assert.NotNull(store.Current.Find("sessions", "s"));
        Assert.Contains(log, line => line.StartsWith("Failed to save pending settings", StringComparison.Ordinal));
        await Assert.ThrowsAsync<DatabaseUnavailableError>(() => update.WaitAsync(Timeout));
        Assert.False(store.IsSynchronized);
    }

    [Theory]
    [AllDatabases]
    public void Expired_rows_are_purged_without_hiding_later_changes(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        var reader = database.OpenStore();
        database.Time.Advance(ClockMonitor.StartupDelay);
        var users = store.Update("ann", _ => [new("users", "ann", "")]).GetAll("users");
        store.Update("ann", _ => [new("sessions", "a", "", database.NowMs + 1000), new("sessions", "b", null, database.NowMs + 1000)]);
        reader.Refresh();

        database.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("ann", Assert.Single(store.Refresh().EntriesAndTombstones).Name);
        store.Flush();

        Assert.Same(users, store.Current.GetAll("users"));
        Assert.Equal(1, database.Count("config_entry"));
        database.OpenStore().Update("ann", _ => [new("sessions", "c", "")]);
        Assert.Equal(["c"], reader.Refresh().GetAll("sessions").Keys);
    }

    [Theory]
    [InlineData(0, 5, 0)]
    [InlineData(9, 5, 9)]
    [InlineData(3, 5, 5)]
    [InlineData(3, 0, 0)]
    public void Tombstone_outlives_the_entry(long entryExpiresMs, long requestedMs, long expectedMs)
    {
        var snapshot = ConfigSnapshot.Empty.With(new ConfigEntry("s", "a", 1, "ann", 1, "", entryExpiresMs));
        Assert.Equal(expectedMs, snapshot.CreateEntry(new ConfigChange("s", "a", null, requestedMs), "ann", 2).ExpiresMs);
    }

    [Theory]
    [AllDatabases]
    public void Restored_database_is_read_again_even_if_its_sequence_has_caught_up(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = database.OpenStore();
        var users = store.Update("ann", _ => [new("checks", "a", "old"), new("users", "ann", ""), new("tokens", "t", "")]).GetAll("users");

        // Without a journal, the copies would be mistaken for the tables of another application.
        database.Execute("CREATE TABLE journal(ordering INT, created INT, deleted INT, persistence_id INT, sequence_number INT, "
            + "message INT, manifest INT, identifier INT, writer_uuid INT)");
        database.Execute("CREATE TABLE entries AS SELECT * FROM config_entry; CREATE TABLE commits AS SELECT * FROM config_commit");
        store.Update("ann", _ => [new("checks", "a", "new"), new("checks", "b", ""), new("tokens", "t", null)]);
        store.Update("ann", _ => [Revocation.Create("t"), WebJsonImporter.CreateRevocationMarker("t")]);
        store.UpdateEventually("ann", [new("sessions", "s", "")]);

        database.Execute(
            "DELETE FROM config_entry; DELETE FROM config_commit; "
                + "INSERT INTO config_entry SELECT * FROM entries; INSERT INTO config_commit SELECT * FROM commits");
        database.OpenStore().Update("bob", _ => [new("checks", "c", "")]);

        Assert.Equal(["a=old", "c="], store.Refresh().GetAll("checks").Values.Select(entry => $"{entry.Name}={entry.Body}"));
        Assert.NotNull(store.Current.Find("sessions", "s"));
        Assert.Same(users, store.Current.GetAll("users"));

        Assert.Equal("reverted: checks/a, checks/b; reapplied: tokens/t (deletion)", store.TakeRollback()?.Detail);
        Assert.Empty(store.Current.GetAll("tokens"));
        store.Flush();
        Assert.Empty(database.OpenStore().Current.GetAll("tokens"));
        Assert.Null(store.TakeRollback());
    }

    [Theory]
    [AllDatabases]
    public void Newer_schema_is_refused_and_left_unchanged(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var running = database.OpenStore();
        database.Execute("UPDATE config_meta SET value = 99 WHERE name = 'schema_version'");

        var error = Assert.Throws<DatabaseUnavailableError>(() => database.OpenStore());

        Assert.Contains(
            "schema version 99 is newer than the supported version 1; upgrade the seed", error.Message, StringComparison.Ordinal);
        Assert.Throws<DatabaseUnavailableError>(() => running.Update("ann", _ => [new("checks", "a", "")]));
    }

    [Fact]
    public void Initial_sync_is_remembered_after_a_restart()
    {
        using var database = new TestControlDatabase(DatabaseKind.Sqlite);
        var store = database.OpenStore(requiresInitialSync: true);
        store.Update("ann", _ => [new("users", "ann", "")]);
        Assert.False(store.IsSynchronized);

        store.Merge([], completesSync: true);
        store.Flush();

        Assert.True(store.IsSynchronized);
        Assert.True(database.OpenStore(requiresInitialSync: true).IsSynchronized);
    }
}
