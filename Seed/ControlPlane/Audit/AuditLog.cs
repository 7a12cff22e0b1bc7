using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.ControlPlane.Audit;

/// <summary>
/// Writes audit entries in the background. While the database is unavailable, up to <see cref="MaxPendingEntries"/> entries are buffered
/// in memory and the write is retried. This type is thread-safe.
/// </summary>
internal sealed class AuditLog(AuditStore store, TimeProvider time, ILogger<AuditLog> logger) : IAsyncDisposable
{
    public const int MaxPendingEntries = 10_000;
    public const int MaxBatchSize = 1_000;

    /// <summary>The user and credential name for system-generated entries.</summary>
    public const string SystemName = "system";

    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<AuditEntry> _pending = [];
    private readonly DenialRateLimiter _denialLimiter = new(time);
    private readonly CancellationTokenSource _stopping = new();
    private Task? _writer;
    private int _droppedCount;
    private volatile bool _isFailing;

    public void Append(Caller caller, AuditEvent auditEvent) => Append(caller.Name, caller.Credential, auditEvent);

    /// <summary>Records an event that has no authenticated caller, such as a failed sign-in. Never blocks or throws.</summary>
    public void Append(string user, string credential, AuditEvent auditEvent) =>
        Append(auditEvent.ToEntry(user, credential, time.GetUtcNow()));

    /// <summary>Records an entry unless its ID is already stored. Denials are rate-limited.</summary>
    public void Append(AuditEntry entry)
    {
        lock (_lock)
        {
            ReportSuppressedDenials();
            if (entry.Outcome != AuditOutcome.Denied || _denialLimiter.TryAcquire(entry.User))
            {
                Enqueue(entry);
            }
        }
    }

    /// <summary>Waits up to one second for the pending entries to be written. Does not wait while the database is unavailable.</summary>
    public async Task FlushAsync()
    {
        Task? writer;
        lock (_lock)
        {
            ReportSuppressedDenials();
            writer = _writer;
        }

        if (writer is not null && !_isFailing)
        {
            await writer.WaitAsync(FlushTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Makes a final attempt to write the pending entries.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await (Volatile.Read(ref _writer) ?? Task.CompletedTask).WaitAsync(RetryDelay, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (_pending.Count + _droppedCount is > 0 and var count)
            {
                logger.LogWarning("Discarding {Count} audit entries because the database is unavailable", count);
            }
        }
    }

    private void ReportSuppressedDenials()
    {
        if (_denialLimiter.AdvanceWindow() is > 0 and var count)
        {
            Enqueue(CreateSystemEntry("audit.suppress", $"{count} denied requests exceeded the rate limit and were not recorded"));
        }
    }

    private void Enqueue(AuditEntry entry)
    {
        if (_pending.Count >= MaxPendingEntries)
        {
            _droppedCount++;
            return;
        }

        _pending.Add(entry);
        _writer ??= Task.Run(WritePendingAsync);
    }

    private async Task WritePendingAsync()
    {
        var writtenCount = 0;
        while (GetNextBatch(writtenCount) is { } batch)
        {
            var isFinalAttempt = _stopping.IsCancellationRequested;
            writtenCount = TryWrite(batch) ? batch.Count : 0;
            if (writtenCount == 0)
            {
                if (isFinalAttempt)
                {
                    return;
                }

                await Task.Delay(RetryDelay, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Removes the entries that were written and returns the next batch, or null if the writer can stop.</summary>
    private List<AuditEntry>? GetNextBatch(int writtenCount)
    {
        lock (_lock)
        {
            _pending.RemoveRange(0, writtenCount);
            if (writtenCount > 0 && _droppedCount > 0)
            {
                _pending.Add(CreateSystemEntry("audit.drop", $"{_droppedCount} entries were lost while the database was unavailable"));
                _droppedCount = 0;
            }

            if (_pending.Count > 0)
            {
                return _pending[..Math.Min(_pending.Count, MaxBatchSize)];
            }

            _writer = null;
            return null;
        }
    }

    private bool TryWrite(List<AuditEntry> batch)
    {
        try
        {
            store.Append(batch);
            if (_isFailing)
            {
                logger.LogInformation("Resumed writing the audit log");
            }

            _isFailing = false;
        }
        catch (DatabaseUnavailableError e)
        {
            if (!_isFailing)
            {
                logger.LogWarning("Failed to write the audit log; buffering up to {Count} entries: {Error}", MaxPendingEntries, e.Message);
            }

            _isFailing = true;
        }

        return !_isFailing;
    }

    private AuditEntry CreateSystemEntry(string action, string detail) =>
        new AuditEvent(action, "", detail).ToEntry(SystemName, SystemName, time.GetUtcNow());
}
