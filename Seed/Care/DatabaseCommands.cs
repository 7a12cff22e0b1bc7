using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Care;

/// <summary><c>Seed backup</c>, <c>restore</c>, <c>check</c> and <c>forget</c>: they look after the data folder of a seed.</summary>
internal static class DatabaseCommands
{
    /// <param name="withJoinSettings">Adds the settings that a joined seed has stored in its data folder, such as its database.</param>
    public static void AddTo(ProgramCommand root, Func<DataFolder, MonitorSettings, MonitorSettings> withJoinSettings)
    {
        ProgramRun Joined(ProgramRun run) => run with { Settings = withJoinSettings(run.Folder(), run.Settings) };

        var backup = root.Verb(
            "backup", "Writes history, keys and settings to one file, also while the seed runs. Keep the file as safe as the keys");
        var to = new Argument<string>("FILE") { Description = "A file that does not exist yet" };
        backup.Command.Add(to);
        backup.OnRun(run => Backup(Joined(run), run.Arguments.GetValue(to)!));

        var restore = root.Verb("restore", "Restores the database, keys and settings from a backup; stop the seed first");
        var from = new Argument<string>("FILE") { Description = "A file that Seed backup wrote" };
        restore.Command.Add(from);
        restore.OnRun(run => Restore(Joined(run), run.Arguments.GetValue(from)!));

        root.Verb("check", "Reads all of the database: checksums, gaps, ledger; the seed may be running")
            .OnRun(run => Check(Joined(run)));

        root.Verb(
            "move", "Copies the history of this data folder into the PostgreSQL database of monitor.seed.store; stop the seed first")
            .OnRun(run => Move(Joined(run)));

        var forget = root.Verb("forget", "Deletes a node that is gone for good, with its history");
        var node = new Argument<string>("NODE") { Description = "Name or id of the node" };
        forget.Command.Add(node);
        forget.OnRun(run => run.CommandAsync(who => new ForgetNode { Node = run.Arguments.GetValue(node), Who = who }));
    }

    private static Task<int> Backup(ProgramRun run, string file)
    {
        // Without --config the store is unknown, but the marker shows that the history is there.
        var database = File.Exists(run.Folder().StoreMarker) ? null : Database(run);
        var files = BackupFile.Write(run.Folder(), database, Path.GetFullPath(file), run.Context);
        var leftOut = files.LeftOut.ToList();
        if (Path.GetFullPath(run.RulesFile()) is var rules && !FolderFiles.IsInside(run.Folder().Path, rules))
        {
            leftOut.Add($"{rules}: it is outside the data folder");
        }

        if (database is null)
        {
            leftOut.Add("the history, which is in PostgreSQL: back it up with pg_dump");
        }

        leftOut.ForEach(item => run.Context.Error.WriteLine($"Not in the backup: {item}"));
        if (!files.IsComplete)
        {
            throw new UserError(
                $"the backup {Path.GetFullPath(file)} is incomplete: make the files and folders above readable, or move them out of "
                    + $"{run.Folder().Path}, then back up to a new file");
        }

        run.Context.Out.WriteLine($"Backed up to {Path.GetFullPath(file)}, {new FileInfo(file).Length / 1048576.0:0.0} MiB");
        return Task.FromResult(ExitCodes.Done);
    }

    private static Task<int> Restore(ProgramRun run, string file)
    {
        var folder = run.Folder();
        folder.Create(folder.Seed);
        using var alone = SeedLock.TryTake(folder, out _)
            ?? throw new UserError($"a seed runs on {folder.Path}: stop it first");
        foreach (var line in BackupFile.Restore(folder, Database(run), Path.GetFullPath(file), run.Context))
        {
            run.Context.Out.WriteLine(line);
        }

        return Task.FromResult(ExitCodes.Done);
    }

    private static async Task<int> Move(ProgramRun run)
    {
        var folder = run.Folder();
        if (!SeedStorage.Of(run.Settings).IsShared)
        {
            throw new UserError("there is nowhere to move to: name the PostgreSQL database by monitor.seed.store (MONITOR_SEED_STORE)");
        }

        if (!File.Exists(folder.SeedDatabase))
        {
            throw new UserError(File.Exists(folder.JoinedSeed)
                ? "there is nothing to move: this seed already keeps its history in PostgreSQL"
                : $"there is no database {folder.SeedDatabase}: give --data the folder of a seed");
        }

        using var alone = SeedLock.TryTake(folder, out _) ?? throw new UserError($"a seed runs on {folder.Path}: stop it first");
        var config = AkkaConfig.ForSeed(run.Settings, folder);
        var from = HistoryDatabase.Sqlite($"Data Source={folder.SeedDatabase}");
        var to = HistoryDatabase.Of(config);
        try
        {
            from.Claim(run.Context.Complain);
            to.Claim(run.Context.Complain);
            var system = ActorSystem.Create(
                AkkaConfig.SystemName,
                MonitorSystem.Setup(ConfigurationFactory
                    .ParseString("akka.stdout-loglevel = OFF\nakka.loggers = []\nakka.log-serializer-override-on-start = off")
                    .WithFallback(ConfigurationFactory.ParseString($"akka.persistence {{ {config.GetConfig("akka.persistence")} }}"))));
            await JournalTables.MakeAsync(system, to, run.Context.Time).ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
            var guard = new StoreGuard(run.Settings, folder, run.Context.Time);
            guard.Check(run.Settings.Name("monitor.name", Environment.MachineName));
            using var progress = new ProgressLine(run.Context, "Move");
            var rows = new HistoryMove(from, to).Run(progress.At);
            guard.Claim(to, run.Context.Complain);
            SqliteConnection.ClearAllPools();
            File.Move(folder.SeedDatabase, folder.SeedDatabase + ".moved");
            run.Context.Out.WriteLine(
                $"Moved {rows} rows; the next start of Seed uses them. {folder.SeedDatabase}.moved is no longer needed");
            if (HistoryMove.StandbyAdvice(folder) is { } advice)
            {
                run.Context.Out.WriteLine(advice);
            }

            return ExitCodes.Done;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw new UserError($"the history can't be moved, it is as it was: {DatabaseErrors.Explain(e)}", e);
        }
    }

    private static Task<int> Check(ProgramRun run)
    {
        var database = Database(run) ?? throw new UserError(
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

            // One moment for all of it, also while a seed writes.
            using var transaction = connection.BeginTransaction(deferred: true);
            report = new HistoryCheck(connection).Run(progress.At);
        }
        catch (SqliteException e)
        {
            throw new UserError($"{database} can't be read: {DatabaseErrors.Explain(e)}", e);
        }

        // In one piece: a reader who has seen enough must not keep the exit code from telling of problems.
        run.Context.Out.WriteLine(string.Join(
            '\n',
            [
                .. report.Notes.Select(note => $"note: {ControlCharEscaper.Escape(note)}"),
                .. report.Problems.Select(problem => $"problem: {ControlCharEscaper.Escape(problem)}"),
                $"{report.Events} events, {report.Rows} archived rows, {report.Samples} samples read: "
                    + $"{(report.Problems.Count == 0 ? "all well" : report.Problems.Count + " problems")}",
            ]));
        return Task.FromResult(report.Problems.Count == 0 ? ExitCodes.Done : ExitCodes.Failed);
    }

    /// <summary>The SQLite file, or null if the history is on a PostgreSQL server.</summary>
    private static string? Database(ProgramRun run)
    {
        var storage = SeedStorage.Of(run.Settings);
        if (storage.IsServer)
        {
            return null;
        }

        return storage.ConnectionString is { } text
            ? Path.GetFullPath(new SqliteConnectionStringBuilder(text).DataSource)
            : run.Folder().SeedDatabase;
    }
}
