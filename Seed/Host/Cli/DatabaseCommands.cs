using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>backup</c>, <c>restore</c> and <c>db</c>, which manage the data of a seed.</summary>
internal static class DatabaseCommands
{
    /// <summary>Rejected as file names so that a mistaken subcommand does not write private keys to an unintended file.</summary>
    private static readonly string[] BackupVerbs =
        ["add", "create", "delete", "help", "list", "ls", "new", "now", "remove", "restore", "run", "show", "start", "status", "verify"];

    public static void AddTo(ProgramCommand root)
    {
        AddBackupCommands(root);
        AddDatabaseCommands(root.GetOrAddGroup("db", SeedLookup.Local));
    }

    private static void AddBackupCommands(ProgramCommand root)
    {
        var backup = root.AddCommand(
            "backup",
            "Back up the history, keys, users and settings to a single file. You do not need to stop the seed. "
                + "The file contains private keys, so store it securely",
            SeedLookup.Local);
        var backupFile = new Argument<string>("FILE") { Description = "Path of the backup file to create (must not exist)" };
        backup.Command.Add(backupFile);
        backup.SetHandler(run => RunBackupAsync(ApplyJoinSettings(run), run.Arguments.GetValue(backupFile)!));

        // A restore must target the directory in which `seed run` would start, and never overwrite a seed that was found elsewhere.
        var restore = root.AddCommand(
            "restore", "Restore the database, keys and settings from a backup (stop the seed first)", SeedLookup.RecordedConfig);
        var restoreFile = new Argument<string>("FILE") { Description = "Path to a file created by `clustermonitor backup`" };
        restore.Command.Add(restoreFile);
        var keepHistory = new Option<bool>("--keep-history") { Description = "Restore only missing and damaged files, not the history" };
        restore.Command.Add(keepHistory);
        restore.SetHandler(
            run => RunRestoreAsync(ApplyJoinSettings(run), run.Arguments.GetValue(restoreFile)!, run.Arguments.GetValue(keepHistory)));
    }

    private static void AddDatabaseCommands(ProgramCommand parent)
    {
        parent.AddCommand(
            "verify", "Verify database checksums, sequence numbers and availability history. You do not need to stop the seed")
            .SetHandler(run => RunCheckAsync(ApplyJoinSettings(run)));
        parent.AddCommand(
            "migrate",
            "Migrate the history, users and settings to the PostgreSQL database set in monitor.seed.store (stop the seed first)")
            .SetHandler(run => Task.FromResult(RunMove(ApplyJoinSettings(run))));
    }

    private static CommandInvocation ApplyJoinSettings(CommandInvocation run) =>
        run with { Settings = JoinSeedCommand.ApplySavedSettings(run.GetDataFolder(), run.Settings) };

    private static Task<int> RunBackupAsync(CommandInvocation run, string file)
    {
        if (BackupVerbs.Contains(file))
        {
            throw new UsageError(
                "backup has no subcommands; run `clustermonitor backup FILE` or `clustermonitor restore FILE` "
                    + $"(for a file named {file}, use ./{file})");
        }

        run.EnsureLocalSeed();

        // Without --config the store setting is unavailable, so use the marker file to detect an external database.
        var isShared = PathProbe.FileExists(run.GetDataFolder().StoreMarkerFile) || SeedStorageOptions.FromSettings(run.Settings).IsShared;
        var database = isShared ? null : GetSqlitePath(run);
        var files = BackupFile.Write(run.GetDataFolder(), database, Path.GetFullPath(file), run.Context);
        var skipped = files.Skipped.ToList();
        if (Path.GetFullPath(run.GetRulesFilePath()) is var rules && !BackupFileSet.IsInside(run.GetDataFolder().Path, rules))
        {
            skipped.Add($"{rules}: outside the data directory");
        }

        if (database is null)
        {
            skipped.Add(isShared
                ? "history, users, tokens, settings and audit log stored in PostgreSQL (back them up with pg_dump)"
                : "history stored in PostgreSQL (back it up with pg_dump)");
        }

        foreach (var item in skipped)
        {
            run.Context.Error.WriteLine($"Skipped: {item}");
        }

        if (!files.IsComplete)
        {
            throw new UserError(
                $"backup {Path.GetFullPath(file)} is incomplete; make the files and directories listed above readable or move them out of "
                    + $"{run.GetDataFolder().Path}, then create a new backup");
        }

        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        run.Context.Out.WriteLine($"Backup written to {Path.GetFullPath(file)} ({new FileInfo(file).Length / 1048576.0:0.0} MiB)");
        return Task.FromResult(ExitCodes.Success);
    }

    private static Task<int> RunRestoreAsync(CommandInvocation run, string file, bool keepHistory)
    {
        foreach (var line in BackupFile.Restore(run.GetDataFolder(), GetSqlitePath(run), Path.GetFullPath(file), run.Context, keepHistory))
        {
            run.Context.Out.WriteLine(line);
        }

        return Task.FromResult(ExitCodes.Success);
    }

    private static int RunMove(CommandInvocation run)
    {
        run.EnsureLocalSeed();
        var folder = run.GetDataFolder();
        if (!SeedStorageOptions.FromSettings(run.Settings).IsShared)
        {
            throw new UserError("no target database configured; set monitor.seed.store (MONITOR_SEED_STORE) to a PostgreSQL database");
        }

        if (!PathProbe.FileExists(folder.SeedDatabaseFile))
        {
            throw new UserError(PathProbe.FileExists(folder.JoinedSeedFile)
                ? "nothing to migrate: this seed already stores its history in PostgreSQL"
                : $"database {folder.SeedDatabaseFile} not found; set --data to the seed's data directory");
        }

        using var seedLock = SeedLock.TryAcquire(folder, out _)
            ?? throw new UserError($"a seed is running in {folder.Path}; stop it first");
        if (new ControlDatabaseBackup(folder).Check() is { } problem)
        {
            throw new UserError($"cannot migrate {problem}");
        }

        var source = HistoryDatabase.CreateSqlite($"Data Source={folder.SeedDatabaseFile}");
        var target = HistoryDatabase.FromConfig(AkkaConfig.ForSeed(run.Settings, folder));
        try
        {
            source.ValidateAndInitialize(run.Context.WriteError);
            target.ValidateAndInitialize(run.Context.WriteError);
            JournalSchema.EnsureCreated(target);
            var clock = new ClockMonitor(run.Context.Time);
            var guard = new DatabaseOwnershipValidator(run.Settings, folder, clock);
            guard.Validate(run.Settings.GetNodeName("monitor.name", Environment.MachineName));
            using var progress = new ConsoleProgressBar(run.Context, "Migrate");
            var rows = new SqliteToPostgresMigrator(source, target).Run(progress.Report);
            guard.Register(target, run.Context.WriteError);
            source.ClearSqlitePool();
            SqliteFiles.Move(folder.SeedDatabaseFile, folder.SeedDatabaseFile + ".moved");
            run.Context.Out.WriteLine(
                $"Migrated {Quantity.FormatCount(rows, "row")}. The seed will use PostgreSQL on its next start. "
                    + $"You can delete {folder.SeedDatabaseFile}.moved");

            // If this step fails, the seed retries it on its next start.
            StoreUrlFile.Save(folder, run.Settings, run.Context.WriteError);
            if (ControlDatabaseMigrator.Run(folder, ControlDatabase.FromSettings(run.Settings, folder), clock) is { } movedPath)
            {
                run.Context.Out.WriteLine($"Migrated the users, settings and audit log. You can delete {movedPath}");
            }

            if (SqliteToPostgresMigrator.GetStandbyInstructions(folder) is { } advice)
            {
                run.Context.Out.WriteLine(advice);
            }

            return ExitCodes.Success;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw new UserError($"failed to migrate the history (the source is unchanged): {DatabaseErrors.Describe(e)}", e);
        }
    }

    private static Task<int> RunCheckAsync(CommandInvocation run)
    {
        run.EnsureLocalSeed();
        var settingsProblem = new ControlDatabaseBackup(run.GetDataFolder()).Check();
        var database = GetSqlitePath(run) ?? throw new UserError(
            settingsProblem ?? "verification supports only SQLite, but this seed uses PostgreSQL; use pg_amcheck or pg_dump instead");
        if (!PathProbe.FileExists(database))
        {
            throw new UserError($"database {database} not found; set --data to the seed's data directory");
        }

        IntegrityCheckReport report;
        try
        {
            using var progress = new ConsoleProgressBar(run.Context, "Check");
            using var connection = BackupFile.Open(database, SqliteOpenMode.ReadWrite);

            // Use a single transaction to get a consistent snapshot while the seed is writing.
            using var transaction = connection.BeginTransaction(deferred: true);
            report = new DatabaseIntegrityChecker(connection).Run(progress.Report);
        }
        catch (SqliteException e)
        {
            throw new UserError($"cannot read {database}: {DatabaseErrors.Describe(e)}", e);
        }

        if (settingsProblem is not null)
        {
            report = report with { Problems = [settingsProblem, .. report.Problems] };
        }

        // Write the report in a single call. Otherwise, a pipe that closes early could mask a failure exit code.
        run.Context.Out.WriteLine(string.Join(
            '\n',
            [
                .. report.Notes.Select(note => $"note: {ControlCharEscaper.Escape(note)}"),
                .. report.Problems.Select(problem => $"problem: {ControlCharEscaper.Escape(problem)}"),
                $"Checked {Quantity.FormatCount(report.EventCount, "event")}, {Quantity.FormatCount(report.RowCount, "archived row")}, "
                    + $"{Quantity.FormatCount(report.SampleCount, "sample")}: "
                    + $"{ReportFormatter.FormatCount(report.Problems.Count, "problem")} found",
            ]));
        return Task.FromResult(report.Problems.Count == 0 ? ExitCodes.Success : ExitCodes.Failure);
    }

    /// <summary>Returns the path of the SQLite file, or null if the history is stored in PostgreSQL.</summary>
    private static string? GetSqlitePath(CommandInvocation run)
    {
        var storage = SeedStorageOptions.FromSettings(run.Settings);
        if (storage.IsPostgres)
        {
            return null;
        }

        return storage.ConnectionString is { } connectionString
            ? Path.GetFullPath(new SqliteConnectionStringBuilder(connectionString).DataSource)
            : run.GetDataFolder().SeedDatabaseFile;
    }
}
