using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Backup;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements the <c>backup</c>, <c>restore</c>, <c>check</c>, <c>move</c> and <c>forget</c> commands, which manage the data of a seed.
/// </summary>
internal static class DatabaseCommands
{
    /// <param name="withJoinSettings">
    /// Adds the settings that a joined seed stores in its data directory, such as the database connection.
    /// </param>
    public static void AddTo(ProgramCommand root, Func<DataFolder, MonitorSettings, MonitorSettings> withJoinSettings)
    {
        ProgramRun ApplyJoinSettings(ProgramRun run) => run with { Settings = withJoinSettings(run.GetDataFolder(), run.Settings) };

        var backup = root.AddCommand(
            "backup", "Writes history, keys and settings to one file, also while the seed runs. Keep the file as safe as the keys");
        var backupFile = new Argument<string>("FILE") { Description = "A file that does not exist yet" };
        backup.Command.Add(backupFile);
        backup.SetHandler(run => RunBackupAsync(ApplyJoinSettings(run), run.Arguments.GetValue(backupFile)!));

        var restore = root.AddCommand("restore", "Restores the database, keys and settings from a backup; stop the seed first");
        var restoreFile = new Argument<string>("FILE") { Description = "A file that Seed backup wrote" };
        restore.Command.Add(restoreFile);
        restore.SetHandler(run => RunRestoreAsync(ApplyJoinSettings(run), run.Arguments.GetValue(restoreFile)!));

        root.AddCommand("check", "Reads all of the database: checksums, gaps, ledger; the seed may be running")
            .SetHandler(run => RunCheckAsync(ApplyJoinSettings(run)));

        root.AddCommand(
            "move", "Copies the history of this data folder into the PostgreSQL database of monitor.seed.store; stop the seed first")
            .SetHandler(run => RunMoveAsync(ApplyJoinSettings(run)));

        var forget = root.AddCommand("forget", "Deletes a node that is gone for good, with its history");
        var node = new Argument<string>("NODE") { Description = "Name or id of the node" };
        forget.Command.Add(node);
        forget.SetHandler(run => run.SendCommandAsync(user => new ForgetNode { Node = run.Arguments.GetValue(node), Who = user }));
    }

    private static Task<int> RunBackupAsync(ProgramRun run, string file)
    {
        // Without --config the store setting is unavailable, so use the marker file to detect an external database.
        var database = File.Exists(run.GetDataFolder().StoreMarkerFile) ? null : GetSqlitePath(run);
        var files = BackupFile.Write(run.GetDataFolder(), database, Path.GetFullPath(file), run.Context);
        var skipped = files.Skipped.ToList();
        if (Path.GetFullPath(run.GetRulesFilePath()) is var rules && !FolderFiles.IsInside(run.GetDataFolder().Path, rules))
        {
            skipped.Add($"{rules}: it is outside the data folder");
        }

        if (database is null)
        {
            skipped.Add("the history, which is in PostgreSQL: back it up with pg_dump");
        }

        skipped.ForEach(item => run.Context.Error.WriteLine($"Not in the backup: {item}"));
        if (!files.IsComplete)
        {
            throw new UserError(
                $"the backup {Path.GetFullPath(file)} is incomplete: make the files and folders above readable, or move them out of "
                    + $"{run.GetDataFolder().Path}, then back up to a new file");
        }

        run.Context.Out.WriteLine($"Backed up to {Path.GetFullPath(file)}, {new FileInfo(file).Length / 1048576.0:0.0} MiB");
        return Task.FromResult(ExitCodes.Success);
    }

    private static Task<int> RunRestoreAsync(ProgramRun run, string file)
    {
        var folder = run.GetDataFolder();
        folder.Create(folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(folder, out _)
            ?? throw new UserError($"a seed runs on {folder.Path}: stop it first");
        foreach (var line in BackupFile.Restore(folder, GetSqlitePath(run), Path.GetFullPath(file), run.Context))
        {
            run.Context.Out.WriteLine(line);
        }

        return Task.FromResult(ExitCodes.Success);
    }

    private static async Task<int> RunMoveAsync(ProgramRun run)
    {
        var folder = run.GetDataFolder();
        if (!SeedStorage.FromSettings(run.Settings).IsShared)
        {
            throw new UserError("there is nowhere to move to: name the PostgreSQL database by monitor.seed.store (MONITOR_SEED_STORE)");
        }

        if (!File.Exists(folder.SeedDatabaseFile))
        {
            throw new UserError(File.Exists(folder.JoinedSeedFile)
                ? "there is nothing to move: this seed already keeps its history in PostgreSQL"
                : $"there is no database {folder.SeedDatabaseFile}: give --data the folder of a seed");
        }

        using var seedLock = SeedLock.TryAcquire(folder, out _) ?? throw new UserError($"a seed runs on {folder.Path}: stop it first");
        var config = AkkaConfig.ForSeed(run.Settings, folder);
        var source = HistoryDatabase.CreateSqlite($"Data Source={folder.SeedDatabaseFile}");
        var target = HistoryDatabase.FromConfig(config);
        try
        {
            source.ValidateAndInitialize(run.Context.WriteError);
            target.ValidateAndInitialize(run.Context.WriteError);
            var system = ActorSystem.Create(
                AkkaConfig.SystemName,
                MonitorSystem.CreateSetup(ConfigurationFactory
                    .ParseString("akka.stdout-loglevel = OFF\nakka.loggers = []\nakka.log-serializer-override-on-start = off")
                    .WithFallback(ConfigurationFactory.ParseString($"akka.persistence {{ {config.GetConfig("akka.persistence")} }}"))));
            await JournalTables.EnsureCreatedAsync(system, target, run.Context.Time).ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
            var guard = new StoreGuard(run.Settings, folder, run.Context.Time);
            guard.Validate(run.Settings.GetNodeName("monitor.name", Environment.MachineName));
            using var progress = new ProgressLine(run.Context, "Move");
            var rows = new HistoryMove(source, target).Run(progress.Report);
            guard.Register(target, run.Context.WriteError);
            SqliteConnection.ClearAllPools();
            File.Move(folder.SeedDatabaseFile, folder.SeedDatabaseFile + ".moved");
            run.Context.Out.WriteLine(
                $"Moved {rows} rows; the next start of Seed uses them. {folder.SeedDatabaseFile}.moved is no longer needed");
            if (HistoryMove.GetStandbyInstructions(folder) is { } advice)
            {
                run.Context.Out.WriteLine(advice);
            }

            return ExitCodes.Success;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw new UserError($"the history can't be moved, it is as it was: {DatabaseErrors.Describe(e)}", e);
        }
    }

    private static Task<int> RunCheckAsync(ProgramRun run)
    {
        var database = GetSqlitePath(run) ?? throw new UserError(
            "this seed keeps its history on a PostgreSQL server, and Seed check reads only SQLite: use pg_amcheck or pg_dump");
        if (!File.Exists(database))
        {
            throw new UserError($"there is no database {database}: give --data the folder of a seed");
        }

        CheckReport report;
        try
        {
            using var progress = new ProgressLine(run.Context, "Check");
            using var connection = BackupFile.Open(database, SqliteOpenMode.ReadWrite);

            // Use a single transaction to get a consistent snapshot while the seed is writing.
            using var transaction = connection.BeginTransaction(deferred: true);
            report = new HistoryCheck(connection).Run(progress.Report);
        }
        catch (SqliteException e)
        {
            throw new UserError($"{database} can't be read: {DatabaseErrors.Describe(e)}", e);
        }

        // Write the report in one call so that a pipe closed early cannot mask a failure exit code.
        run.Context.Out.WriteLine(string.Join(
            '\n',
            [
                .. report.Notes.Select(note => $"note: {ControlCharEscaper.Escape(note)}"),
                .. report.Problems.Select(problem => $"problem: {ControlCharEscaper.Escape(problem)}"),
                $"{report.Events} events, {report.Rows} archived rows, {report.Samples} samples read: "
                    + $"{(report.Problems.Count == 0 ? "all well" : report.Problems.Count + " problems")}",
            ]));
        return Task.FromResult(report.Problems.Count == 0 ? ExitCodes.Success : ExitCodes.Failure);
    }

    /// <summary>Returns the path of the SQLite file, or null if the history is stored in PostgreSQL.</summary>
    private static string? GetSqlitePath(ProgramRun run)
    {
        var storage = SeedStorage.FromSettings(run.Settings);
        if (storage.IsPostgres)
        {
            return null;
        }

        return storage.ConnectionString is { } connectionString
            ? Path.GetFullPath(new SqliteConnectionStringBuilder(connectionString).DataSource)
            : run.GetDataFolder().SeedDatabaseFile;
    }
}
