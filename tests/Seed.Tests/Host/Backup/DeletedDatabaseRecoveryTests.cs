using ClusterMonitor.Seed.Host.Backup;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Host.Backup;

/// <summary>Tests recovery when the database is deleted while the seed is writing to it.</summary>
[LinuxOnly]
public sealed class DeletedDatabaseRecoveryTests : AkkaTestKit
{
    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("lost-database-").FullName);
    private readonly SqliteConnection _connection;

    public DeletedDatabaseRecoveryTests()
    {
        _folder.CreateSubdirectory(_folder.SeedDirectory);
        File.WriteAllText(_folder.RulesFile, "rules.x { process = x }");
        _connection = new SqliteConnection($"Data Source={_folder.SeedDatabaseFile};Pooling=False");
        _connection.Open();
        ExecuteSql(
            "PRAGMA journal_mode=WAL; CREATE TABLE journal(n INTEGER); CREATE TABLE snapshot(n INTEGER); INSERT INTO journal VALUES (1)");
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _connection.Dispose();
        Directory.Delete(_folder.Path, recursive: true);
    }

    [Fact]
    public async Task Final_checkpoint_waits_for_the_checkpoint_of_another_connection()
    {
        using var recovery = new DeletedDatabaseRecovery(_folder, _folder.SeedDatabaseFile, TimeProvider.System);
        using var other = BackupFile.Open(_folder.SeedDatabaseFile, SqliteOpenMode.ReadWrite);
        using var probe = BackupFile.Open(_folder.SeedDatabaseFile, SqliteOpenMode.ReadWrite);
        BackupFile.QueryScalar(other, "PRAGMA busy_timeout = 60000");

        // The open transaction blocks the other connection while it holds the checkpoint lock.
        ExecuteSql("BEGIN IMMEDIATE; INSERT INTO journal VALUES (2)");
        var otherCheckpoint = Task.Run(() =>
        {
            while (BackupFile.QueryScalar(other, "PRAGMA wal_checkpoint(FULL)") != "0")
            {
            }
        });
        AwaitCondition(() => BackupFile.QueryScalar(probe, "PRAGMA wal_checkpoint(PASSIVE)") != "0", TimeSpan.FromMinutes(1));
        var checkpoint = recovery.CheckpointAsync(TimeSpan.FromMinutes(1));
        ExecuteSql("COMMIT");

        Assert.Null(await checkpoint);
        Assert.Equal(0, new FileInfo(_folder.SeedDatabaseFile + "-wal").Length);
        await otherCheckpoint;
    }

    [Theory]
    [InlineData("database")]
    [InlineData("folder")]
    [InlineData("everything")]
    public void Backup_contains_writes_from_before_and_after_the_deletion(string deleted)
    {
        using var recovery = new DeletedDatabaseRecovery(_folder, _folder.SeedDatabaseFile, TimeProvider.System);
        recovery.CacheFiles();
        ExecuteSql("INSERT INTO journal VALUES (2)");
        Assert.False(recovery.IsDeletedOrMoved);
        Assert.Null(recovery.SaveBackupIfDeleted());

        Delete(deleted);
        ExecuteSql("INSERT INTO journal VALUES (3)");
        Assert.True(recovery.IsDeletedOrMoved);
        var backupPath = recovery.SaveBackup();
        ExecuteSql("INSERT INTO journal VALUES (4)");
        Assert.Equal(backupPath, recovery.SaveBackupIfDeleted());

        BackupFile.Restore(_folder, _folder.SeedDatabaseFile, backupPath, TestCli.CreateContext());
        using var restored = BackupFile.Open(_folder.SeedDatabaseFile, SqliteOpenMode.ReadOnly);
        Assert.Equal("1,2,3,4", BackupFile.QueryScalar(restored, "SELECT group_concat(n) FROM journal"));
        Assert.Equal("rules.x { process = x }", File.ReadAllText(_folder.RulesFile));
    }

    [Fact]
    public void Raises_a_dashboard_warning_with_the_restore_command()
    {
        using var recovery = new DeletedDatabaseRecovery(_folder, _folder.SeedDatabaseFile, TimeProvider.System);
        var problems = TestProblems.Create();
        Sys.ActorOf(Props.Create(() => new DatabaseFileWatcher(recovery, _folder, problems, TimeSpan.FromMilliseconds(20))));
        ExpectNoMsg(TimeSpan.FromMilliseconds(100));
        Assert.Empty(problems.GetAll());
        Delete("database");
        var warning = problems.AwaitWarning(text => text.Contains("restore", StringComparison.Ordinal));
        Assert.Contains(_folder.SeedDatabaseFile, warning, StringComparison.Ordinal);
        Assert.Contains($"clustermonitor restore {recovery.BackupPath}", warning, StringComparison.Ordinal);
    }

    private void Delete(string scope)
    {
        foreach (var file in Directory.GetFiles(_folder.SeedDirectory))
        {
            File.Delete(file);
        }

        if (scope != "database")
        {
            Directory.Delete(scope == "folder" ? _folder.SeedDirectory : _folder.Path, recursive: true);
        }
    }

    private void ExecuteSql(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
