using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>Runs a scan on an idle-priority thread, and reports its progress. Both the helper and the agent can run it.</summary>
internal static class DiskScan
{
    public const string TaskName = "disk-scan";
    public const string EnabledKey = "monitor.agent.disk-scan";

    public static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecentPeriod = TimeSpan.FromHours(1);

    /// <summary>The argument is the path, and each response line is a Base64-encoded <see cref="DiskUsage"/>.</summary>
    public static Task RunHelperTaskAsync(HelperRequest request) => RunAsync(
        request.Arguments is [var path] ? PathText.Normalize(path) : throw new FormatException("expected a path"),
        request.Root,
        result => request.WriteLineAsync(result.ToByteString().ToBase64()),
        request.Time,
        request.CancellationToken);

    /// <summary>
    /// Reports a final result within <see cref="TimeLimit"/>. If the thread is blocked on a hung disk, the task completes only when the
    /// thread does, so that callers do not start more threads.
    /// </summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    /// <exception cref="IOException">The path cannot be scanned.</exception>
    public static async Task RunAsync(
        string path, string root, Func<DiskUsage, Task> reportAsync, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeLimit, time);
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        DirectoryWalker? walker = null;
        var walk = Task.Factory.StartNew(Walk, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            while (!walk.IsCompleted && !stopSource.IsCancellationRequested)
            {
                await ReportAsync(DiskScanStates.Running).ConfigureAwait(false);
                await walk.WaitAsync(ReportInterval, time, stopSource.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (timeout.IsCancellationRequested && !walk.IsCompletedSuccessfully)
            {
                await ReportAsync(DiskScanStates.Partial, $"the scan was stopped after {TimeLimit.TotalMinutes} minutes")
                    .ConfigureAwait(false);
                return;
            }

            await walk.ConfigureAwait(false);
            await ReportAsync(DiskScanStates.Complete).ConfigureAwait(false);
        }
        finally
        {
            await stopSource.CancelAsync().ConfigureAwait(false);
            await walk.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        void Walk()
        {
            // Reading the mount table can block too.
            var scope = ScanScope.Create(path, File.ReadAllBytes($"{root}/proc/self/mountinfo"), root);
            ScanSyscalls.UseIdlePriority();
            Volatile.Write(ref walker, new DirectoryWalker(scope, root, time.GetUtcNow() - RecentPeriod));
            walker.Walk(stopSource.Token);
        }

        Task ReportAsync(string state, params string[] notes)
        {
            var result = Volatile.Read(ref walker)?.GetResult() ?? new DiskUsage { Path = path };
            result.Notes.Add(notes);
            result.State = state == DiskScanStates.Complete && result.Notes.Count > 0 ? DiskScanStates.Partial : state;
            return reportAsync(result);
        }
    }
}
