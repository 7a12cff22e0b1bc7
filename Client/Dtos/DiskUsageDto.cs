using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct DiskUsageDto(DiskUsage usage)
{
    public string Node => usage.Node;
    public string Path => usage.Path;
    public string? Parent => DiskUsageFormatter.GetParent(usage.Path);
    public string State => usage.State;
    public string Text => DiskUsageFormatter.DescribeState(usage);
    public long AgeSeconds => usage.AgeMs / 1000;
    public long? UsedBytes => usage.SizeBytes > 0 ? usage.UsedBytes : null;
    public long? SizeBytes => usage.SizeBytes > 0 ? usage.SizeBytes : null;
    public IEnumerable<string> Summary => DiskUsageFormatter.Summarize(usage);
    public IEnumerable<string> Notes => DiskUsageFormatter.GetNotes(usage);
    public DiskEntryDto? Total => usage.Total is { } total ? new DiskEntryDto(total) : null;
    public IEnumerable<DiskEntryDto> Entries => Convert(usage.Entries);
    public IEnumerable<DiskEntryDto> Largest => Convert(usage.Largest);
    public IEnumerable<DiskEntryDto> Recent => Convert(usage.Recent);
    public IEnumerable<DiskEntryDto> MostFiles => Convert(usage.MostFiles);
    public IEnumerable<DiskEntryDto> Deleted => Convert(usage.Deleted);
    public IEnumerable<string> Unreadable => usage.Unreadable;
    public IEnumerable<string> Snapshots => usage.Snapshots;

    private static IEnumerable<DiskEntryDto> Convert(IEnumerable<DiskEntry> entries) => entries.Select(entry => new DiskEntryDto(entry));
}

internal readonly struct DiskEntryDto(DiskEntry entry)
{
    public string Path => entry.Path;
    public string Name => DiskUsageFormatter.FormatName(entry);
    public string Kind => entry.Kind;
    public long? Bytes => IfScanned(entry.Bytes);
    public long? RecentBytes => IfScanned(entry.RecentBytes);
    public long? Files => IfScanned(entry.Files);
    public string? Process => Json.NullIfEmpty(entry.Process);
    public int? Pid => entry.Pid > 0 ? entry.Pid : null;
    public bool Partial => entry.IsPartial;
    public string SizeText => DiskUsageFormatter.FormatValues(entry)[0];

    private long? IfScanned(long value) => DiskUsageFormatter.HasSize(entry) ? value : null;
}

/// <param name="Path">An absolute directory path. Defaults to the root directory.</param>
internal sealed record DiskScanRequest(string? Path);
