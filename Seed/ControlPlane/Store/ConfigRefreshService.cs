using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>
/// Polls the store for changes made by commands and other seeds, and saves pending entries. The last snapshot stays in use while polling
/// fails.
/// </summary>
internal sealed class ConfigRefreshService(
    ConfigStore store,
    DataFolder folder,
    SeedProblemRegistry problems,
    Action<ConfigRollback> auditRollback,
    TimeProvider time,
    ILogger<ConfigRefreshService> logger)
    : PollingService("settings refresh", PollInterval, problems, time)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan FinalFlushTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ClockSaveInterval = TimeSpan.FromSeconds(20);

    private readonly AlertingConfigCache _cache = new(folder);
    private readonly PendingEntryFile[] _pendingFiles =
    [
        new(folder, "pending-deletions.json", "sign-outs", entry => entry.Body is null),
        new(folder, "pending-pushes.json", "pushes", entry => entry.Kind.StartsWith(ConfigEntry.PushKindPrefix, StringComparison.Ordinal)),
    ];

    private SeedProblem? _lastProblem;
    private string _lastClockWarning = "";
    private bool _wasDeleted;
    private long _clockSavedTimestamp;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var file in _pendingFiles)
        {
            try
            {
                store.Merge(file.Load(), completesSync: false);
            }
            catch (UserError e)
            {
                logger.LogWarning("Failed to restore the {Entries} from the last database outage: {Error}", file.Description, e.Message);
            }
        }

        SaveClock();
        return base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        SaveClock();
        try
        {
            await Task.Run(Save, cancellationToken).WaitAsync(FinalFlushTimeout, Time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is UserError or TimeoutException)
        {
            logger.LogWarning("Failed to save pending settings before shutdown: {Error}", e.Message);
        }

        foreach (var file in _pendingFiles)
        {
            if (SavePendingFile(file) is { } problem)
            {
                logger.LogWarning("{Text}", problem.Text);
            }
        }
    }

    protected override async Task PollAsync(CancellationToken stoppingToken)
    {
        var problem = await RefreshAsync(stoppingToken).ConfigureAwait(false);
        if (problem != _lastProblem && problem is not null)
        {
            logger.LogWarning("Using the last known settings: {Error}", problem.Text);
        }

        // Skip the warning for a shared database, because a separate alert reports its outages.
        if (problem != _lastProblem && !store.IsShared)
        {
            Problems.Set("settings database", problem);
        }

        var clockWarning = store.Clock.GetWarning();
        if (Time.GetElapsedTime(_clockSavedTimestamp) >= ClockSaveInterval || clockWarning != _lastClockWarning)
        {
            SaveClock();
        }

        _lastProblem = problem;
        _lastClockWarning = clockWarning;
        Problems.SetAndLog(SeedProblemKind.Notice, "clock", clockWarning);
        Problems.SetAndLog(SeedProblemKind.Notice, "database encoding", store.EncodingWarning);
        while (store.TakeRollback() is { } rollback)
        {
            logger.LogWarning("Detected a rollback: {Summary}; {Detail}", rollback.Summary, rollback.Detail);
            var text = $"{rollback.Summary}; see `clustermonitor audit list --action config.rollback`";
            Problems.Set(SeedProblemKind.Notice, "settings rollback", text);
            auditRollback(rollback);
        }
    }

    /// <summary>Also saves the pending entries locally while it waits, because an unresponsive database blocks for seconds.</summary>
    /// <returns>The problem, or null on success.</returns>
    private async Task<SeedProblem?> RefreshAsync(CancellationToken stoppingToken)
    {
        var poll = Task.Run(Poll, stoppingToken);
        do
        {
            // Database calls cannot be canceled, so shutdown stops waiting for them instead.
            Task wait = poll.WaitAsync(PollInterval, Time, stoppingToken);
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stoppingToken.ThrowIfCancellationRequested();
            foreach (var file in _pendingFiles)
            {
                Problems.SetAndLog($"pending {file.Description}", SavePendingFile(file));
            }
        }
        while (!poll.IsCompleted);

        return await poll.ConfigureAwait(false);
    }

    /// <returns>The problem, or null on success.</returns>
    private SeedProblem? Poll()
    {
        try
        {
            // Wait for one more poll before recreating the file, because someone may be replacing it.
            var wasDeleted = _wasDeleted;
            _wasDeleted = store.IsDatabaseDeleted;
            if (_wasDeleted)
            {
                if (wasDeleted)
                {
                    Save();
                }

                return null;
            }

            var snapshot = store.Refresh();
            store.Flush();
            if (store.IsShared)
            {
                _cache.Save(snapshot);
            }

            return null;
        }
        catch (DatabaseUnavailableError e)
        {
            return new SeedProblem(SeedProblemKind.Persistence, e.Summary, e.Reason);
        }
        catch (UserError e)
        {
            return new SeedProblem(SeedProblemKind.Persistence, e.Message);
        }
    }

    /// <returns>The problem, or null on success.</returns>
    private SeedProblem? SavePendingFile(PendingEntryFile file)
    {
        try
        {
            file.Save(store);
            return null;
        }
        catch (UserError e)
        {
            return new SeedProblem(SeedProblemKind.Persistence, $"a restart would undo recent {file.Description}", e.Message);
        }
    }

    private void SaveClock()
    {
        _clockSavedTimestamp = Time.GetTimestamp();
        try
        {
            ClockFile.Save(folder, store.Clock);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An outdated file delays retention after the next start. A full disk is reported separately.
            logger.LogDebug("Failed to save the clock state: {Error}", e.Message);
        }
    }

    private void Save()
    {
        if (!store.IsDatabaseDeleted)
        {
            store.Flush();
            return;
        }

        folder.CreateSubdirectory(folder.SeedDirectory);
        store.RecreateDatabase();
        var text = $"{folder.ConfigDatabaseFile} was deleted while the seed was running; users and settings were written to a new file, "
            + "but the audit log was lost";
        logger.LogWarning("{Text}", text);
        Problems.Set(SeedProblemKind.General, "deleted settings database", text, lifetime: TimeSpan.FromDays(1));
    }
}
