namespace ClusterMonitor.Seed.Fleet.DiskScans;

/// <summary>Adds the result of a disk scan to the changes of a node.</summary>
internal static class DiskFindings
{
    /// <summary>A scan that started this long after the window still describes it, for example when an operator responds.</summary>
    private const long MaxDelayMs = 10 * 60_000;

    /// <summary>Returns null if the query is for an alert about something else.</summary>
    public static DiskUsageQuery? CreateQuery(MetricSelector? alertSeries, long maxAgeMs)
    {
        if (alertSeries is null)
        {
            return new DiskUsageQuery { MaxAgeMs = maxAgeMs };
        }

        return AlertResources.FindFullMountpoint(alertSeries.Metric, alertSeries.Attributes) is { } mountpoint
            ? new DiskUsageQuery { Path = mountpoint }
            : null;
    }

    /// <param name="response">The response to <see cref="CreateQuery"/>.</param>
    public static void AddTo(NodeChanges changes, IMessage response, MetricSelector? alertSeries, long fromMs, long nowMs)
    {
        if (response is not DiskUsage usage)
        {
            changes.Notes.Add(alertSeries is null ? [] : [$"The disk was not scanned: {((QueryRefused)response).Text}."]);
            return;
        }

        var startedMs = nowMs - usage.AgeMs;
        if (usage.State == DiskScanStates.None || startedMs < fromMs || startedMs > changes.ToMs + MaxDelayMs)
        {
            return;
        }

        IReadOnlyList<string> lines = alertSeries switch
        {
            null => DiskUsageFormatter.Summarize(usage),
            { Metric: var metric } when metric.Contains(".inodes.", StringComparison.Ordinal) => DiskUsageFormatter.SummarizeFiles(usage),
            _ => DiskUsageFormatter.SummarizeSpace(usage),
        };
        if (lines.Count == 0 && usage.State is DiskScanStates.Running or DiskScanStates.Failed)
        {
            lines = [$"the scan of {usage.Path} {(usage.State == DiskScanStates.Running ? "has no result yet" : "failed")}"];
        }
        else if (lines.Count > 0 && !DiskUsageReader.IsRecent(usage))
        {
            lines = [.. lines, $"{usage.Path} was scanned {Durations.Say(usage.AgeMs)} ago"];
        }

        foreach (var (index, line) in lines.Index())
        {
            changes.Consumers.Insert(index, line);
            if (alertSeries is not null)
            {
                changes.Summary.Insert(index, line);
            }
        }

        changes.Notes.Add(usage.Notes.Select(note => $"Disk scan of {usage.Path}: {note}."));
    }
}
