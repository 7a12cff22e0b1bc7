using System.Diagnostics;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Host.Startup;

/// <summary>Runs a complete seed in process, with a dedicated port and data directory.</summary>
public sealed class SeedHostTests : DataFolderTestBase
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentStringWriter _log = new();
    private int _startCount;

    private async Task<SeedHost> StartAsync(int port = 0, string connection = "")
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["MONITOR_SEED_PORT"] = port.ToString(System.Globalization.CultureInfo.InvariantCulture),
            ["MONITOR_SEED_AGENT"] = "off",
            ["MONITOR_SEED_STORAGE_CONNECTION_STRING"] = connection,
        };
        if (connection.StartsWith("Host=", StringComparison.Ordinal))
        {
            environment["MONITOR_SEED_STORAGE_PROVIDER"] = "PostgreSQL.15";
        }

        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        var options = TestSeed.CreateOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(++_startCount));
        var context = TestCli.CreateContext(error: _log);
        return await TestSeed.StartAsync(options, ProgramLog.CreateForStandardError(context, settings));
    }

    [Fact]
    public async Task Running_seed_persists_through_Akka_Persistence_Sql()
    {
        var seed = await StartAsync();
        await PersistencePlugins.AssertLibraryIsUsedAsync(seed.System);
        await seed.StopAsync();
    }

    [Fact]
    public async Task Startup_has_no_timeout_and_logs_progress()
    {
        var logMessages = new List<string>();
        var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var logger = new TestLogger<StandaloneTopology>(message =>
        {
            logMessages.Add(message);
            if (logMessages.Count == 5)
            {
                started.SetResult("the disk is full");
            }
        });
        var outcome = StandaloneTopology.WaitForStartupAsync(started.Task, () => "waiting for disk space", new FastTimerProvider(), logger);
        Assert.Equal("the disk is full", await outcome.WaitAsync(Timeout));
        Assert.All(logMessages, message => Assert.StartsWith("Still starting: waiting for disk space", message, StringComparison.Ordinal));
    }

    /// <summary>A time provider whose timers first fire after 1 ms, regardless of the due time.</summary>
    private sealed class FastTimerProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), period);
    }

    [Fact]
    public async Task Serves_dashboards_after_startup_and_has_a_new_incarnation_after_a_restart()
    {
        var first = await StartAsync();
        var welcome = await first.RequestRouter.Ask<DashboardWelcome>(new DashboardHello { User = "test" }, Timeout);
        Assert.Equal("seed-1", welcome.Seed.Name);
        Assert.Equal(first.Address.ToString(), welcome.Seed.Address);
        await first.StopAsync();

        var second = await StartAsync();
        var frame = await second.RequestRouter.Ask<FleetFrame>(new FleetPull(), Timeout);
        Assert.NotEqual(welcome.SeedIncarnation, frame.SeedIncarnation);
        await second.StopAsync();
    }

    [Fact]
    public async Task Registered_node_can_be_queried_and_is_restored_after_a_restart()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await SendHelloAsync(seed));
        var detail = await seed.RequestRouter.Ask<NodeDetail>(new NodeQuery { Node = "b" }, Timeout);
        Assert.Equal("b", detail.Node.Identity.Name);
        Assert.NotEmpty(detail.Transitions);
        var events = await seed.RequestRouter.Ask<EventsResponse>(new EventsQuery { ToMs = long.MaxValue }, Timeout);
        Assert.Contains(events.Transitions, t => t.Name == "b" && t.To == AvailabilityJoining);
        await seed.StopAsync();

        var restarted = await StartAsync();
        var frame = await restarted.RequestRouter.Ask<FleetFrame>(new FleetPull(), Timeout);
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
        Assert.Equal(AvailabilityUnknown, frame.Nodes[0].Status.State);
        await restarted.StopAsync();
    }

    [Fact]
    [LinuxOnly]
    public async Task Writes_a_restorable_backup_on_stop_when_the_data_directory_was_deleted()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await SendHelloAsync(seed));
        Directory.Delete(Folder.Path, recursive: true);
        var backupPath = await seed.StopAsync();
        SqlitePools.Clear(Folder.SeedDatabaseFile); // Pooled connections would keep using the deleted file.

        BackupFile.Restore(Folder, Folder.SeedDatabaseFile, backupPath!, TestCli.CreateContext());
        var restarted = await StartAsync();
        var frame = await restarted.RequestRouter.Ask<FleetFrame>(new FleetPull(), Timeout);
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
        Assert.Null(await restarted.StopAsync());
    }

    [Fact]
    public async Task Database_file_is_complete_without_its_WAL_after_a_clean_stop()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await SendHelloAsync(seed));
        await seed.StopAsync();

        using var copy = new SeedHostTests();
        copy.Folder.CreateSubdirectory(copy.Folder.SeedDirectory);
        File.Copy(Folder.SeedDatabaseFile, copy.Folder.SeedDatabaseFile);
        var restarted = await copy.StartAsync();
        var frame = await restarted.RequestRouter.Ask<FleetFrame>(new FleetPull(), Timeout);
        await restarted.StopAsync();
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
    }

    [Fact]
    public async Task Uses_the_database_path_from_the_connection_string()
    {
        var file = Path.Combine(Folder.Path, "elsewhere.db");
        var seed = await StartAsync(connection: $"Data Source={file}");
        await seed.StopAsync();
        Assert.True(File.Exists(file));
        Assert.False(File.Exists(Folder.SeedDatabaseFile));
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Concurrent_seeds_create_the_PostgreSQL_tables_without_conflicts()
    {
        using var server = new PostgresSchema();
        using var other = new SeedHostTests();
        var seeds = await Task.WhenAll(Task.Run(() => TryStartAsync(this)), Task.Run(() => TryStartAsync(other)));
        await Task.WhenAll(seeds.OfType<SeedHost>().Select(s => s.StopAsync()));
        Assert.NotEmpty(seeds.OfType<SeedHost>());
        Assert.DoesNotContain("pg_", $"{_log}{other._log}", StringComparison.Ordinal);

        // Both are standalone seeds, so the later one is rejected if its first event collides with an event of the earlier one.
        async Task<SeedHost?> TryStartAsync(SeedHostTests test)
        {
            try
            {
                return await test.StartAsync(connection: server.ConnectionString);
            }
            catch (UserError e) when (e.Message.EndsWith(
                "another seed is writing to the same database; to share it, set monitor.seed.store on every seed",
                StringComparison.Ordinal))
            {
                return null;
            }
        }
    }

    [Fact]
    public async Task Port_in_use_error_names_the_port_and_the_option()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(port));
        Assert.Contains($"port {port}", error.Message, StringComparison.Ordinal);
        Assert.Contains("--port", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [LinuxOnly]
    public async Task Rejects_a_file_that_is_not_a_database_and_leaves_it_unchanged()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var content = string.Concat(Enumerable.Repeat("this is not a database\n", 500));
        await File.WriteAllTextAsync(Folder.SeedDatabaseFile, content);
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync());
        Assert.Contains(Folder.SeedDatabaseFile, error.Message, StringComparison.Ordinal);
        Assert.Equal(content, await File.ReadAllTextAsync(Folder.SeedDatabaseFile));
    }

    [Fact]
    public async Task Rejects_a_truncated_database_and_suggests_restoring_a_backup()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await using (var connection = new SqliteConnection($"Data Source={Folder.SeedDatabaseFile};Pooling=False"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "CREATE TABLE a (b); INSERT INTO a VALUES (zeroblob(100000))";
            await command.ExecuteNonQueryAsync();
        }

        await using (var file = File.OpenWrite(Folder.SeedDatabaseFile))
        {
            file.SetLength(20_000);
        }

        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync().WaitAsync(Timeout));
        Assert.Contains("the database is corrupt", error.Message, StringComparison.Ordinal);
        Assert.Contains("restore a backup", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Data_directory_lock_is_exclusive_and_publishes_the_seed_address()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        Folder.CreateSubdirectory(Folder.DashboardDirectory);
        using (var first = SeedLock.TryAcquire(Folder, out _))
        {
            Assert.NotNull(first);
            first.WriteAddress(new HostPort("127.0.0.1", 4053));
            Assert.Null(SeedLock.TryAcquire(Folder, out var running));
            Assert.Equal(new HostPort("127.0.0.1", 4053), running);
        }

        using var next = SeedLock.TryAcquire(Folder, out _);
        Assert.NotNull(next);
        Assert.Equal(new HostPort("127.0.0.1", 4053), SeedLock.ReadAddress(Folder));
        Assert.Equal("127.0.0.1:4053\n", File.ReadAllText(Folder.DashboardAddressFile));
    }

    [Theory]
    [InlineData(0, 0, null)]
    [InlineData(1, 0, "Stop the seed? Connected: agent a0")]
    [InlineData(5, 1, "Stop the seed? Connected: agents a0, a1, a2 and 2 more; viewer v0")]
    public void Quit_prompt_lists_connected_agents_and_viewers(int agents, int viewers, string? expectedPrompt) =>
        Assert.Equal(expectedPrompt, QuitPromptBuilder.Create(new ConnectedPeers(
            [.. Enumerable.Range(0, agents).Select(i => "a" + i)], [.. Enumerable.Range(0, viewers).Select(i => "v" + i)])));

    [Fact]
    public async Task A_missing_certificate_list_is_not_replaced_with_an_empty_one()
    {
        var path = Path.Combine(Folder.SeedDirectory, "enrolment.json");
        var seed = await StartAsync();
        var certificateCount = seed.Trust.Certificates.Count();

        File.Delete(path);
        await Fleet.Nodes.NodeRegistryHarness.WaitUntilAsync(
            () => _log.ToString().Contains("enrolment.json is missing", StringComparison.Ordinal));
        Assert.Equal(certificateCount, seed.Trust.Certificates.Count());
        await seed.StopAsync();

        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync());
        Assert.Contains("enrolment.json is missing", error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task An_emptied_database_is_not_a_first_start()
    {
        await (await StartAsync()).StopAsync();
        SqlitePools.Clear(Folder.SeedDatabaseFile);
        File.Delete(Folder.SeedDatabaseFile);
        await AssertHistoryIsMissingAsync("");
        await File.WriteAllTextAsync(Folder.SeedDatabaseFile, "");
        await AssertHistoryIsMissingAsync("");

        File.Delete(Path.Combine(Folder.SeedDirectory, HistoryMarker.FileName));
        await (await StartAsync()).StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task An_emptied_PostgreSQL_database_is_not_a_first_start()
    {
        using var server = new PostgresSchema();
        await (await StartAsync(connection: server.ConnectionString)).StopAsync();
        using (var connection = HistoryDatabase.CreatePostgres(server.ConnectionString).Open())
        {
            HistoryDatabase.Execute(connection, "DROP TABLE journal");
        }

        await AssertHistoryIsMissingAsync(server.ConnectionString);
    }

    [FactRequires("sqlite3")]
    public async Task The_documented_commands_recover_a_database_with_a_damaged_page()
    {
        const int NodeCount = 40;
        var seed = await StartAsync();
        for (var i = 0; i < NodeCount; i++)
        {
            Assert.IsType<HelloAccepted>(await SendHelloAsync(seed, $"id-{i}", $"web-{i}"));
        }

        await seed.StopAsync();
        SqlitePools.Clear(Folder.SeedDatabaseFile); // Pooled connections would keep using the damaged file.
        await RunShellAsync(
            """
            page=$(sqlite3 journal.db "SELECT pageno - 1 FROM dbstat WHERE name = 'journal' AND pagetype = 'leaf' LIMIT 1 OFFSET 1")
            dd if=/dev/zero of=journal.db bs=4096 seek="$page" count=1 conv=notrunc status=none
            """);
        Assert.Equal(1, (await TestCli.RunAsync(["db", "verify", "--data", Folder.Path])).Code);

        var blocks = MarkdownDocument.Load("docs/reference/backups.md").GetCodeBlocks("sh");
        await RunShellAsync(blocks.Single(block => block.Contains(".recover", StringComparison.Ordinal)));

        var restarted = await StartAsync();
        var frame = await restarted.RequestRouter.Ask<FleetFrame>(new FleetPull(), Timeout);
        Assert.InRange(frame.Nodes.Count, NodeCount / 2, NodeCount);
        Assert.IsType<HelloAccepted>(await SendHelloAsync(restarted));
        await restarted.StopAsync();
    }

    private async Task RunShellAsync(string script)
    {
        using var process = Process.Start(new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = Folder.SeedDirectory })!;
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }

    private async Task AssertHistoryIsMissingAsync(string connection)
    {
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(connection: connection));
        Assert.Contains("is missing or empty", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Sends an agent hello and returns the response, skipping any check assignments that arrive first.</summary>
    private static async Task<object> SendHelloAsync(SeedHost seed, string nodeId = "3f0c9a52", string name = "b")
    {
        using var agent = Inbox.Create(seed.System);
        var hello = new NodeHello { NodeId = nodeId, Name = name, Incarnation = 7, StartedMs = 1_000 };
        seed.System.ActorSelection("/user/nodes").Tell(hello, agent.Receiver);
        object response;
        do
        {
            response = await agent.ReceiveAsync(Timeout);
        }
        while (response is ChecksAssigned);
        return response;
    }
}
