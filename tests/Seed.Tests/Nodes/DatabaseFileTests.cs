using ClusterMonitor.Seed.Care;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>The file of journal and archive before the journal's plug-in writes to it.</summary>
public sealed class DatabaseFileTests : IDisposable
{
    private const string Journal =
        "CREATE TABLE journal(ordering INTEGER PRIMARY KEY, created, deleted, persistence_id, sequence_number, message, manifest, "
            + "identifier, writer_uuid);";

    private readonly string _folder = Directory.CreateTempSubdirectory("database-file-").FullName;
    private readonly List<string> _notes = [];

    private string File => Path.Combine(_folder, "journal.db");

    private HistoryDatabase Database => HistoryDatabase.Sqlite($"Data Source={File};Pooling=false");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void One_that_is_missing_is_made_with_a_log_and_gives_deleted_space_back()
    {
        Database.Claim(_notes.Add);
        Assert.Equal("wal", Value("PRAGMA journal_mode"));
        Fill();
        Assert.True(Free() > 1_000);
        while (new ArchiveWriter(Database).GiveBack(pages: 256))
        {
        }

        Assert.InRange(Free(), 0, 64);
        Assert.Empty(_notes);
    }

    [Fact]
    public void One_that_can_not_give_space_back_is_asked_once_and_written_anew_at_the_next_start()
    {
        // As the plug-in makes it when nobody was there before it.
        Fill();
        var before = new FileInfo(File).Length;
        Assert.False(new ArchiveWriter(Database).GiveBack(pages: 256));
        Assert.True(Free() > 1_000);

        Database.Claim(_notes.Add);
        Assert.Contains("rewritten once", Assert.Single(_notes), StringComparison.Ordinal);
        Assert.Equal("wal", Value("PRAGMA journal_mode"));
        Assert.Equal("2", Value("PRAGMA auto_vacuum"));
        Assert.Equal(0, Free());
        Assert.True(new FileInfo(File).Length < before / 10);
        Assert.Equal("1", Value("SELECT COUNT(*) FROM journal"));

        Database.Claim(_notes.Add);
        Assert.Single(_notes);
    }

    [Fact]
    public void A_backup_of_one_that_can_not_give_space_back_makes_one_that_can()
    {
        Fill();
        using (var connection = Open())
        {
            BackupFile.Write(connection, [], Path.Combine(_folder, "backup"));
        }

        System.IO.File.Move(Path.Combine(_folder, "backup"), File, overwrite: true);
        Assert.Equal("2", Value("PRAGMA auto_vacuum"));
    }

    [Theory]
    [InlineData("CREATE TABLE recipes(name)", "it has a table recipes and no journal")]
    [InlineData("CREATE TABLE journal(day, text)", "its table journal has no column ordering")]
    [InlineData("PRAGMA application_id = 1196444487; PRAGMA user_version = 1", "its application_id is set")]
    public void Another_programs_is_refused_and_left_as_it_is(string made, string why)
    {
        Run(made);
        var content = System.IO.File.ReadAllBytes(File);
        var error = Assert.Throws<InvalidDataException>(() => Database.Claim(_notes.Add));
        Assert.Contains(why, error.Message, StringComparison.Ordinal);
        Assert.Equal(content, System.IO.File.ReadAllBytes(File));
    }

    [Fact]
    public void One_that_a_seed_had_only_begun_to_make_is_gone_on_with()
    {
        Run("CREATE TABLE snapshot(persistence_id, sequence_number)");
        Database.Claim(_notes.Add);
        Assert.Equal("wal", Value("PRAGMA journal_mode"));
    }

    [Fact]
    public void What_another_program_locks_is_said_in_words_that_help()
    {
        Run(Journal);
        using var other = Open();
        HistoryDatabase.Execute(other, "BEGIN EXCLUSIVE");
        using var connection = Open(timeout: 1);
        var error = Assert.Throws<SqliteException>(() => HistoryDatabase.Execute(connection, "DELETE FROM journal"));
        Assert.Equal(
            "the database is locked by another program: end that program",
            DatabaseErrors.Explain(new AggregateException("a write failed", error)));
    }

    /// <summary>A journal of some 8 MiB, of which one row is left.</summary>
    private void Fill() => Run(Journal + """
        INSERT INTO journal(ordering, message) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000) SELECT i, zeroblob(4000) FROM n;
        DELETE FROM journal WHERE ordering > 1;
        """);

    private long Free() => long.Parse(Value("PRAGMA freelist_count"), CultureInfo.InvariantCulture);

    private void Run(string sql)
    {
        using var connection = Open();
        HistoryDatabase.Execute(connection, sql);
    }

    private string Value(string sql)
    {
        using var connection = Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar()!.ToString()!;
    }

    private SqliteConnection Open(int timeout = 5)
    {
        var connection = new SqliteConnection($"Data Source={File};Pooling=false;Default Timeout={timeout}");
        connection.Open();
        return connection;
    }
}
