using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// Drives <see cref="MonitoringHealth"/> and reports what the monitoring actors cannot: that they have stopped working. It has its own
/// thread, because a blocked actor can also block Akka's scheduler and the thread pool.
/// </summary>
/// <param name="reportsSlowLoading">False with a shared database, where <see cref="OutageMonitor"/> reports an unreadable journal.</param>
internal sealed class MonitoringWatchdog(
    MonitoringHealth health,
    SeedProblemRegistry problems,
    OutageNotifier notifier,
    ProgramLog log,
    bool reportsSlowLoading,
    TimeProvider time,
    ILogger<MonitoringWatchdog> logger) : IDisposable
{
    private static readonly TimeSpan StallNotificationDelay = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LoadingNotificationDelay = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan DroppedLogLinesLifetime = TimeSpan.FromMinutes(10);

    /// <summary>The same time after which the pings stop for a stalled actor.</summary>
    private static readonly TimeSpan MaxTickAge = TimeSpan.FromSeconds(30);

    /// <summary>Limits how long a dead receiver can delay the exit, and with it a failover.</summary>
    private static readonly TimeSpan FinalNotificationTimeout = TimeSpan.FromSeconds(10);

    private readonly ManualResetEventSlim _stopping = new(initialState: false, spinCount: 0);
    private readonly SemaphoreSlim _notifierLock = new(1);
    private Task _notification = Task.CompletedTask;
    private long _droppedLogLines;
    private long _lastTickTimestamp = time.GetTimestamp();

    /// <summary>Gets a value indicating whether the systemd watchdog may be pinged. False if this watchdog is stuck.</summary>
    public bool IsAlive => health.IsAlive && (_stopping.IsSet || time.GetElapsedTime(Volatile.Read(ref _lastTickTimestamp)) < MaxTickAge);

    /// <param name="isCatchingUp">Returns whether the seed is overloaded but still completing work.</param>
    public void Start(Func<bool> isCatchingUp)
    {
        if (notifier.HasOutage)
        {
            health.RecordEarlierFailure();
        }

        new Thread(() => Run(isCatchingUp)) { IsBackground = true, Name = "Watchdog" }.Start();
    }

    public void Dispose() => _stopping.Set();

    /// <summary>Waits until the seed has given up, tries to notify the receivers, and returns the error with which to exit.</summary>
    public async Task<UserError> ReportFailureAsync()
    {
        var reason = await health.Failed.ConfigureAwait(false);
        try
        {
            await NotifyAsync(() => notifier.ReportAsync(isShuttingDown: true, reason))
                .WaitAsync(FinalNotificationTimeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            logger.LogWarning("Timed out notifying the receivers that the seed has failed");
        }

        return new UserError($"{reason}; see the seed log, and restart the seed") { ExitCode = ExitCodes.Failure };
    }

    private void Run(Func<bool> isCatchingUp)
    {
        while (!_stopping.Wait(MonitoringHealth.TickInterval) && !health.Failed.IsCompleted)
        {
            Volatile.Write(ref _lastTickTimestamp, time.GetTimestamp());
            health.Tick(time.GetUtcNow().ToUnixTimeMilliseconds(), isCatchingUp());
            var problem = health.Outage.IsOngoing ? health.GetProblem() : null;
            if (problems.Set(SeedProblemKind.Interruption, SeedPaths.Monitoring, problem ?? ""))
            {
                logger.LogWarning("Health changed: {Status}", problem ?? "monitoring is making progress again");
            }

            ReportDroppedLogLines();
            if (_notification.IsCompleted)
            {
                _notification = NotifyIfDueAsync(problem);
            }
        }
    }

    private void ReportDroppedLogLines()
    {
        var count = log.DroppedCount;
        if (count != _droppedLogLines)
        {
            _droppedLogLines = count;
            var text = $"log lines are being dropped ({count} so far); check the disk or the program that receives the seed's output";
            problems.Set(SeedProblemKind.General, "log", text, DroppedLogLinesLifetime);
        }
    }

    private Task NotifyIfDueAsync(string? problem)
    {
        if (problem is null)
        {
            return notifier.HasOutage && health.IsStable ? NotifyAsync(notifier.ResolveAsync) : Task.CompletedTask;
        }

        var isDue = health.StallDuration >= StallNotificationDelay
            || (reportsSlowLoading && health.LoadingDuration >= LoadingNotificationDelay);
        return isDue ? NotifyAsync(() => notifier.ReportAsync(cause: problem)) : Task.CompletedTask;
    }

    // Runs on the thread pool, because the notifier accesses files and receivers, which can block.
    private Task NotifyAsync(Func<Task> notify) => Task.Run(async () =>
    {
        await _notifierLock.WaitAsync().ConfigureAwait(false);
        try
        {
            await notify().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            logger.LogError(e, "Failed to notify the receivers about the health of the seed");
        }
        finally
        {
            _notifierLock.Release();
        }
    });
}
