using ClusterMonitor.Seed.Care;

namespace ClusterMonitor.Seed.Tests;

/// <summary>Which files of a data folder go into a backup and come out of it.</summary>
public sealed class BackupFileTests : FolderTest
{
    private static readonly ProgramContext Context = Quiet.Context();

    private static readonly string[] InstalledFiles =
    [
        "ca/ca.key", "ca/ca.crt", "seed/ca.crt", "seed/seed.pfx", "seed/enrolment.json", "agents/ca.crt", "agents/seed/node-id",
        "dashboard/dashboard.pfx", "rules.conf",
    ];

    private DataFolder Seed => new(Path.Combine(Folder.Path, "seed's"));

    private DataFolder Other => new(Path.Combine(Folder.Path, "other"));

    private string Backup => Path.Combine(Folder.Path, "file");

    [Fact]
    public void Files_of_the_seed_are_kept_whatever_their_size_and_large_ones_of_people_are_named()
    {
        MakeDatabase();
        Add("seed/enrolment.json", 3 << 20);
        Add("film", 3 << 20);
        Add("secrets/mail", 9);
        Assert.Equal([$"{Seed.Path}/film: larger than 1 MiB"], BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context).LeftOut);

        BackupFile.Restore(Other, Other.SeedDatabase, Backup, Context);
        Assert.Equal(3 << 20, new FileInfo(Path.Combine(Other.Path, "seed/enrolment.json")).Length);
        Assert.Equal(9, new FileInfo(Path.Combine(Other.Path, "secrets/mail")).Length);
        Assert.False(File.Exists(Path.Combine(Other.Path, "film")));
    }

    [Fact]
    public void A_folder_that_is_missing_is_named()
    {
        MakeDatabase();
        var missing = Path.Combine(Folder.Path, "usb", "file");
        var error = Assert.Throws<UserError>(() => BackupFile.Write(Seed, Seed.SeedDatabase, missing, Context));
        Assert.Equal($"there is no folder {Folder.Path}/usb: make it, or name a file in another one", error.Message);
    }

    [Fact]
    public void Locks_in_an_older_backup_do_no_harm()
    {
        MakeBackupWith("seed/enrolment.lock");
        BackupFile.Restore(Other, Other.SeedDatabase, Backup, Context);
        Assert.True(File.Exists(Other.SeedDatabase));
        Assert.False(File.Exists(Path.Combine(Other.Seed, "enrolment.lock")));
    }

    [Theory]
    [InlineData("../elsewhere")]
    [InlineData("/tmp/elsewhere")]
    [InlineData("../other-folder/x")]
    public void A_backup_writes_nothing_outside_of_the_folder(string path)
    {
        MakeBackupWith(path);
        var error = Assert.Throws<UserError>(() => BackupFile.Restore(Other, Other.SeedDatabase, Backup, Context));
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.GetFullPath(path, Other.Path)));
    }

    [Fact]
    public void A_restore_replaces_the_keys_and_settings_of_a_fresh_installation()
    {
        MakeDatabase();
        Install(Seed, "old");
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        Install(Other, "fresh");
        Write(Other, "seed/web.json", "fresh");
        Write(Other, "agents/joined/ca.crt", "old");
        Write(Other, "notes.txt", "mine");

        BackupFile.Restore(Other, Other.SeedDatabase, Backup, Context);

        Assert.All(InstalledFiles, file => Assert.Equal("old", Read(Other, file)));
        Assert.False(File.Exists(Path.Combine(Other.Seed, "web.json")));
        Assert.Equal(("old", "mine"), (Read(Other, "agents/joined/ca.crt"), Read(Other, "notes.txt")));
        var aside = new DataFolder(Assert.Single(Directory.GetDirectories(Other.Path, "before-restore-*")));
        Assert.All(InstalledFiles, file => Assert.Equal("fresh", Read(aside, file)));
        Assert.DoesNotContain(FolderFiles.Read(Other, Other.SeedDatabase).Files, f => f.Path.StartsWith('b'));
    }

    [Fact]
    public void A_restore_into_the_same_installation_keeps_newer_revocations_and_repairs_the_CA_key()
    {
        MakeDatabase();
        Install(Seed, "old");
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        Write(Seed, "seed/enrolment.json", "revoked");
        Write(Seed, "ca/ca.key", "damaged");

        BackupFile.Restore(Seed, Seed.SeedDatabase, Backup, Context);

        Assert.Equal(("revoked", "old"), (Read(Seed, "seed/enrolment.json"), Read(Seed, "ca/ca.key")));
    }

    [Theory]
    [InlineData("ops.url", true)]
    [InlineData("ops.url", false)]
    [InlineData("secrets/mail", false)]
    public void A_restore_into_another_folder_updates_references_to_its_secrets(string secret, bool originalExists)
    {
        MakeDatabase();
        Write(Seed, secret, "https://example.org/hook");
        Write(Seed, "rules.conf", Rules(Seed));
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        if (!originalExists)
        {
            Directory.Delete(Seed.Path, recursive: true);
        }

        BackupFile.Restore(Other, Other.SeedDatabase, Backup, Context);

        Assert.Equal(Rules(Other), Read(Other, "rules.conf"));

        string Rules(DataFolder folder) => $"a = \"file:{folder.Path}/{secret}\"\nb = \"file:/run/secrets/token\"\n";
    }

    [Fact]
    public void The_size_of_a_link_is_that_of_its_target()
    {
        MakeDatabase();
        File.WriteAllBytes(Path.Combine(Folder.Path, "film"), new byte[3 << 20]);
        File.CreateSymbolicLink(Path.Combine(Seed.Path, "film"), Path.Combine(Folder.Path, "film"));
        Assert.Equal([$"{Seed.Path}/film: larger than 1 MiB"], BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context).LeftOut);
    }

    [Fact]
    public async Task A_seed_that_uses_PostgreSQL_backs_up_its_files_and_names_pg_dump()
    {
        Install(Seed, "old");
        Write(Seed, "seed/joined", "monitor.seed.store postgres://monitor@db.example/monitor\n");

        var backup = await Quiet.SeedAsync(["backup", Backup, "--data", Seed.Path]);
        var restore = await Quiet.SeedAsync(["restore", Backup, "--data", Other.Path]);

        Assert.Equal((0, 0), (backup.Code, restore.Code));
        Assert.Contains("pg_dump", backup.Error, StringComparison.Ordinal);
        Assert.All(InstalledFiles, file => Assert.Equal("old", Read(Other, file)));
        Assert.False(File.Exists(Other.SeedDatabase));
        Assert.Contains("PostgreSQL", (await Quiet.SeedAsync(["check", "--data", Seed.Path])).Error, StringComparison.Ordinal);
        Assert.Contains("nothing to move", (await Quiet.SeedAsync(["move", "--data", Seed.Path])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_without_the_config_recognizes_a_moved_history()
    {
        Install(Seed, "old");
        await File.WriteAllTextAsync(Seed.StoreMarker, "fingerprint");

        var backup = await Quiet.SeedAsync(["backup", Backup, "--data", Seed.Path]);

        Assert.Equal(0, backup.Code);
        Assert.Contains("pg_dump", backup.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_damaged_backup_does_not_replace_the_CA_key(bool truncate)
    {
        MakeDatabase();
        Install(Seed, "old");
        Write(Seed, "ca/ca.key", "the intact key");
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        var bytes = File.ReadAllBytes(Backup);
        bytes[bytes.AsSpan().IndexOf("the intact key"u8)] ^= (byte)(truncate ? 0 : 1);
        File.WriteAllBytes(Backup, truncate ? bytes[..^1] : bytes);

        var error = Assert.Throws<UserError>(() => BackupFile.Restore(Seed, Seed.SeedDatabase, Backup, Context));

        Assert.Contains("is damaged", error.Message, StringComparison.Ordinal);
        Assert.Equal("the intact key", Read(Seed, "ca/ca.key"));
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void A_read_only_backup_without_checksums_gives_a_private_writable_database_without_keys()
    {
        MakeDatabase();
        Write(Seed, "ca/ca.key", "the private key");
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        TestJournal.Execute(Backup, "ALTER TABLE backup_file DROP COLUMN sha256");
        File.SetUnixFileMode(Backup, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        File.Move(Backup, Backup + ";a=b");

        BackupFile.Restore(Other, Other.SeedDatabase, Backup + ";a=b", Context);

        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(Other.SeedDatabase));
        Assert.DoesNotContain("the private key", File.ReadAllText(Other.SeedDatabase), StringComparison.Ordinal);
        Assert.Equal("the private key", Read(Other, "ca/ca.key"));
    }

    [Fact]
    public void Folders_past_the_depth_limit_are_named_and_links_to_a_parent_are_skipped()
    {
        Add("1/2/3/4/5/kept", 1);
        Add("1/2/3/4/5/6/lost", 1);
        Directory.CreateSymbolicLink(Path.Combine(Seed.Path, "1/up"), "..");

        var files = FolderFiles.Read(Seed, Seed.SeedDatabase);

        Assert.Equal("1/2/3/4/5/kept", Assert.Single(files.Files).Path);
        Assert.Equal([$"{Seed.Path}/1/2/3/4/5/6: more than 5 folders deep"], files.LeftOut);
    }

    [Theory]
    [InlineData("1/2/3/4/5/6/lost", 1, 1)]
    [InlineData("film", 3 << 20, 0)]
    public async Task An_incomplete_backup_fails_but_an_excluded_large_file_does_not(string file, int bytes, int exitCode)
    {
        MakeDatabase();
        Add(file, bytes);

        var backup = await Quiet.SeedAsync(["backup", Backup, "--data", Seed.Path]);

        Assert.Equal((exitCode, exitCode != 0), (backup.Code, backup.Error.Contains("is incomplete", StringComparison.Ordinal)));
        Assert.Contains("Not in the backup", backup.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(Backup));
    }

    [Fact]
    public void A_backup_does_not_write_to_the_database()
    {
        Seed.Create(Seed.Seed);
        TestJournal.Execute(Seed.SeedDatabase, "PRAGMA auto_vacuum = INCREMENTAL; CREATE TABLE journal(n INTEGER)");
        var before = File.ReadAllBytes(Seed.SeedDatabase);

        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);

        Assert.Equal(before, File.ReadAllBytes(Seed.SeedDatabase));
        using var copy = BackupFile.Open(Backup, Microsoft.Data.Sqlite.SqliteOpenMode.ReadOnly);
        Assert.Equal("2", BackupFile.Text(copy, "PRAGMA auto_vacuum"));
    }

    private static void Install(DataFolder folder, string content) => Array.ForEach(InstalledFiles, file => Write(folder, file, content));

    private static string Read(DataFolder folder, string file) => File.ReadAllText(Path.Combine(folder.Path, file));

    private static void Write(DataFolder folder, string file, string content)
    {
        var path = Path.Combine(folder.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }

    private void MakeDatabase()
    {
        Seed.Create(Seed.Seed);
        TestJournal.Execute(Seed.SeedDatabase, "CREATE TABLE journal(n INTEGER); CREATE TABLE snapshot(n INTEGER)");
    }

    private void MakeBackupWith(string path)
    {
        MakeDatabase();
        BackupFile.Write(Seed, Seed.SeedDatabase, Backup, Context);
        TestJournal.Execute(Backup, $"INSERT INTO backup_file(path, mode, data) VALUES ('{path}', 384, x'00')");
    }

    private void Add(string file, int bytes)
    {
        var path = Path.Combine(Seed.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, new byte[bytes]);
    }
}
