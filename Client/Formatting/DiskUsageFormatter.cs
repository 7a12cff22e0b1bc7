namespace ClusterMonitor.Client.Formatting;

/// <summary>Describes the result of a disk scan for notifications, commands and both user interfaces.</summary>
internal static class DiskUsageFormatter
{
    /// <summary>Leaves room for an ellipsis within the 200 characters at which notifications cut a line.</summary>
    private const int MaxLineLength = 197;

    private const int MaxPathLength = 110;

    /// <summary>Returns a line for each kind of file that uses space, with the most likely cause first.</summary>
    public static List<string> SummarizeSpace(DiskUsage usage)
    {
        var largest = FormatLine("largest", usage, usage.Largest, entry => FormatSize(entry.Bytes));
        var recent = FormatLine("modified in the last hour", usage, usage.Recent, entry => FormatSize(entry.RecentBytes));

        // Most hosts have a few small deleted files, such as replaced libraries.
        var deletedFiles = usage.Deleted.Where(file => file.Bytes >= (usage.Total?.Bytes ?? 0) / 100).ToList();
        var deleted = FormatLine("deleted but still open", usage, deletedFiles, file => $"{FormatSize(file.Bytes)} ({FormatHolder(file)})");
        var deletedBytes = deletedFiles.Sum(file => file.Bytes);
        var hiddenBytes = usage.State == DiskScanStates.Complete ? usage.UsedBytes - (usage.Total?.Bytes ?? 0) - deletedBytes : 0;

        // Smaller differences come from the metadata of the file system, or from writes during the scan.
        string[] hidden = hiddenBytes > usage.SizeBytes / 10
            ? [$"not found: {FormatSize(hiddenBytes)} on {usage.Path}, which may be in snapshots or hidden under a mount point"]
            : [];
        (string[] Lines, long Bytes)[] causes =
            [([.. largest, .. recent], usage.Largest.FirstOrDefault()?.Bytes ?? 0), (deleted, deletedBytes), (hidden, hiddenBytes)];
        return [.. causes.OrderByDescending(cause => cause.Bytes).SelectMany(cause => cause.Lines)];
    }

    public static string[] SummarizeFiles(DiskUsage usage) =>
        FormatLine("most files", usage, usage.MostFiles.Where(entry => entry.Files > 1), entry => $"({FormatCount(entry.Files)})");

    public static List<string> Summarize(DiskUsage usage) => [.. SummarizeSpace(usage), .. SummarizeFiles(usage)];

    /// <summary>Returns the totals and the state, such as <c>1.2 GiB in 3,400 files, scanned 5m ago</c>.</summary>
    public static string DescribeState(DiskUsage usage)
    {
        var files = usage.Total?.Files ?? 0;
        var total = $"{FormatSize(usage.Total?.Bytes ?? 0)} in {FormatCount(files)} {(files == 1 ? "file" : "files")}";
        var capacity = usage.SizeBytes > 0 ? $"; {FormatSize(usage.UsedBytes)} of {FormatSize(usage.SizeBytes)} used" : "";
        var state = usage.State switch
        {
            DiskScanStates.None => "not scanned yet",
            DiskScanStates.Failed => "the scan failed",
            DiskScanStates.Running => $"scanning, {total} so far",
            DiskScanStates.Partial => $"at least {total}, partially scanned {Durations.Say(usage.AgeMs)} ago",
            _ => $"{total}, scanned {Durations.Say(usage.AgeMs)} ago",
        };
        return state + capacity;
    }

    /// <summary>Returns the last segment of the path, with a trailing slash if the entry can be scanned.</summary>
    public static string FormatName(DiskEntry entry) => entry.Path[(entry.Path.LastIndexOf('/') + 1)..] + entry.Kind switch
    {
        DiskEntryKinds.Directory => "/",
        DiskEntryKinds.Mount => "/ (mount point)",
        _ => "",
    };

    /// <summary>Returns the size, recent size and file count. They are empty for a mount point, which was not scanned.</summary>
    public static string[] FormatValues(DiskEntry entry) => entry.Kind == DiskEntryKinds.Mount
        ? ["", "", ""]
        : [FormatSize(entry.Bytes), entry.RecentBytes > 0 ? FormatSize(entry.RecentBytes) : "", FormatCount(entry.Files)];

    public static IEnumerable<string> GetNotes(DiskUsage usage) => usage.OmittedEntries > 0
        ? usage.Notes.Append($"{FormatCount(usage.OmittedEntries)} smaller {(usage.OmittedEntries == 1 ? "entry" : "entries")} not listed")
        : usage.Notes;

    public static bool CanScan(DiskEntry entry) => entry.Kind is DiskEntryKinds.Directory or DiskEntryKinds.Mount;

    /// <summary>Returns null for the root directory.</summary>
    public static string? GetParent(string path) => path.TrimEnd('/').LastIndexOf('/') switch
    {
        < 0 => null,
        0 => "/",
        var index => path[..index],
    };

    private static string FormatSize(long bytes) => Quantity.Say(bytes, "By");

    private static string FormatCount(long count) => count.ToString("N0", System.Globalization.CultureInfo.InvariantCulture);

    private static string FormatHolder(DiskEntry file) => $"{file.Process}, PID {file.Pid}".TrimStart(',', ' ');

    private static string[] FormatLine(string label, DiskUsage usage, IEnumerable<DiskEntry> entries, Func<DiskEntry, string> formatValue)
    {
        var line = "";
        foreach (var item in entries.Select(entry => $"{FormatPath(entry)} {formatValue(entry)}"))
        {
            if (line.Length == 0)
            {
                line = $"{label}{(usage.State == DiskScanStates.Complete ? "" : " (partial scan)")}: {item}";
            }
            else if (line.Length + item.Length + 2 <= MaxLineLength)
            {
                line += $", {item}";
            }
            else
            {
                line += ", …";
                break;
            }
        }

        return line.Length == 0 ? [] : [line];
    }

    private static string FormatPath(DiskEntry entry)
    {
        var path = entry.Kind == DiskEntryKinds.Files ? $"{entry.Path.TrimEnd('/')}/*" : entry.Path;
        var runes = path.EnumerateRunes().ToArray();
        return runes.Length <= MaxPathLength
            ? path
            : $"{string.Concat(runes[..(MaxPathLength / 2)])}…{string.Concat(runes[^(MaxPathLength / 2)..])}";
    }
}
