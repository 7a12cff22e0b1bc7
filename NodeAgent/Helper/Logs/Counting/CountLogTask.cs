using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Follows a log for one alert rule and streams <see cref="LogCountReport"/> lines. The arguments are the source, the pattern, the window
/// in seconds and the position to resume from. An empty position starts at the end of the log.
/// </summary>
internal static class CountLogTask
{
    public const string Name = "count-log";

    private static readonly TimeSpan MinReportInterval = TimeSpan.FromSeconds(1);

    // Polling also works on network file systems, where inotify misses writes.
    private static readonly TimeSpan FilePollInterval = TimeSpan.FromSeconds(5);

    // The agent reports dropped lines for at least a minute, so a persistent failure is reported without gaps.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(55);

    public static async Task RunAsync(HelperRequest request)
    {
        if (request.Arguments is not [var sourceName, { Length: > 0 } pattern, var window, var position]
            || !int.TryParse(window, CultureInfo.InvariantCulture, out var windowSeconds)
            || LogSource.Parse(sourceName) is not { } source || source is { IsJournal: true, HasWildcard: true })
        {
            throw new IOException("invalid log rule request; check that the agent and helper versions match");
        }

        request.Permissions.EnsureLogAllowed(source);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(request.CancellationToken);
        request = request with { CancellationToken = linkedCts.Token };
        var buffer = new LogCountBuffer(position, windowSeconds, request.Time);
        Task[] tasks =
        [
            SendReportsAsync(request, source, buffer),
            RunPeriodicChecksAsync(request, source, buffer),
            source.Kind switch
            {
                LogSourceKind.File => Task.Factory.StartNew(
                    () => PollFiles(request, source, pattern, position, buffer),
                    request.CancellationToken,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default),
                LogSourceKind.Container => source.HasWildcard
                    ? new ContainerSetMatchCounter(request, source, pattern, buffer).RunAsync(position)
                    : new ContainerMatchCounter(request, pattern, buffer).RunAsync(source.Name, position),
                _ => new JournalMatchCounter(request, source, pattern, buffer).RunAsync(position),
            },
        ];
        var completedTask = await Task.WhenAny(tasks).ConfigureAwait(false);
        await linkedCts.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await completedTask.ConfigureAwait(false);
    }

    /// <summary>Runs on a dedicated thread, which needs one wakeup per poll. A timer would also wake the thread pool.</summary>
    private static void PollFiles(HelperRequest request, LogSource source, string pattern, string position, LogCountBuffer buffer)
    {
        using IFileMatchCounter counter = source.HasWildcard
            ? new FileSetMatchCounter(request, source, pattern, position, buffer)
            : new FileMatchCounter(request, source.Name, pattern, position, buffer);
        do
        {
            counter.Poll();
            buffer.RecordPoll();
        }
        while (!request.CancellationToken.WaitHandle.WaitOne(FilePollInterval));
    }

    /// <summary>Ends the request after a change of the permissions, which also select the lines of a unit. The agent resumes it.</summary>
    private static void CheckPermissions(HelperRequest request, LogSource source)
    {
        var permissions = request.ReloadPermissions();
        permissions.EnsureLogAllowed(source);
        if (!permissions.LogSources.SequenceEqual(request.Permissions.LogSources))
        {
            throw new IOException($"restarting because {ActionPermissions.LogConfigKey} changed");
        }
    }

    private static async Task SendReportsAsync(HelperRequest request, LogSource source, LogCountBuffer buffer)
    {
        while (true)
        {
            var report = await buffer.TakeAsync(request.CancellationToken).ConfigureAwait(false);
            if (report.Matches.Count > 0)
            {
                CheckPermissions(request, source);
            }

            await request.WriteLineAsync(report.Format()).ConfigureAwait(false);
            await Task.Delay(MinReportInterval, request.Time, request.CancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task RunPeriodicChecksAsync(HelperRequest request, LogSource source, LogCountBuffer buffer)
    {
        while (true)
        {
            await Task.Delay(CheckInterval, request.Time, request.CancellationToken).ConfigureAwait(false);
            CheckPermissions(request, source);
            buffer.CheckPolling();
            await JournalMatchCounter.ReportWithheldOutputAsync(request, source, buffer).ConfigureAwait(false);
        }
    }
}
