namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>A directory and the mounts below it that a scan must not enter. All paths are host paths in <see cref="PathText"/>.</summary>
/// <param name="Mount">The mount that contains the directory.</param>
/// <param name="IsWholeFileSystem">Whether the total can be compared with the used space of the file system.</param>
/// <param name="OtherSubvolumes">The mounted subvolumes that belong to the scan, although the directory does not lead to them.</param>
internal sealed record ScanScope(
    string Path, MountEntry Mount, bool IsWholeFileSystem, IReadOnlySet<string> SkippedMounts, IReadOnlyList<string> OtherSubvolumes)
{
    /// <summary>Gets whether directories of the same file system can have different device numbers, as subvolumes do.</summary>
    public bool HasSubvolumes => Mount.Type is "btrfs" or "bcachefs";

    /// <summary>Uses only the mount table, because touching the mount point of a share that is not responding would block.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    /// <exception cref="IOException">The path is not on a local file system.</exception>
    public static ScanScope Create(string path, byte[] mountInfo, string root)
    {
        var mounts = GetTopmostMounts(mountInfo, root);
        var own = mounts.Where(mount => PathText.IsWithin(path, mount.Path)).MaxBy(mount => mount.Path.Length);
        if (own is not { IsLocal: true })
        {
            throw new IOException($"{path} is not on a local file system; specify a directory, such as a mount point");
        }

        var related = mounts.FindAll(mount => mount.Device == own.Device);
        var subvolumes = related.Where(mount => mount.IsSubvolume && !PathText.IsWithin(mount.Root, own.Root))
            .OrderBy(mount => mount.Path.Length)
            .DistinctBy(mount => mount.Root)
            .ToList();
        List<MountEntry> sources = [own, .. subvolumes];
        var skipped = mounts.Where(mount => mount.Device != own.Device || IsDuplicate(mount, sources))
            .Select(mount => mount.Path)
            .Concat(GetSubvolumeAliases(sources))
            .Where(mountpoint => !PathText.IsWithin(path, mountpoint))
            .ToHashSet(StringComparer.Ordinal);
        if (own.Type == "zfs")
        {
            // Opening a directory in .zfs/snapshot would mount that snapshot.
            skipped.Add(PathText.Combine(own.Path, ".zfs"));
        }

        var isWhole = path == own.Path && (own.Root == "/" || related.TrueForAll(mount => GetDepth(mount) >= GetDepth(own)));
        var others = new List<string>();
        var scope = new ScanScope(path, own, isWhole, skipped, others);
        if (isWhole)
        {
            // A local mount below a share is left out, because its path would block.
            foreach (var subvolume in subvolumes.Where(subvolume => !IsBelowShare(subvolume, mounts)))
            {
                if (!scope.Contains(subvolume.Path))
                {
                    others.Add(subvolume.Path);
                }
            }
        }

        return scope;
    }

    public bool Contains(string path) => OtherSubvolumes.Prepend(Path).Any(start => PathText.IsWithin(path, start)
        && !SkippedMounts.Any(mount => PathText.IsWithin(mount, start) && PathText.IsWithin(path, mount)));

    /// <summary>The file system collector names a file system after the mount with the lowest depth.</summary>
    private static int GetDepth(MountEntry mount) => mount is { Path: "/", IsSubvolume: true } ? 0 : mount.Root.Length;

    private static bool IsBelowShare(MountEntry mount, List<MountEntry> mounts) =>
        mounts.Exists(parent => !parent.IsLocal && PathText.IsWithin(mount.Path, parent.Path));

    /// <summary>
    /// Returns whether a mount of the same file system shows files that the scan finds through one of its sources. This is not the case for
    /// a directory that is mounted onto itself, as the sandbox of a service does.
    /// </summary>
    private static bool IsDuplicate(MountEntry mount, List<MountEntry> sources)
    {
        var source = sources.Where(candidate => PathText.IsWithin(mount.Root, candidate.Root)).MaxBy(candidate => candidate.Root.Length);
        return source is null ? PathText.IsWithin(sources[0].Root, mount.Root) : source.Locate(mount) != mount.Path;
    }

    /// <summary>Returns the second path of each subvolume whose parent is also mounted, such as /.snapshots/1/snapshot for /.</summary>
    private static IEnumerable<string> GetSubvolumeAliases(List<MountEntry> sources) =>
        from parent in sources
        from child in sources
        where PathText.IsWithin(child.Root, parent.Root) && parent.Locate(child) != child.Path
        select parent.Locate(child);

    private static List<MountEntry> GetTopmostMounts(byte[] mountInfo, string root)
    {
        var mounts = new Dictionary<string, MountEntry>(StringComparer.Ordinal);
        var prefix = PathText.Escape(Encoding.UTF8.GetBytes(root));
        foreach (var mount in MountEntry.Parse(mountInfo).Where(mount => PathText.IsWithin(mount.Path, prefix)))
        {
            var hostPath = PathText.Rebase(mount.Path, prefix, "/");
            mounts[hostPath] = mount with { Path = hostPath };
        }

        return [.. mounts.Values];
    }
}
