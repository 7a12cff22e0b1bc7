namespace ClusterMonitor.Seed.Fleet.DiskScans;

/// <summary>Adds the result of a disk scan to the changes of a node.</summary>
internal static class DiskFindings
{
    /// <summary>An alert starts its scan just after it fires. A later scan can show the state after a cleanup.</summary>
    public const long MaxDelayMs = 5_000;

    private const string NotePrefix = "Disk scan of ";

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

    /// <summary>Returns the lines that are stored with the latest alert of each file system, or with that of the given series.</summary>
    public static List<string> FindStored(IEnumerable<AlertInfo> alerts, MetricSelector? alertSeries) =>
    [
        .. alerts.Where(alert => alert.Evidence is { DiskUsage.Count: > 0 })
            .Where(alert => alertSeries is null
                || (alert.Metric == alertSeries.Metric && GetMountpoint(alert.Attributes) == GetMountpoint(alertSeries.Attributes)))
            .OrderByDescending(alert => alert.FiredMs)
            .DistinctBy(alert => (alert.Metric, GetMountpoint(alert.Attributes)))
            .SelectMany(alert => alert.Evidence.DiskUsage)
            .Distinct(),
    ];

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

        var lines = Summarize(usage, alertSeries);
        if (lines.Count > 0 && changes.ToMs - startedMs > DiskUsageReader.MaxRecentAgeMs)
        {
            lines.Add($"{usage.Path} was scanned {Durations.Format(changes.ToMs - startedMs)} earlier");
        }

        // Notes are shown before the events, so those of a scan that may be unrelated stay with its result.
        var notes = usage.Notes.Select(note => $"{NotePrefix}{usage.Path}: {note}.");
        if (alertSeries is null)
        {
            lines.AddRange(notes);
        }
        else
        {
            changes.Notes.Add(notes);
        }

        AddTo(changes, lines, alertSeries);
    }

    public static void AddTo(NodeChanges changes, IReadOnlyList<string> lines, MetricSelector? alertSeries)
    {
        changes.DiskUsage.Add(lines);
        foreach (var (index, line) in lines.Index())
        {
            changes.Consumers.Insert(index, line);
            if (alertSeries is not null)
            {
                changes.Summary.Insert(index, line);
            }
        }
    }

    public static void RemoveFrom(NodeChanges changes)
    {
        foreach (var line in changes.DiskUsage)
        {
            changes.Consumers.Remove(line);
            changes.Summary.Remove(line);
        }

        foreach (var note in changes.Notes.Where(note => note.StartsWith(NotePrefix, StringComparison.Ordinal)).ToList())
        {
            changes.Notes.Remove(note);
        }

        changes.DiskUsage.Clear();
    }

    public static List<string> Summarize(DiskUsage usage, MetricSelector? alertSeries)
    {
        List<string> lines = alertSeries switch
        {
            null => DiskUsageFormatter.Summarize(usage),
            { Metric: var metric } when metric.Contains(".inodes.", StringComparison.Ordinal) =>
                [.. DiskUsageFormatter.SummarizeFiles(usage)],
            _ => DiskUsageFormatter.SummarizeSpace(usage),
        };
        if (lines.Count == 0 && usage.State is DiskScanStates.Running or DiskScanStates.Failed)
        {
            lines.Add($"the scan of {usage.Path} {(usage.State == DiskScanStates.Running ? "has no result yet" : "failed")}");
        }

        return lines;
    }

    private static string? GetMountpoint(IReadOnlyDictionary<string, string> attributes) => attributes.GetValueOrDefault("mountpoint");
}
