namespace ClusterMonitor.Client.Formatting;

/// <summary>Describes the result of a disk scan for notifications, commands and both user interfaces.</summary>
internal static class DiskUsageFormatter
{
    /// <summary>Leaves room for an ellipsis within the 200 characters at which notifications cut a line.</summary>
    private const int MaxLineLength = 197;

    private const int MaxPathLength = 110;

    /// <summary>Returns what limits the result, and then a line for each kind of file that uses space, most likely cause first.</summary>
    public static List<string> SummarizeSpace(DiskUsage usage)
    {
        var largest = FormatEntries("largest", usage, usage.Largest, entry => FormatSize(entry.Bytes));
        var recent = FormatEntries("modified in the last hour", usage, usage.Recent, entry => FormatSize(entry.RecentBytes));
        var totalBytes = usage.Total?.Bytes ?? 0;

        // Most hosts have a few small deleted files, such as replaced libraries.
        var deletedFiles = usage.Deleted.Where(file => file.Bytes >= totalBytes / 100).ToList();
        var deleted = FormatEntries("deleted but still open", usage, deletedFiles, FormatDeletedFile);
        var deletedBytes = deletedFiles.Sum(file => file.Bytes);

        // Smaller differences come from the metadata of the file system, or from writes during the scan.
        var difference = usage.UsedBytes - totalBytes - deletedBytes;
        var missingBytes = difference > usage.SizeBytes / 10 ? difference : 0;
        string[] hidden = usage.State == DiskScanStates.Complete && missingBytes > 0
            ? [$"not found: {FormatSize(missingBytes)} on {usage.Path}, which may be in snapshots or hidden under a mount point"]
            : [];
        var snapshots = FormatPaths($"{FormatCount(usage.SnapshotCount, "snapshot")} not counted", usage.Snapshots, usage.SnapshotCount);
        (string[] Lines, long Bytes)[] causes =
        [
            ([.. largest, .. recent], usage.Largest.FirstOrDefault()?.Bytes ?? 0),
            (deleted, deletedBytes),
            ([.. hidden, .. snapshots], missingBytes),
        ];
        return
        [
            .. DescribeGap(usage, usage.State == DiskScanStates.Partial ? missingBytes : 0),
            .. DescribeExcess(usage, totalBytes),
            .. causes.OrderByDescending(cause => cause.Bytes).SelectMany(cause => cause.Lines),
        ];
    }

    public static string[] SummarizeFiles(DiskUsage usage) => [.. DescribeGap(usage, missingBytes: 0), .. FormatMostFiles(usage)];

    public static List<string> Summarize(DiskUsage usage) => [.. SummarizeSpace(usage), .. FormatMostFiles(usage)];

    /// <summary>Returns the totals and the state, such as <c>1.2 GiB in 3,400 items, scanned 5m ago</c>.</summary>
    public static string DescribeState(DiskUsage usage)
    {
        var total = $"{FormatSize(usage.Total?.Bytes ?? 0)} in {FormatCount(usage.Total?.Files ?? 0, "item")}";
        var capacity = usage.SizeBytes > 0 ? $"; {FormatSize(usage.UsedBytes)} of {FormatSize(usage.SizeBytes)} used" : "";
        var state = usage.State switch
        {
            DiskScanStates.None => "not scanned yet",
            DiskScanStates.Failed => "the scan failed",
            DiskScanStates.Running => $"scanning, {total} so far",
            DiskScanStates.Partial => $"at least {total}, partially scanned {Durations.Format(usage.AgeMs)} ago",
            _ => $"{total}, scanned {Durations.Format(usage.AgeMs)} ago",
        };
        return state + capacity;
    }

    /// <summary>Returns the name in the scanned directory, with a trailing slash if the entry can be scanned.</summary>
    public static string FormatName(DiskEntry entry)
    {
        var name = entry.Path[(entry.Path.LastIndexOf('/') + 1)..];
        return entry.Kind switch
        {
            DiskEntryKinds.Directory => $"{name}/",
            DiskEntryKinds.Mount => $"{name}/ (mount point)",
            DiskEntryKinds.Snapshot => $"{name}/ (snapshot)",
            DiskEntryKinds.Subvolume => $"{entry.Path}/ (subvolume)",
            _ => name,
        };
    }

    /// <summary>Returns false if the entry was not scanned, or if the scan could read nothing that it contains.</summary>
    public static bool HasSize(DiskEntry entry) => entry is not
        ({ Kind: DiskEntryKinds.Mount or DiskEntryKinds.Snapshot } or { IsPartial: true, Files: <= 1 } or { IsPartial: true, Bytes: 0 });

    /// <summary>Returns the size, recent size and item count. They are empty for an entry that a scan does not enter.</summary>
    public static string[] FormatValues(DiskEntry entry)
    {
        if (!HasSize(entry))
        {
            return [entry.IsPartial ? "unknown" : "", "", ""];
        }

        var bound = entry.IsPartial ? ">" : "";
        return [bound + FormatSize(entry.Bytes), entry.RecentBytes > 0 ? FormatSize(entry.RecentBytes) : "", FormatCount(entry.Files)];
    }

    public static IEnumerable<string> GetNotes(DiskUsage usage) => usage.OmittedEntries > 0
        ? usage.Notes.Append($"{FormatCount(usage.OmittedEntries)} smaller {(usage.OmittedEntries == 1 ? "entry" : "entries")} not listed")
        : usage.Notes;

    public static bool CanScan(DiskEntry entry) =>
        entry.Kind is DiskEntryKinds.Directory or DiskEntryKinds.Mount or DiskEntryKinds.Snapshot or DiskEntryKinds.Subvolume;

    /// <summary>Returns null for the root directory.</summary>
    public static string? GetParent(string path) => path.TrimEnd('/').LastIndexOf('/') switch
    {
        < 0 => null,
        0 => "/",
        var index => path[..index],
    };

    /// <param name="missingBytes">The used space that the scan did not find, or 0 if it is small or unknown.</param>
    private static string[] DescribeGap(DiskUsage usage, long missingBytes)
    {
        if (usage.UnreadableCount == 0)
        {
            return missingBytes > 0 ? [$"not scanned: {FormatSize(missingBytes)} on {usage.Path}"] : [];
        }

        var amount = missingBytes > 0 ? $", which may hold {FormatSize(missingBytes)}" : "";
        return FormatPaths($"could not read {FormatCount(usage.UnreadableCount, "path")}{amount}", usage.Unreadable, usage.UnreadableCount);
    }

    /// <summary>Smaller differences come from data that is not yet on the disk, or from deletions during the scan.</summary>
    private static string[] DescribeExcess(DiskUsage usage, long totalBytes)
    {
        if (usage.SizeBytes == 0 || totalBytes - usage.UsedBytes <= usage.SizeBytes / 100)
        {
            return [];
        }

        return
        [
            $"sizes are overstated: the total of {FormatSize(totalBytes)} exceeds the {FormatSize(usage.UsedBytes)} in use, "
            + "so files may be compressed or share data",
        ];
    }

    private static string[] FormatMostFiles(DiskUsage usage) =>
        FormatEntries("most files", usage, usage.MostFiles.Where(entry => entry.Files > 1), e => $"({FormatCount(e.Files, "item")})");

    private static string FormatSize(long bytes) => Quantity.Format(bytes, "By");

    private static string FormatCount(long count) => count.ToString("N0", System.Globalization.CultureInfo.InvariantCulture);

    private static string FormatCount(long count, string noun) => $"{FormatCount(count)} {noun}{(count == 1 ? "" : "s")}";

    private static string FormatDeletedFile(DiskEntry file) =>
        $"{FormatSize(file.Bytes)} ({$"{file.Process}, PID {file.Pid}".TrimStart(',', ' ')})";

    private static string[] FormatEntries(
        string label, DiskUsage usage, IEnumerable<DiskEntry> entries, Func<DiskEntry, string> formatValue)
    {
        var items = entries.Select(entry => $"{FormatPath(entry)} {formatValue(entry)}").ToList();
        return FormatLine(usage.State == DiskScanStates.Complete ? label : $"{label} (partial scan)", items, items.Count);
    }

    private static string[] FormatPaths(string label, IEnumerable<string> paths, long count) =>
        FormatLine(label, [.. paths.Select(Shorten)], count);

    /// <param name="count">The number of all items, including those that the agent did not send.</param>
    private static string[] FormatLine(string label, List<string> items, long count)
    {
        if (items.Count == 0)
        {
            return [];
        }

        var line = $"{label}: {items[0]}";
        var shown = 1;
        while (shown < items.Count && line.Length + items[shown].Length + 2 <= MaxLineLength)
        {
            line += $", {items[shown++]}";
        }

        return [shown < count ? $"{line}, …" : line];
    }

    private static string FormatPath(DiskEntry entry) =>
        Shorten(entry.Kind == DiskEntryKinds.Files ? $"{entry.Path.TrimEnd('/')}/*" : entry.Path);

    private static string Shorten(string path)
    {
        var runes = path.EnumerateRunes().ToArray();
        return runes.Length <= MaxPathLength
            ? path
            : $"{string.Concat(runes[..(MaxPathLength / 2)])}…{string.Concat(runes[^(MaxPathLength / 2)..])}";
    }
}
