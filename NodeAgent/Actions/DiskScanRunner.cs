using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.DiskScans;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>Starts scans and keeps their latest results, so that a request never waits for a disk. This type is thread-safe.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class DiskScanRunner(HelperClient helper, string root, bool isEnabled, TimeProvider time)
{
    /// <summary>Includes scans that are blocked on a hung disk.</summary>
    public const int MaxActiveScans = 4;

    /// <summary>Higher, so that an operator who explores a hung disk does not use up the scans for other file systems.</summary>
    public const int MaxActiveScansWithAlerts = 8;

    public const int MaxResults = 16;

    private const int MaxPathLength = 4096;

    private readonly Dictionary<string, Scan> _scansByPath = new(StringComparer.Ordinal);

    /// <summary>Gets a function that returns the program of each process ID, because a scan knows only the kernel's names.</summary>
    public Func<IReadOnlyDictionary<int, string>> ReadProgramNames { get; init; } = () => ImmutableDictionary<int, string>.Empty;

    /// <exception cref="IOException">The request is rejected.</exception>
    public DiskUsage Handle(DiskUsageQuery query)
    {
        if (!OperatingSystem.IsLinux() || !isEnabled)
        {
            throw new IOException(isEnabled ? "disk scans require Linux" : $"disk scans are turned off; see {DiskScan.EnabledKey}");
        }

        lock (_scansByPath)
        {
            var scan = query is { Path: "", Start: false } ? FindFullest(query.MaxAgeMs) : FindOrStart(query);
            return scan is null
                ? new DiskUsage { Path = query.Path, State = DiskScanStates.None }
                : new DiskUsage(scan.Result) { AgeMs = GetAgeMs(scan) };
        }
    }

    private long GetAgeMs(Scan scan) => (long)time.GetElapsedTime(scan.StartTimestamp).TotalMilliseconds;

    private Scan? FindFullest(long maxAgeMs) => _scansByPath.Values
        .Where(scan => scan.Result.IsMountpoint && (maxAgeMs == 0 || GetAgeMs(scan) <= maxAgeMs))
        .MaxBy(scan => scan.Result.Utilization);

    private Scan? FindOrStart(DiskUsageQuery query)
    {
        var path = query.Path.Length <= MaxPathLength
            ? PathText.Normalize(query.Path)
            : throw new IOException($"the path exceeds {MaxPathLength} characters");
        var scan = _scansByPath.GetValueOrDefault(path);
        if (!query.Start || scan is { IsActive: true })
        {
            return scan;
        }

        var activeCount = _scansByPath.Values.Count(s => s.IsActive);
        if (activeCount >= (query.ForAlert ? MaxActiveScansWithAlerts : MaxActiveScans))
        {
            throw new IOException($"{activeCount} disk scans are already running on this node; try again later");
        }

        if (scan is null && _scansByPath.Count >= MaxResults)
        {
            // Alerts refer to the scans of whole file systems, so those are kept longest.
            var finished = _scansByPath.Where(s => !s.Value.IsActive);
            _scansByPath.Remove(finished.MinBy(s => (s.Value.Result.IsMountpoint, s.Value.StartTimestamp)).Key);
        }

        var started = new Scan(time.GetTimestamp()) { Result = new DiskUsage { Path = path, State = DiskScanStates.Running } };
        _scansByPath[path] = started;
        _ = Task.Run(() => RunAsync(path, started));
        return started;
    }

    private async Task RunAsync(string path, Scan scan)
    {
        try
        {
            if (!helper.IsAvailable || !await TryRunInHelperAsync(path, scan).ConfigureAwait(false))
            {
                await DiskScan.RunAsync(path, root, ReportAsync, time, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            var reason = (e as HelperException)?.Reason ?? e.Message;
            scan.Result = new DiskUsage { Path = path, State = DiskScanStates.Failed, Notes = { reason } };
        }
        finally
        {
            scan.IsActive = false;
        }

        Task ReportAsync(DiskUsage result)
        {
            if (!Environment.IsPrivilegedProcess)
            {
                result.Notes.Add($"the helper's {DiskScan.TaskName} task is unavailable, so the scan ran without root privileges");
                result.State = result.State == DiskScanStates.Complete ? DiskScanStates.Partial : result.State;
            }

            SetResult(scan, result);
            return Task.CompletedTask;
        }
    }

    /// <summary>Returns false if the helper does not allow the task.</summary>
    private async Task<bool> TryRunInHelperAsync(string path, Scan scan)
    {
        // The helper may be unable to start on a hung disk. Its connection stays open, which keeps the scan active.
        using var deadline = time.CreateTimer(_ => MarkUnresponsive(scan), null, DiskScan.TimeLimit * 1.1, Timeout.InfiniteTimeSpan);
        try
        {
            await foreach (var line in helper.StreamAsync(DiskScan.TaskName, [path], CancellationToken.None).ConfigureAwait(false))
            {
                SetResult(scan, DiskUsage.Parser.ParseFrom(ByteString.FromBase64(line)));
            }

            return true;
        }
        catch (HelperException e) when (e.IsRejection)
        {
            return false;
        }
    }

    private void SetResult(Scan scan, DiskUsage result)
    {
        foreach (var file in result.Deleted)
        {
            file.Process = (scan.ProgramNames ??= ReadProgramNames()).GetValueOrDefault(file.Pid, file.Process);
        }

        scan.Result = result;
    }

    private static void MarkUnresponsive(Scan scan)
    {
        if (scan.Result is { State: DiskScanStates.Running } result)
        {
            scan.Result = new DiskUsage(result) { State = DiskScanStates.Partial, Notes = { "the helper stopped responding" } };
        }
    }

    private sealed class Scan(long startTimestamp)
    {
        public volatile bool IsActive = true;
        public volatile DiskUsage Result = new();

        public long StartTimestamp => startTimestamp;

        public IReadOnlyDictionary<int, string>? ProgramNames { get; set; }
    }
}
