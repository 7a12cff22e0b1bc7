using ClusterMonitor.Seed.Care;
using ClusterMonitor.Seed.Fleet;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests;

/// <summary>A whole seed within the test's process, on a port and a data folder of its own.</summary>
public sealed class SeedHostTests : FolderTest
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly StringWriter _log = new();
    private int _starts;

    private async Task<SeedHost> StartAsync(int port = 0, string connection = "")
    {
        Folder.Create(Folder.Seed);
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
        var options = new SeedOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(++_starts));
        var context = Quiet.Context(error: TextWriter.Synchronized(_log));
        return await SeedHost.StartAsync(options, ProgramLog.ToStandardError(context, settings));
    }

    [Fact]
    public async Task A_start_takes_as_long_as_it_needs_and_the_log_tells_that_it_goes_on()
    {
        var notes = new List<string>();
        var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var outcome = SeedHost.AwaitStartAsync(started.Task, new HastyTime(), note =>
        {
            notes.Add(note);
            if (notes.Count == 5)
            {
                started.SetResult("the disk is full");
            }
        });
        Assert.Equal("the disk is full", await outcome.WaitAsync(Patience));
        Assert.All(notes, note => Assert.StartsWith("still starting", note, StringComparison.Ordinal));
    }

    /// <summary>Every wait is over at once.</summary>
    private sealed class HastyTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), period);
    }

    [Fact]
    public async Task A_seed_serves_dashboards_when_it_has_started_and_knows_its_nodes_when_it_starts_again()
    {
        var first = await StartAsync();
        var welcome = await first.Door.Ask<DashboardWelcome>(new DashboardHello { Who = "test" }, Patience);
        Assert.Equal("seed-1", welcome.Seed.Name);
        Assert.Equal(first.Address.ToString(), welcome.Seed.Address);
        await first.StopAsync();

        var second = await StartAsync();
        var frame = await second.Door.Ask<FleetFrame>(new FleetPull(), Patience);
        Assert.NotEqual(welcome.SeedIncarnation, frame.SeedIncarnation);
        await second.StopAsync();
    }

    [Fact]
    public async Task An_agent_that_says_hello_is_shown_and_can_be_asked_about()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await HelloFrom(seed));
        var detail = await seed.Door.Ask<NodeDetail>(new NodeQuery { Node = "b" }, Patience);
        Assert.Equal("b", detail.Node.Identity.Name);
        Assert.NotEmpty(detail.Transitions);
        var events = await seed.Door.Ask<EventsAnswer>(new EventsQuery { ToMs = long.MaxValue }, Patience);
        Assert.Contains(events.Transitions, t => t.Name == "b" && t.To == AvailabilityJoining);
        await seed.StopAsync();

        var again = await StartAsync();
        var frame = await again.Door.Ask<FleetFrame>(new FleetPull(), Patience);
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
        Assert.Equal(AvailabilityUnknown, frame.Nodes[0].Standing.State);
        await again.StopAsync();
    }

    [Fact]
    public async Task A_seed_whose_data_folder_was_deleted_leaves_a_backup_with_which_it_goes_on()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await HelloFrom(seed));
        Directory.Delete(Folder.Path, recursive: true);
        var saved = await seed.StopAsync();

        BackupFile.Restore(Folder, Folder.SeedDatabase, saved!, Quiet.Context());
        var again = await StartAsync();
        var frame = await again.Door.Ask<FleetFrame>(new FleetPull(), Patience);
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
        Assert.Null(await again.StopAsync());
    }

    [Fact]
    public async Task After_a_clean_stop_the_database_file_is_complete_without_its_log()
    {
        var seed = await StartAsync();
        Assert.IsType<HelloAccepted>(await HelloFrom(seed));
        await seed.StopAsync();

        using var copy = new SeedHostTests();
        copy.Folder.Create(copy.Folder.Seed);
        File.Copy(Folder.SeedDatabase, copy.Folder.SeedDatabase);
        var again = await copy.StartAsync();
        var frame = await again.Door.Ask<FleetFrame>(new FleetPull(), Patience);
        await again.StopAsync();
        Assert.Equal("b", Assert.Single(frame.Nodes).Identity.Name);
    }

    [Fact]
    public async Task The_database_may_lie_elsewhere()
    {
        var file = Path.Combine(Folder.Path, "elsewhere.db");
        var seed = await StartAsync(connection: $"Data Source={file}");
        await seed.StopAsync();
        Assert.True(File.Exists(file));
        Assert.False(File.Exists(Folder.SeedDatabase));
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task Two_seeds_that_start_on_one_empty_server_at_once_make_its_tables_once()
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
    public async Task A_port_in_use_is_one_line_with_the_remedy()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(port));
        Assert.Contains($"port {port}", error.Message, StringComparison.Ordinal);
        Assert.Contains("--port", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_that_is_none_is_refused_and_left_alone()
    {
        Folder.Create(Folder.Seed);
        var content = string.Concat(Enumerable.Repeat("this is no database\n", 500));
        await File.WriteAllTextAsync(Folder.SeedDatabase, content);
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync());
        Assert.Contains(Folder.SeedDatabase, error.Message, StringComparison.Ordinal);
        Assert.Equal(content, await File.ReadAllTextAsync(Folder.SeedDatabase));
    }

    [Fact]
    public async Task A_database_that_lacks_its_end_is_refused_with_the_remedy()
    {
        Folder.Create(Folder.Seed);
        await using (var connection = new SqliteConnection($"Data Source={Folder.SeedDatabase};Pooling=False"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "CREATE TABLE a (b); INSERT INTO a VALUES (zeroblob(100000))";
            await command.ExecuteNonQueryAsync();
        }

        await using (var file = File.OpenWrite(Folder.SeedDatabase))
        {
            file.SetLength(20_000);
        }

        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync().WaitAsync(Patience));
        Assert.Contains("the database is damaged", error.Message, StringComparison.Ordinal);
        Assert.Contains("restore a backup", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void One_data_folder_has_one_seed_and_tells_where_it_is()
    {
        Folder.Create(Folder.Seed);
        Folder.Create(Folder.Dashboard);
        using (var first = SeedLock.TryTake(Folder, out _))
        {
            Assert.NotNull(first);
            first.Tell(new HostPort("127.0.0.1", 4053));
            Assert.Null(SeedLock.TryTake(Folder, out var running));
            Assert.Equal(new HostPort("127.0.0.1", 4053), running);
        }

        using var next = SeedLock.TryTake(Folder, out _);
        Assert.NotNull(next);
        Assert.Equal(new HostPort("127.0.0.1", 4053), SeedLock.WhereIs(Folder));
        Assert.Equal("127.0.0.1:4053\n", File.ReadAllText(Folder.DashboardAddress));
    }

    [Theory]
    [InlineData(0, 0, null)]
    [InlineData(1, 0, "Stop the seed? Connected: agent a0")]
    [InlineData(5, 1, "Stop the seed? Connected: agents a0, a1, a2 and 2 more; viewer v0")]
    public void The_question_before_the_end_names_who_would_notice(int agents, int viewers, string? question) =>
        Assert.Equal(question, QuitPrompt.Question(new ConnectedPeers(
            [.. Enumerable.Range(0, agents).Select(i => "a" + i)], [.. Enumerable.Range(0, viewers).Select(i => "v" + i)])));

    /// <summary>What an agent is answered; what it is to look at may come before that.</summary>
    private static async Task<object> HelloFrom(SeedHost seed)
    {
        using var agent = Inbox.Create(seed.System);
        var hello = new NodeHello { NodeId = "3f0c9a52", Name = "b", Incarnation = 7, StartedMs = 1_000, Schema = new SchemaAnnounced() };
        seed.System.ActorSelection("/user/nodes").Tell(hello, agent.Receiver);
        object answer;
        do
        {
            answer = await agent.ReceiveAsync(Patience);
        }
        while (answer is ChecksAssigned);
        return answer;
    }
}
