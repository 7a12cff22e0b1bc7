using ClusterMonitor.Seed.Host.Backup;

namespace ClusterMonitor.Seed.Tests.Host.Backup;

/// <summary>Verifies which files in the data directory are backed up and restored.</summary>
[LinuxOnly]
public sealed class BackupFileTests : DataFolderTestBase
{
    private static readonly ProgramContext Context = TestCli.CreateContext();

    private static readonly string[] InstalledFiles =
    [
        "ca/ca.key", "ca/ca.crt", "seed/ca.crt", "seed/seed.pfx", "seed/enrolment.json", "agents/ca.crt", "agents/seed/node-id",
        "dashboard/dashboard.pfx", "rules.conf",
    ];

    private DataFolder SourceFolder => new(Path.Combine(Folder.Path, "seed's"));

    private DataFolder TargetFolder => new(Path.Combine(Folder.Path, "other"));

    private string BackupPath => Path.Combine(Folder.Path, "file");

    [Fact]
    public void Includes_seed_files_of_any_size_and_reports_skipped_large_user_files()
    {
        CreateDatabase();
        CreateFileOfSize("seed/enrolment.json", 3 << 20);
        CreateFileOfSize("film", 3 << 20);
        CreateFileOfSize("secrets/mail", 9);
        Assert.Equal([$"{SourceFolder.Path}/film: larger than 1 MiB"], BackupFile.Write(
            SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context).Skipped);

        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context);
        Assert.Equal(3 << 20, new FileInfo(Path.Combine(TargetFolder.Path, "seed/enrolment.json")).Length);
        Assert.Equal(9, new FileInfo(Path.Combine(TargetFolder.Path, "secrets/mail")).Length);
        Assert.False(File.Exists(Path.Combine(TargetFolder.Path, "film")));
    }

    [Fact]
    public void Error_for_a_corrupt_database_recommends_a_restore()
    {
        CreateDatabase();
        var bytes = File.ReadAllBytes(SourceFolder.SeedDatabaseFile);
        bytes.AsSpan(100).Fill(0xff); // Keeps only the database header.
        File.WriteAllBytes(SourceFolder.SeedDatabaseFile, bytes);
        var error = Assert.Throws<UserError>(() => BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context));
        Assert.Contains("restore a backup", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Error_names_the_missing_destination_directory()
    {
        CreateDatabase();
        var missing = Path.Combine(Folder.Path, "usb", "file");
        var error = Assert.Throws<UserError>(() => BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, missing, Context));
        Assert.Equal($"directory {Folder.Path}/usb not found; create it or choose a different path", error.Message);
    }

    [Fact]
    public void Restore_skips_lock_files_in_an_older_backup()
    {
        CreateBackupWithEntry("seed/enrolment.lock");
        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context);
        Assert.True(File.Exists(TargetFolder.SeedDatabaseFile));
        Assert.False(File.Exists(Path.Combine(TargetFolder.SeedDirectory, "enrolment.lock")));
    }

    [Theory]
    [InlineData("../elsewhere")]
    [InlineData("/tmp/elsewhere")]
    [InlineData("../other-folder/x")]
    public void Restore_rejects_paths_outside_the_data_directory(string path)
    {
        CreateBackupWithEntry(path);
        var error = Assert.Throws<UserError>(() => BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context));
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.GetFullPath(path, TargetFolder.Path)));
    }

    [Fact]
    public void Restore_replaces_the_keys_and_settings_of_a_fresh_installation()
    {
        CreateDatabase();
        WriteInstalledFiles(SourceFolder, "old");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        WriteInstalledFiles(TargetFolder, "fresh");
        WriteFile(TargetFolder, "seed/web.json", "fresh");
        WriteFile(TargetFolder, "agents/joined/ca.crt", "old");
        WriteFile(TargetFolder, "notes.txt", "mine");

        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context);

        Assert.All(InstalledFiles, file => Assert.Equal("old", ReadFile(TargetFolder, file)));
        Assert.False(File.Exists(Path.Combine(TargetFolder.SeedDirectory, "web.json")));
        Assert.Equal(("old", "mine"), (ReadFile(TargetFolder, "agents/joined/ca.crt"), ReadFile(TargetFolder, "notes.txt")));
        var preRestoreCopy = new DataFolder(Assert.Single(Directory.GetDirectories(TargetFolder.Path, "before-restore-*")));
        Assert.All(InstalledFiles, file => Assert.Equal("fresh", ReadFile(preRestoreCopy, file)));
        Assert.DoesNotContain(BackupFileSet.Read(TargetFolder, TargetFolder.SeedDatabaseFile).Files, f => f.Path.StartsWith('b'));
    }

    [Fact]
    public void Restore_into_the_same_installation_keeps_newer_revocations_and_repairs_the_CA_key()
    {
        CreateDatabase();
        WriteInstalledFiles(SourceFolder, "old");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        const string Newer = """{"version": 1, "tokens": [], "certificates": []}""";
        WriteFile(SourceFolder, "seed/enrolment.json", Newer);
        WriteFile(SourceFolder, "ca/ca.key", "damaged");

        BackupFile.Restore(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);

        Assert.Equal((Newer, "old"), (ReadFile(SourceFolder, "seed/enrolment.json"), ReadFile(SourceFolder, "ca/ca.key")));
    }

    [Theory]
    [InlineData("ops.url", true)]
    [InlineData("ops.url", false)]
    [InlineData("secrets/mail", false)]
    public void Restore_into_another_directory_updates_secret_references(string secret, bool originalExists)
    {
        CreateDatabase();
        WriteFile(SourceFolder, secret, "https://example.org/hook");
        WriteFile(SourceFolder, "rules.conf", FormatRules(SourceFolder));
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        if (!originalExists)
        {
            Directory.Delete(SourceFolder.Path, recursive: true);
        }

        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context);

        Assert.Equal(FormatRules(TargetFolder), ReadFile(TargetFolder, "rules.conf"));

        string FormatRules(DataFolder folder) => $"a = \"file:{folder.Path}/{secret}\"\nb = \"file:/run/secrets/token\"\n";
    }

    [Fact]
    public void Applies_the_size_limit_to_the_target_of_a_symbolic_link()
    {
        CreateDatabase();
        File.WriteAllBytes(Path.Combine(Folder.Path, "film"), new byte[3 << 20]);
        File.CreateSymbolicLink(Path.Combine(SourceFolder.Path, "film"), Path.Combine(Folder.Path, "film"));
        Assert.Equal([$"{SourceFolder.Path}/film: larger than 1 MiB"], BackupFile.Write(
            SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context).Skipped);
    }

    [Fact]
    public async Task Backup_with_PostgreSQL_includes_the_files_and_recommends_pg_dump()
    {
        WriteInstalledFiles(SourceFolder, "old");
        WriteFile(SourceFolder, "seed/joined", "monitor.seed.store postgres://monitor@db.example/monitor\n");

        var backup = await TestCli.RunAsync(["backup", BackupPath, "--data", SourceFolder.Path]);
        var restore = await TestCli.RunAsync(["restore", BackupPath, "--data", TargetFolder.Path]);

        Assert.Equal((0, 0), (backup.Code, restore.Code));
        Assert.Contains("pg_dump", backup.Error, StringComparison.Ordinal);
        Assert.All(InstalledFiles, file => Assert.Equal("old", ReadFile(TargetFolder, file)));
        Assert.False(File.Exists(TargetFolder.SeedDatabaseFile));
        Assert.Contains(
            "PostgreSQL", (await TestCli.RunAsync(["db", "verify", "--data", SourceFolder.Path])).Error, StringComparison.Ordinal);
        Assert.Contains(
            "nothing to migrate", (await TestCli.RunAsync(["db", "migrate", "--data", SourceFolder.Path])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_detects_an_external_store_from_the_marker_file()
    {
        WriteInstalledFiles(SourceFolder, "old");
        await File.WriteAllTextAsync(SourceFolder.StoreMarkerFile, "fingerprint");

        var backup = await TestCli.RunAsync(["backup", BackupPath, "--data", SourceFolder.Path]);

        Assert.Equal(0, backup.Code);
        Assert.Contains("pg_dump", backup.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Corrupt_backup_does_not_replace_the_CA_key(bool truncate)
    {
        CreateDatabase();
        WriteInstalledFiles(SourceFolder, "old");
        WriteFile(SourceFolder, "ca/ca.key", "the intact key");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        var bytes = File.ReadAllBytes(BackupPath);
        bytes[bytes.AsSpan().IndexOf("the intact key"u8)] ^= (byte)(truncate ? 0 : 1);
        File.WriteAllBytes(BackupPath, truncate ? bytes[..^1] : bytes);

        var error = Assert.Throws<UserError>(() => BackupFile.Restore(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context));

        Assert.Contains(truncate ? "is truncated" : "is corrupt", error.Message, StringComparison.Ordinal);
        Assert.Equal("the intact key", ReadFile(SourceFolder, "ca/ca.key"));
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void Read_only_backup_without_checksums_restores_a_private_writable_database_without_keys()
    {
        CreateDatabase();
        WriteFile(SourceFolder, "ca/ca.key", "the private key");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        TestJournal.Execute(BackupPath, "ALTER TABLE backup_file DROP COLUMN sha256");
        File.SetUnixFileMode(BackupPath, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        File.Move(BackupPath, BackupPath + ";a=b");

        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath + ";a=b", Context);

        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(TargetFolder.SeedDatabaseFile));
        Assert.DoesNotContain("the private key", File.ReadAllText(TargetFolder.SeedDatabaseFile), StringComparison.Ordinal);
        Assert.Equal("the private key", ReadFile(TargetFolder, "ca/ca.key"));
    }

    [Fact]
    public void Reports_directories_beyond_the_depth_limit_and_skips_links_to_a_parent()
    {
        CreateFileOfSize("1/2/3/4/5/kept", 1);
        CreateFileOfSize("1/2/3/4/5/6/lost", 1);
        Directory.CreateSymbolicLink(Path.Combine(SourceFolder.Path, "1/up"), "..");

        var files = BackupFileSet.Read(SourceFolder, SourceFolder.SeedDatabaseFile);

        Assert.Equal("1/2/3/4/5/kept", Assert.Single(files.Files).Path);
        Assert.Equal([$"{SourceFolder.Path}/1/2/3/4/5/6: exceeds the maximum directory depth of 5"], files.Skipped);
    }

    [Theory]
    [InlineData("1/2/3/4/5/6/lost", 1, 1)]
    [InlineData("film", 3 << 20, 0)]
    public async Task Backup_fails_when_incomplete_but_not_when_a_large_file_is_excluded(string file, int bytes, int exitCode)
    {
        CreateDatabase();
        CreateFileOfSize(file, bytes);

        var backup = await TestCli.RunAsync(["backup", BackupPath, "--data", SourceFolder.Path]);

        Assert.Equal((exitCode, exitCode != 0), (backup.Code, backup.Error.Contains("is incomplete", StringComparison.Ordinal)));
        Assert.Contains("Skipped:", backup.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(BackupPath));
    }

    [Fact]
    public void Backup_does_not_modify_the_source_database()
    {
        SourceFolder.CreateSubdirectory(SourceFolder.SeedDirectory);
        TestJournal.Execute(SourceFolder.SeedDatabaseFile, "PRAGMA auto_vacuum = INCREMENTAL; CREATE TABLE journal(n INTEGER)");
        var before = File.ReadAllBytes(SourceFolder.SeedDatabaseFile);

        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);

        Assert.Equal(before, File.ReadAllBytes(SourceFolder.SeedDatabaseFile));
        using var copy = BackupFile.Open(BackupPath, Microsoft.Data.Sqlite.SqliteOpenMode.ReadOnly);
        Assert.Equal("2", BackupFile.QueryScalar(copy, "PRAGMA auto_vacuum"));
    }

    [Theory]
    [InlineData("seed/enrolment.json", "", "old")]
    [InlineData("seed/enrolment.json", "{}", "old")]
    [InlineData("seed/seed.pfx", "damaged", "old")]
    [InlineData("agents/seed/node-id", "3f0c", "old")]
    [InlineData("rules.conf", "", "")]
    public async Task Restore_replaces_a_damaged_file_of_the_seed_and_can_keep_the_history(string file, string content, string expected)
    {
        CreateDatabase();
        WriteInstalledFiles(SourceFolder, "old");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        WriteFile(SourceFolder, file, content);
        WriteFile(SourceFolder, "seed/journal.db", "newer");

        var restore = await TestCli.RunAsync(["restore", "--keep-history", BackupPath, "--data", SourceFolder.Path]);

        Assert.Equal((0, expected, "newer"), (restore.Code, ReadFile(SourceFolder, file), ReadFile(SourceFolder, "seed/journal.db")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Restore_does_not_apply_the_write_ahead_log_of_the_previous_database(bool isDeleted)
    {
        CreateDatabase();
        var database = SourceFolder.SeedDatabaseFile;
        BackupFile.Write(SourceFolder, database, BackupPath, Context);
        byte[] log;
        using (var connection = BackupFile.Open(database, Microsoft.Data.Sqlite.SqliteOpenMode.ReadWrite))
        {
            BackupFile.QueryScalar(connection, "PRAGMA journal_mode = WAL");
            BackupFile.QueryScalar(connection, "INSERT INTO journal VALUES (1)");
            log = File.ReadAllBytes(database + "-wal");
        }

        File.WriteAllBytes(database + "-wal", log);
        if (isDeleted)
        {
            File.Delete(database);
        }

        BackupFile.Restore(SourceFolder, database, BackupPath, Context);

        using var restored = BackupFile.Open(database, Microsoft.Data.Sqlite.SqliteOpenMode.ReadWrite);
        Assert.Equal("0", BackupFile.QueryScalar(restored, "SELECT COUNT(*) FROM journal"));
        Assert.Equal(log, File.ReadAllBytes(Assert.Single(Directory.GetFiles(SourceFolder.SeedDirectory, "*before-restore-*-wal"))));
    }

    [Fact]
    public void Restore_leaves_no_side_file_of_a_deleted_database_or_an_interrupted_restore()
    {
        CreateDatabase();
        TestJournal.Execute(SourceFolder.ConfigDatabaseFile, "CREATE TABLE settings(n INTEGER)");
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        string[] databases = ["journal.db", "journal.db.part", "config.db", "config.db.part"];
        string[] sideFiles = [.. databases.SelectMany(name => new[] { $"seed/{name}-wal", $"seed/{name}-shm", $"seed/{name}-journal" })];
        foreach (var file in sideFiles)
        {
            WriteFile(TargetFolder, file, "stale");
        }

        BackupFile.Restore(TargetFolder, TargetFolder.SeedDatabaseFile, BackupPath, Context);

        Assert.True(File.Exists(TargetFolder.ConfigDatabaseFile));
        Assert.DoesNotContain(sideFiles, file => File.Exists(Path.Combine(TargetFolder.Path, file)));
    }

    private static void WriteInstalledFiles(DataFolder folder, string content)
    {
        foreach (var file in InstalledFiles)
        {
            WriteFile(folder, file, content);
        }
    }

    private static string ReadFile(DataFolder folder, string file) => File.ReadAllText(Path.Combine(folder.Path, file));

    private static void WriteFile(DataFolder folder, string file, string content)
    {
        var path = Path.Combine(folder.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }

    private void CreateDatabase()
    {
        SourceFolder.CreateSubdirectory(SourceFolder.SeedDirectory);
        TestJournal.Execute(SourceFolder.SeedDatabaseFile, "CREATE TABLE journal(n INTEGER); CREATE TABLE snapshot(n INTEGER)");
    }

    private void CreateBackupWithEntry(string path)
    {
        CreateDatabase();
        BackupFile.Write(SourceFolder, SourceFolder.SeedDatabaseFile, BackupPath, Context);
        TestJournal.Execute(BackupPath, $"INSERT INTO backup_file(path, mode, data) VALUES ('{path}', 384, x'00')");
    }

    private void CreateFileOfSize(string file, int bytes)
    {
        var path = Path.Combine(SourceFolder.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, new byte[bytes]);
    }
}
