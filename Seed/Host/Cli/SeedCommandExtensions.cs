using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Provides helpers shared by the commands that access a seed's data directory.</summary>
internal static class SeedCommandExtensions
{
    public static DataFolder GetDataFolder(this CommandInvocation run) => new(run.Settings.GetString("monitor.data"));

    /// <exception cref="UserError">The data directory contains no seed data.</exception>
    public static void EnsureLocalSeed(this CommandInvocation run)
    {
        if (run.GetDataFolder() is var folder && !PathProbe.DirectoryExists(folder.SeedDirectory))
        {
            throw new UserError(
                $"no seed data found in {folder.Path}; run this command on the seed host "
                    + $"({InstalledServices.Elevated} if the seed runs as a service), "
                    + "or set --data to the seed's data directory");
        }
    }

    /// <summary>Opens the seed's control database directly, which also works while the seed is stopped.</summary>
    public static ControlDatabase OpenControlDatabase(this CommandInvocation run)
    {
        var folder = run.GetDataFolder();
        var settings = StoreUrlFile.Apply(folder, JoinSeedCommand.ApplySavedSettings(folder, run.Settings));
        return ControlDatabase.FromSettings(settings, folder)
            .WithValidation(new DatabaseOwnershipValidator(settings, folder, new ClockMonitor(run.Context.Time)).ValidateForCommand);
    }

    public static ConfigStore OpenConfigStore(this CommandInvocation run) =>
        ConfigStore.Create(run.OpenControlDatabase(), run.GetDataFolder(), new ClockMonitor(run.Context.Time));

    public static AccountStore OpenAccounts(this CommandInvocation run)
    {
        var store = run.OpenConfigStore();
        WebJsonImporter.Import(run.GetDataFolder(), store, run.Context.Time);
        return new AccountStore(store, run.Context.Time, text => run.Context.Error.WriteLine(ControlCharEscaper.Escape(text)));
    }

    /// <summary>Uses the saved state of the seed's clock, so that a system clock that is ahead cannot prune valid entries.</summary>
    public static EnrollmentStore OpenEnrollmentStore(this CommandInvocation run) =>
        new(run.GetDataFolder(), ClockFile.Load(run.GetDataFolder(), run.Context.Time));

    /// <summary>
    /// Reads the stored entries for a file-based command, without creating the database. Prints a warning if the database is unavailable.
    /// </summary>
    public static IConfigSource ReadStoredConfig(this CommandInvocation run)
    {
        try
        {
            var store = run.OpenConfigStore();
            return store.IsShared || store.IsDatabaseDeleted || PathProbe.FileExists(run.GetDataFolder().ConfigDatabaseFile)
                ? new StaticConfigSource(store.Refresh())
                : StaticConfigSource.Empty;
        }
        catch (Exception e) when (IsStoreUnavailable(e))
        {
            run.Context.WriteError($"ignoring stored entries: {e.Message}");
            return StaticConfigSource.Empty;
        }
    }

    /// <summary>Records a change made directly by a CLI command in the audit log. Prints a warning on failure.</summary>
    public static void Audit(this CommandInvocation run, AuditEvent auditEvent)
    {
        var entry = (auditEvent with { Remark = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault) })
            .ToEntry(LocalCertificateManager.OperatorName, "local", run.Context.Time.GetUtcNow());
        try
        {
            new AuditStore(run.OpenControlDatabase()).Append([entry]);
        }
        catch (DatabaseUnavailableError e)
        {
            run.Context.Error.WriteLine($"warning: the change was not recorded in the audit log: {e.Message}");
        }
    }

    /// <summary>Reads the store without creating it. If it is unavailable, prints a warning and returns no entries.</summary>
    public static ConfigSnapshot ReadConfig(this CommandInvocation run)
    {
        try
        {
            return run.OpenControlDatabase().IsShared || PathProbe.FileExists(run.GetDataFolder().ConfigDatabaseFile)
                ? run.OpenConfigStore().Refresh()
                : ConfigSnapshot.Empty;
        }
        catch (Exception e) when (IsStoreUnavailable(e))
        {
            run.Context.Error.WriteLine($"warning: using only the local settings: {e.Message}");
            return ConfigSnapshot.Empty;
        }
    }

    /// <summary>Loads the local settings. Passes an empty seed name so that values published by the local seed are not excluded.</summary>
    public static LocalSettings LoadLocalSettings(this CommandInvocation run) =>
        LocalSettings.Load(run.Settings, run.GetDataFolder(), "", run.Context.Time);

    public static SharedSettings ReadSharedSettings(this CommandInvocation run) => new(run.LoadLocalSettings(), run.ReadConfig());

    public static string GetRulesFilePath(this CommandInvocation run) =>
        run.Settings.GetOptionalString("monitor.seed.alerts.file") ?? run.GetDataFolder().RulesFile;

    /// <summary>Returns the address of the seed that uses the data directory.</summary>
    public static HostPort GetSeedAddress(CommandInvocation run) => SeedLock.ReadAddress(run.GetDataFolder())
        ?? throw new UserError($"no seed data found in {run.GetDataFolder().Path}; set --data to the data directory of the running seed");

    public static SeedLink OpenLink(this CommandInvocation run) =>
        SeedLink.Open(run, GetSeedAddress(run), run.GetDataFolder().OperatorCertificate, "specify its data directory with --data");

    private static bool IsStoreUnavailable(Exception e) =>
        e is DatabaseUnavailableError or UnauthorizedAccessException or UserError { InnerException: UnauthorizedAccessException };
}
