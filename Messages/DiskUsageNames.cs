namespace ClusterMonitor.Messages;

/// <summary>The values of <see cref="DiskUsage.State"/>.</summary>
public static class DiskScanStates
{
    public const string None = "none";
    public const string Running = "running";
    public const string Complete = "complete";
    public const string Partial = "partial";
    public const string Failed = "failed";
}

/// <summary>The values of <see cref="DiskEntry.Kind"/>.</summary>
public static class DiskEntryKinds
{
    public const string Directory = "directory";
    public const string File = "file";
    public const string Files = "files";
    public const string Mount = "mount";
    public const string Deleted = "deleted";
    public const string Snapshot = "snapshot";
    public const string Subvolume = "subvolume";
}
