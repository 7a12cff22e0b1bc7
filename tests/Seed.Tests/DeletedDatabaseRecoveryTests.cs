using ClusterMonitor.Seed.Care;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests;

/// <summary>Somebody deletes the database while the seed writes it.</summary>
public sealed class DeletedDatabaseRecoveryTests : TestKit
{
    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("lost-database-").FullName);
    private readonly SqliteConnection _seed;

    public DeletedDatabaseRecoveryTests()
    {
        _folder.Create(_folder.Seed);
        File.WriteAllText(_folder.Rules, "rules.x { process = x }");
        _seed = new SqliteConnection($"Data Source={_folder.SeedDatabase};Pooling=False");
        _seed.Open();
        Write("PRAGMA journal_mode=WAL; CREATE TABLE journal(n INTEGER); CREATE TABLE snapshot(n INTEGER); INSERT INTO journal VALUES (1)");
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _seed.Dispose();
        Directory.Delete(_folder.Path, recursive: true);
    }

    [Theory]
    [InlineData("database")]
    [InlineData("folder")]
    [InlineData("everything")]
    public void What_was_written_before_and_after_is_saved_as_a_backup(string deleted)
    {
        using var database = new DeletedDatabaseRecovery(_folder, _folder.SeedDatabase, TimeProvider.System);
        database.RememberFiles();
        Write("INSERT INTO journal VALUES (2)");
        Assert.False(database.IsLost);
        Assert.Null(database.SaveIfLost());

        Delete(deleted);
        Write("INSERT INTO journal VALUES (3)");
        Assert.True(database.IsLost);
        var first = database.Save();
        Write("INSERT INTO journal VALUES (4)");
        Assert.Equal(first, database.SaveIfLost());

        BackupFile.Restore(_folder, _folder.SeedDatabase, first, Quiet.Context());
        using var restored = BackupFile.Open(_folder.SeedDatabase, SqliteOpenMode.ReadOnly);
        Assert.Equal("1,2,3,4", BackupFile.Text(restored, "SELECT group_concat(n) FROM journal"));
        Assert.Equal("rules.x { process = x }", File.ReadAllText(_folder.Rules));
    }

    [Fact]
    public void Dashboards_are_told_what_to_do()
    {
        using var database = new DeletedDatabaseRecovery(_folder, _folder.SeedDatabase, TimeProvider.System);
        var fleet = CreateTestProbe("fleet");
        ICanTell toFleet = fleet.Ref;
        Sys.ActorOf(Props.Create(() => new DatabaseWatch(database, _folder, toFleet, TimeSpan.FromMilliseconds(20))));
        fleet.ExpectNoMsg(TimeSpan.FromMilliseconds(100));
        Delete("database");
        var told = fleet.FishForMessage<WarningRaised>(w => w.Text.Contains("restore", StringComparison.Ordinal), TimeSpan.FromSeconds(20));
        Assert.Contains(_folder.SeedDatabase, told.Text, StringComparison.Ordinal);
        Assert.Contains($"Seed restore {database.SavedTo}", told.Text, StringComparison.Ordinal);
    }

    private void Delete(string what)
    {
        foreach (var file in Directory.GetFiles(_folder.Seed))
        {
            File.Delete(file);
        }

        if (what != "database")
        {
            Directory.Delete(what == "folder" ? _folder.Seed : _folder.Path, recursive: true);
        }
    }

    private void Write(string sql)
    {
        using var command = _seed.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
