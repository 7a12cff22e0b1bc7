using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Host.Backup;

public sealed class ScheduledBackupTests : DataFolderTestBase
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ManualTimeProvider _time = new(new DateTimeOffset(2027, 1, 4, 3, 0, 0, TimeSpan.Zero));
    private readonly ConfigStore _store;
    private readonly BackupSchedule _schedule;

    public ScheduledBackupTests()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        TestJournal.Execute(Folder.SeedDatabaseFile, "CREATE TABLE journal(n INTEGER); CREATE TABLE snapshot(n INTEGER)");
        _store = new ConfigStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile), new ClockMonitor(_time));
        _schedule = new BackupSchedule(Path.Combine(Folder.Path, "backups"), Day, KeepCount: 2);
    }

    private List<BackupSource> Sources =>
        BackupService.CreateSources("a", Folder, HistoryDatabase.CreateSqlite($"Data Source={Folder.SeedDatabaseFile}"), isShared: false);

    private string[] Files =>
        [.. Directory.GetFiles(_schedule.Directory).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    private IReadOnlyList<string> Problems =>
        BackupStatus.GetProblems(_store.Current, _ => true, _time.GetUtcNow().ToUnixTimeMilliseconds());

    [Fact]
    public void A_backup_is_due_as_soon_as_the_directory_is_deleted()
    {
        Poll(Sources);
        Directory.Delete(_schedule.Directory, recursive: true);
        _time.Advance(TimeSpan.FromMinutes(1));
        Poll(Sources);
        Assert.Equal(["clustermonitor-a-20270104T030100Z.backup"], Files);
    }

    [Fact]
    public void Keeps_the_newest_backups_across_restarts_and_leaves_other_files_alone()
    {
        Directory.CreateDirectory(_schedule.Directory);
        string[] others = ["clustermonitor-a-b-20200101T000000Z.backup", "clustermonitor-a-manual.backup"];
        foreach (var name in others.Append("clustermonitor-a-20200101T000000Z.backup.new.part"))
        {
            File.WriteAllText(Path.Combine(_schedule.Directory, name), "");
        }

        for (var hour = 0; hour < 80; hour += 4, _time.Advance(TimeSpan.FromHours(4)))
        {
            Poll(Sources);
        }

        Assert.Equal(["clustermonitor-a-20270106T030000Z.backup", "clustermonitor-a-20270107T030000Z.backup", .. others], Files);
        Assert.Empty(Problems);
        var target = new DataFolder(Path.Combine(Folder.Path, "restored"));
        BackupFile.Restore(target, target.SeedDatabaseFile, Path.Combine(_schedule.Directory, Files[1]), TestCli.CreateContext());
        Assert.Empty(Directory.GetFiles(target.Path, BackupDirectory.Pattern, SearchOption.AllDirectories));
    }

    [Fact]
    public void A_failed_backup_deletes_nothing_and_is_reported_until_a_retry_succeeds()
    {
        Poll(Sources, _schedule with { KeepCount = 1 });
        var files = Files;
        var database = File.ReadAllBytes(Folder.SeedDatabaseFile);
        File.WriteAllBytes(Folder.SeedDatabaseFile, [.. database[..100], .. Enumerable.Repeat((byte)0xff, database.Length - 100)]);
        _time.Advance(Day);

        Poll(Sources, _schedule with { KeepCount = 1 });
        Assert.Equal(files, Files);
        Assert.StartsWith("seed a: failed to back up", Assert.Single(Problems), StringComparison.Ordinal);

        File.WriteAllBytes(Folder.SeedDatabaseFile, database);
        _time.Advance(TimeSpan.FromMinutes(10));
        Poll(Sources, _schedule with { KeepCount = 1 });
        Assert.Equal(["clustermonitor-a-20270105T031000Z.backup"], Files);
        Assert.Empty(Problems);
    }

    [Fact]
    public void A_backup_from_a_clock_that_was_ahead_does_not_displace_later_ones()
    {
        var directory = new BackupDirectory(_schedule, Sources[0]);
        foreach (var days in new[] { 0, 3650, 1, 2 })
        {
            directory.Add(_time.GetUtcNow().AddDays(days), CancellationToken.None);
        }

        Assert.Equal(["clustermonitor-a-20270105T030000Z.backup", "clustermonitor-a-20270106T030000Z.backup"], Files);
    }

    [Fact]
    public void A_file_in_place_of_the_directory_is_reported()
    {
        File.WriteAllText(_schedule.Directory, "");

        Poll(Sources);

        Assert.Contains("is not a directory", Assert.Single(Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_symbolic_link_in_the_directory_is_not_followed()
    {
        var target = Path.Combine(Folder.Path, "notes.txt");
        File.WriteAllText(target, "text");
        File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(_schedule.Directory).FullName, ".probe-a"), target);

        Poll(Sources);

        Assert.Empty(Problems);
        Assert.Equal("text", File.ReadAllText(target));
    }

    [Fact]
    public void A_dump_uses_the_same_server_and_trust_store_as_the_seed()
    {
        var bundle = Path.Combine(Folder.Path, "ca.crt");
        File.WriteAllText(bundle, "");
        Dictionary<string, string> variables = new() { ["HOME"] = Folder.Path, ["SSL_CERT_FILE"] = bundle };

        var environment = Get("Host=db1,db2:5433;SSL Mode=VerifyFull;Channel Binding=Require");

        Assert.Equal(
            (bundle, "read-write", "require"),
            (environment["PGSSLROOTCERT"], environment["PGTARGETSESSIONATTRS"], environment["PGCHANNELBINDING"]));
        Assert.Equal("/own.crt", Get("Host=db1;SSL Mode=VerifyFull;Root Certificate=/own.crt")["PGSSLROOTCERT"]);

        // With a root certificate, libpq would verify the server in this mode too.
        Assert.Null(Get("Host=db1;SSL Mode=Require")["PGSSLROOTCERT"]);

        Dictionary<string, string?> Get(string connectionString) =>
            PostgresDump.GetEnvironment(connectionString, name => variables.GetValueOrDefault(name));
    }

    [Fact]
    public void A_backup_that_does_not_run_becomes_overdue()
    {
        Poll(Sources);
        _time.Advance(TimeSpan.FromHours(29));
        Assert.Empty(Problems);

        _time.Advance(TimeSpan.FromHours(1));
        Assert.Contains("overdue", Assert.Single(Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_is_not_started_if_it_would_use_the_last_tenth_of_the_disk()
    {
        var directory = new BackupDirectory(_schedule, Sources[0]) { GetSpace = _ => ((100 << 20) + 1000, 1000 << 20) };

        var error = Assert.Throws<UserError>(() => directory.Add(_time.GetUtcNow(), CancellationToken.None));

        Assert.StartsWith("not enough space", error.Message, StringComparison.Ordinal);
        Assert.Empty(Files);
    }

    [Fact]
    public void Seeds_that_share_a_database_back_it_up_once_and_take_over_from_each_other()
    {
        List<string> writers = [];
        for (var hour = 0; hour < 80; hour++, _time.Advance(TimeSpan.FromHours(1)))
        {
            foreach (var seed in hour == 0 ? ["a", "b"] : hour < 30 ? ["b", "a"] : new[] { "b" })
            {
                Poll([new("shared+postgresql", "postgresql", ".dump", () => 0, (file, _) => Write(file, seed))], seed: seed);
            }
        }

        Assert.Equal(["a", "a", "b", "b"], writers);

        void Write(string file, string seed)
        {
            writers.Add(seed);
            File.WriteAllText(file, "");
        }
    }

    private void Poll(List<BackupSource> sources, BackupSchedule? schedule = null, string seed = "a")
    {
        using var service = new BackupService(
            schedule ?? _schedule, () => sources, seed, _store, TestProblems.Create(), _time, NullLogger.Instance);
        service.Poll(isStartup: false, CancellationToken.None);
    }
}
