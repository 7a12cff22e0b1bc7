using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Covers the backup, restore and loss of <c>config.db</c>.</summary>
[Slow]
public sealed class ControlDatabaseRecoveryTests : DataFolderTestBase
{
    private DataFolder Source => new(Path.Combine(Folder.Path, "source"));

    private DataFolder Target => new(Path.Combine(Folder.Path, "target"));

    private string BackupPath => Path.Combine(Folder.Path, "backup");

    [Fact]
    public async Task Backup_of_a_running_seed_replaces_the_settings_of_a_fresh_installation()
    {
        await CreateBackupAsync();
        await CreateInstallationAsync(Target);

        await RunAsync(Target, "restore", BackupPath);

        var tokens = await RunAsync(Target, "token", "list");
        Assert.Contains("grafana", tokens, StringComparison.Ordinal);
        Assert.DoesNotContain("fresh", tokens, StringComparison.Ordinal);
        var audit = new AuditStore(ControlDatabase.CreateSqlite(Target.ConfigDatabaseFile)).ReadAfter(new AuditPosition());
        Assert.Single(audit.Entries, entry => entry.Target.EndsWith("grafana", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Restore_into_the_same_installation_does_not_undo_a_revocation()
    {
        await CreateBackupAsync();
        await RunAsync(Source, "token", "revoke", "grafana");

        Assert.Contains("Kept the existing users", await RunAsync(Source, "restore", BackupPath), StringComparison.Ordinal);

        Assert.DoesNotContain("grafana", await RunAsync(Source, "token", "list"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "the file was deleted or truncated")]
    [InlineData("this is not a database, but it is long enough to have a header", "the file is corrupt")]
    public async Task Damaged_file_is_reported_everywhere_and_repaired_by_a_restore(string? content, string problem)
    {
        await CreateBackupAsync();
        File.Delete(Source.ConfigDatabaseFile);
        if (content is not null)
        {
            await File.WriteAllTextAsync(Source.ConfigDatabaseFile, content);
        }

        var error = await Assert.ThrowsAsync<DatabaseUnavailableError>(() => StartAsync(Source));
        Assert.Contains($"{Source.ConfigDatabaseFile}: {problem}", error.Message, StringComparison.Ordinal);
        Assert.Contains("clustermonitor restore", error.Message, StringComparison.Ordinal);
        foreach (var command in new string[][] { ["db", "verify"], ["token", "list"], ["backup", BackupPath + "2"] })
        {
            var result = await TestCli.RunAsync([.. command, "--data", Source.Path]);
            Assert.Equal(ExitCodes.Failure, result.Code);
            Assert.Contains(problem, result.Output + result.Error, StringComparison.Ordinal);
        }

        await RunAsync(Source, "restore", BackupPath);
        Assert.Contains("grafana", await RunAsync(Source, "token", "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Running_seed_writes_its_settings_back_when_the_file_is_deleted()
    {
        await CreateBackupAsync();
        var seed = await StartAsync(Source);

        File.Delete(Source.ConfigDatabaseFile);
        await StopAsync(seed);

        Assert.Contains("grafana", await RunAsync(Source, "token", "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_of_format_2_restores_its_tokens()
    {
        using var data = new LegacyData("data-0.2.0.tar.gz");
        await RunAsync(data.Folder, "backup", BackupPath);
        await CreateInstallationAsync(Target);

        await RunAsync(Target, "restore", BackupPath);

        Assert.Contains("grafana", await RunAsync(Target, "token", "list"), StringComparison.Ordinal);
        Assert.Equal("Removed user ann\n", await RunAsync(Target, "user", "remove", "ann"));
        Assert.Single(
            new ConfigStore(ControlDatabase.CreateSqlite(Target.ConfigDatabaseFile), new ClockMonitor(TimeProvider.System))
                .Refresh().GetAll("tokens"));
    }

    [Fact]
    public async Task Command_with_a_wrong_data_directory_creates_nothing()
    {
        var result = await TestCli.RunAsync(["token", "revoke", "ann", "--data", Target.Path]);

        Assert.Contains("does not exist", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Target.Path));
    }

    private static async Task<string> RunAsync(DataFolder folder, params string[] arguments)
    {
        var result = await TestCli.RunAsync([.. arguments, "--data", folder.Path]);
        Assert.True(result.Code == ExitCodes.Success, result.Error);
        return result.Output;
    }

    private static Task<SeedHost> StartAsync(DataFolder folder)
    {
        folder.CreateSubdirectory(folder.SeedDirectory);
        var environment = new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        return TestSeed.StartAsync(
            TestSeed.CreateOptions(settings, folder, "seed-1", TimeProvider.System, new Random(1)),
            ProgramLog.CreateForStandardError(TestCli.CreateContext(), settings));
    }

    private static async Task StopAsync(SeedHost seed)
    {
        await seed.StopAsync();
        await seed.DisposeAsync();
    }

    private static async Task CreateInstallationAsync(DataFolder folder)
    {
        var seed = await StartAsync(folder);
        await RunAsync(folder, "token", "create", "fresh", "--seed", $"{seed.Address}");
        await StopAsync(seed);
    }

    private async Task CreateBackupAsync()
    {
        var seed = await StartAsync(Source);
        await RunAsync(Source, "token", "create", "grafana", "--seed", $"{seed.Address}");
        await RunAsync(Source, "backup", BackupPath);
        await StopAsync(seed);
    }
}
