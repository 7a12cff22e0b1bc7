using System.Data.Common;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Creates the scheduled backups of this seed and records their status.</summary>
/// <param name="schedule">Null if no backups are scheduled.</param>
/// <param name="getSources">Called only after the database has been opened.</param>
internal sealed class BackupService(
    BackupSchedule? schedule,
    Func<List<BackupSource>> getSources,
    string seed,
    ConfigStore store,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger logger)
    : PollingService("backup schedule", GetPollInterval(schedule), problems, time)
{
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(30);

    private bool _hasStarted;

    protected override bool PollsImmediately => true;

    private long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="isShared">Whether other seeds use the same database.</param>
    public static List<BackupSource> CreateSources(string seed, DataFolder folder, HistoryDatabase database, bool isShared)
    {
        List<BackupSource> sources =
        [
            new(seed, "seed", ".backup", () => BackupFile.GetMaxBytes(folder, database.FilePath), (file, _) =>
                BackupFile.WriteAndVerify(folder, database.FilePath, file)),
        ];
        if (database.PostgresConnectionString is { } connectionString)
        {
            // A seed name cannot contain a plus sign.
            sources.Add(new($"{(isShared ? "shared" : seed)}+postgresql", "postgresql", ".dump", GetDatabaseSize, (file, token) =>
                PostgresDump.WriteAndVerify(connectionString, file, token)));
        }

        return sources;

        long GetDatabaseSize()
        {
            using var connection = database.Open();
            return HistoryDatabase.QueryInt64(connection, "SELECT pg_database_size(current_database())");
        }
    }

    /// <summary>Creates the backups that are due.</summary>
    /// <param name="isStartup">Retries a failed backup immediately, because the restart may have applied a fix.</param>
    public void Poll(bool isStartup, CancellationToken cancellationToken)
    {
        foreach (var source in getSources())
        {
            try
            {
                if (schedule is not null && Start(schedule, source, isStartup) is { } started)
                {
                    store.UpdateEventually(seed, [Run(schedule, source, started, cancellationToken).ToChange(source.Name)]);
                }
            }
            catch (DatabaseUnavailableError e)
            {
                logger.LogWarning("Failed to record the status of a backup; retrying: {Error}", e.Message);
            }
        }
    }

    protected override async Task PollAsync(CancellationToken stoppingToken)
    {
        var isStartup = !_hasStarted;
        if (isStartup)
        {
            DeleteObsoleteStatuses();
            _hasStarted = true;
        }

        if (schedule is not null)
        {
            // SQLite cannot be interrupted here, so a shutdown abandons the backup. The next one deletes its files.
            await DedicatedThread.Run(() => Poll(isStartup, stoppingToken)).WaitAsync(stoppingToken).ConfigureAwait(false);
        }
    }

    private static TimeSpan GetPollInterval(BackupSchedule? schedule) =>
        schedule is not null && schedule.Interval / 10 < MaxPollInterval ? schedule.Interval / 10 : MaxPollInterval;

    private void DeleteObsoleteStatuses()
    {
        var names = schedule is null ? [] : getSources().Select(source => source.Name);
        var obsolete = store.Current.GetAll(BackupStatus.ConfigKind).Keys.Except(names)
            .Where(name => BackupStatus.Find(store.Current, name)?.Seed == seed)
            .Select(name => new ConfigChange(BackupStatus.ConfigKind, name, null)).ToList();
        if (obsolete.Count > 0)
        {
            store.UpdateEventually(seed, obsolete);
        }
    }

    /// <summary>Records the start of a backup. Returns null if none is due, or if another seed has started it.</summary>
    private BackupStatus? Start(BackupSchedule settings, BackupSource source, bool isStartup)
    {
        BackupStatus? started = null;
        var changes = GetChanges(store.Current);
        if (changes.Length > 0)
        {
            // Only a transaction keeps two seeds from starting the same backup. A seed's own backup must also work on a full disk.
            if (source.Name == seed)
            {
                store.UpdateEventually(seed, changes);
            }
            else
            {
                store.Update(seed, GetChanges);
            }
        }

        return started;

        ConfigChange[] GetChanges(ConfigSnapshot snapshot)
        {
            var nowMs = NowMs;
            var status = BackupStatus.Find(snapshot, source.Name) ?? new BackupStatus(seed, source.Kind, nowMs + settings.GracePeriodMs);
            var isOwn = status.Seed == seed;
            var isDue = settings.GetDueMs(status, seed, nowMs) <= nowMs || (isStartup && isOwn && status.Error is not null);

            // A missing file does not count, because scripts may move backups to another host.
            isDue |= isOwn && status.Error is null && PathProbe.GetKind(settings.Directory) != PathKind.Directory;

            // The interval may have changed since the last backup.
            var updated = isOwn && status.LastGoodMs > 0 ? status with { OverdueMs = GetOverdueMs(settings, status.LastGoodMs) } : status;
            started = isDue ? updated with { Seed = seed, AttemptMs = nowMs } : null;
            return (started ?? updated) == status ? [] : [(started ?? updated).ToChange(source.Name)];
        }
    }

    private static long GetOverdueMs(BackupSchedule settings, long lastGoodMs) => lastGoodMs + settings.IntervalMs + settings.GracePeriodMs;

    private BackupStatus Run(BackupSchedule settings, BackupSource source, BackupStatus started, CancellationToken cancellationToken)
    {
        try
        {
            var file = new BackupDirectory(settings, source)
                .Add(DateTimeOffset.FromUnixTimeMilliseconds(started.AttemptMs), cancellationToken);
            logger.LogInformation("Created and verified backup {File} ({Size})", file.FullName, Quantity.Format(file.Length, "By"));
            return started with
            {
                Error = null,
                LastGoodMs = started.AttemptMs,
                OverdueMs = GetOverdueMs(settings, started.AttemptMs),
                File = file.FullName,
                Bytes = file.Length,
            };
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // A failed backup must not stop the seed. The recorded error raises an alert.
            var error = e is DbException ? DatabaseErrors.Describe(e) : e.Message;
            logger.LogError("Scheduled backup failed: {Error}", error);
            return started with { Error = FreeTextTruncator.Truncate(error) };
        }
    }
}
