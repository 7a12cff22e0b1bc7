using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.ControlPlane.Audit;

/// <summary>Periodically imports entries from the alerts journal and deletes expired entries.</summary>
/// <param name="getPurgeTimeMs">Returns the current time, or null if the system clock is unreliable.</param>
internal sealed class AuditMaintenanceService(
    AuditStore store,
    JournalAuditImporter importer,
    Func<TimeSpan> getRetention,
    Func<long?> getPurgeTimeMs,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<AuditMaintenanceService> logger)
    : PollingService("audit log maintenance", ImportInterval, problems, time)
{
    private static readonly TimeSpan ImportInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromHours(1);

    private long _lastCleanupMs;
    private TimeSpan _appliedRetention;
    private string _lastError = "";

    /// <summary>
    /// Runs the import and cleanup once. Errors are logged instead of thrown so that the audit log remains readable when the disk is full.
    /// This method is thread-safe.
    /// </summary>
    public async Task RunOnceAsync()
    {
        try
        {
            await importer.ImportAsync().ConfigureAwait(false);
            var retention = getRetention();
            if (getPurgeTimeMs() is { } nowMs
                && (Math.Abs(nowMs - _lastCleanupMs) >= CleanupInterval.TotalMilliseconds || retention != _appliedRetention))
            {
                store.DeleteOlderThan(nowMs - (long)retention.TotalMilliseconds, DateTimeOffset.FromUnixTimeMilliseconds(nowMs));
                _appliedRetention = retention;
                _lastCleanupMs = nowMs;
            }

            _lastError = "";
        }
        catch (UserError e)
        {
            if (e.Message != _lastError)
            {
                logger.LogWarning("Failed to update the audit log; retrying: {Error}", e.Message);
            }

            _lastError = e.Message;
        }
    }

    // Database calls cannot be canceled, so shutdown stops waiting for them instead.
    protected override Task PollAsync(CancellationToken stoppingToken) => Task.Run(RunOnceAsync, stoppingToken).WaitAsync(stoppingToken);
}
