using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>
/// Detects deletion of the seed's database, saves an emergency backup, and reports recovery instructions to the log and dashboards.
/// </summary>
internal sealed class DatabaseFileWatcher : ReceiveActor, IWithTimers
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(20);

    private const string WarningSource = "database";

    /// <summary>A config file can be on a hung mount, which must block neither this actor nor the shutdown.</summary>
    private const int CacheTimeoutMs = 2_000;

    private readonly DeletedDatabaseRecovery _recovery;
    private readonly DataFolder _folder;
    private readonly SeedProblemRegistry _problems;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Task _caching = Task.CompletedTask;
    private bool _hasLoggedUnreadableFiles;

    public DatabaseFileWatcher(DeletedDatabaseRecovery recovery, DataFolder folder, SeedProblemRegistry problems, TimeSpan pollInterval)
    {
        _recovery = recovery;
        _folder = folder;
        _problems = problems;
        Receive<Poll>(_ => OnPoll(pollInterval));
        Receive<BackupSucceeded>(
            saved => ReportDatabaseLoss($"a backup was saved to {saved.File}. Stop the seed, {FormatRestoreHint(folder, saved.File)}"));
        Receive<BackupFailed>(failed =>
        {
            ReportDatabaseLoss(
                $"{failed.Error}. Free up disk space or grant write permission; otherwise, all data will be lost when the seed stops");
            SchedulePoll(pollInterval);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static string FormatRestoreHint(DataFolder folder, string file) =>
        $"run `clustermonitor restore {ShellQuoting.QuoteLocalPath(file)} {folder.CommandLineOption}`, and start the seed again";

    protected override void PreStart() => Self.Tell(default(Poll));

    private void OnPoll(TimeSpan pollInterval)
    {
        if (!_recovery.IsDeletedOrMoved)
        {
            CacheFiles();
            new DiskReserve(_folder.SeedDirectory).Refill();
            SchedulePoll(pollInterval);
            return;
        }

        // Run in the background because backing up a large database can take minutes.
        ReportDatabaseLoss("saving a backup");
        var recovery = _recovery;
        Task.Run(() => new BackupSucceeded(recovery.SaveBackup())).PipeTo(Self, Self, failure: e => new BackupFailed(e.Message));
    }

    private void CacheFiles()
    {
        if (!_caching.IsCompleted)
        {
            return;
        }

        _caching = Task.Factory.StartNew(
            _recovery.CacheFiles, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            if (Task.WaitAny([_caching], CacheTimeoutMs) == 0)
            {
                _caching.GetAwaiter().GetResult();
            }
        }
        catch (UnauthorizedAccessException e) when (!_hasLoggedUnreadableFiles)
        {
            _hasLoggedUnreadableFiles = true;
            _log.Warning(
                "Failed to read {Folder}; its keys cannot be recovered if the directory is deleted: {Error}", _folder.Path, e.Message);
        }
        catch (UnauthorizedAccessException)
        {
            // The warning has already been logged.
        }
    }

    private void SchedulePoll(TimeSpan delay) => Timers.StartSingleTimer(WarningSource, default(Poll), delay);

    private void ReportDatabaseLoss(string detail)
    {
        _log.Error("Database {File} was deleted or moved while the seed was running: {Detail}", _recovery.FilePath, detail);
        var text = $"database {_recovery.FilePath} was deleted or moved while the seed was running: {detail}";
        _problems.Set(SeedProblemKind.General, WarningSource, text);
    }

    private readonly record struct Poll;

    private sealed record BackupSucceeded(string File);

    private sealed record BackupFailed(string Error);
}
