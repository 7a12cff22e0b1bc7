namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>A directory and the mounts below it that a scan must not enter. All paths are host paths in <see cref="PathText"/>.</summary>
/// <param name="Type">The type of the file system that contains the directory.</param>
internal sealed record ScanScope(string Path, string Type, bool IsMountpoint, IReadOnlySet<string> SkippedMounts)
{
    /// <summary>Gets whether directories of the same file system can have different device numbers, as subvolumes do.</summary>
    public bool HasSubvolumes => Type is "btrfs" or "bcachefs";

    /// <summary>Uses only the mount table, because touching the mount point of a share that is not responding would block.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    /// <exception cref="IOException">The path is not on a local file system.</exception>
    public static ScanScope Create(string path, ReadOnlySpan<byte> mountInfo, string root)
    {
        var mounts = ParseMounts(mountInfo, root);
        var own = mounts.Values.Where(mount => PathText.IsWithin(path, mount.Path)).MaxBy(mount => mount.Path.Length);
        if (own is not { IsLocal: true })
        {
            throw new IOException($"{path} is not on a local file system; specify a directory, such as a mount point");
        }

        var skipped = mounts.Values
            .Where(mount => mount != own && PathText.IsWithin(mount.Path, path) && (mount.Device != own.Device || IsDuplicate(mount, own)))
            .Select(mount => mount.Path)
            .ToHashSet(StringComparer.Ordinal);
        if (own.Type == "zfs")
        {
            // Opening a directory in .zfs/snapshot would mount that snapshot.
            skipped.Add(PathText.Combine(own.Path, ".zfs"));
        }

        return new ScanScope(path, own.Type, path == own.Path, skipped);
    }

    public bool Contains(string path) => PathText.IsWithin(path, Path) && !SkippedMounts.Any(mount => PathText.IsWithin(path, mount));

    /// <summary>
    /// Returns whether a mount of the same file system shows files that the scan finds elsewhere. This is not the case for a separate btrfs
    /// subvolume, or for a directory that is mounted onto itself, as the sandbox of a service does.
    /// </summary>
    private static bool IsDuplicate(MountEntry mount, MountEntry own)
    {
        if (!PathText.IsWithin(mount.Root, own.Root))
        {
            return PathText.IsWithin(own.Root, mount.Root);
        }

        return mount.Root[own.Root.Length..].TrimStart('/') != mount.Path[own.Path.Length..].TrimStart('/');
    }

    /// <summary>Returns the topmost mount of each mount point. See proc_pid_mountinfo(5).</summary>
    private static Dictionary<string, MountEntry> ParseMounts(ReadOnlySpan<byte> mountInfo, string root)
    {
        var mounts = new Dictionary<string, MountEntry>(StringComparer.Ordinal);
        var prefix = PathText.Escape(Encoding.UTF8.GetBytes(root));
        foreach (var fields in Encoding.Latin1.GetString(mountInfo).Split('\n').Select(line => line.Split(' ')))
        {
            if (fields is [_, _, var device, var mountRoot, var mountpoint, .., "-", var type, _, _]
                && Decode(mountpoint) is var path && PathText.IsWithin(path, prefix))
            {
                var hostPath = path == prefix ? "/" : path[prefix.Length..];
                mounts[hostPath] = new MountEntry(hostPath, device, Decode(mountRoot), type);
            }
        }

        return mounts;
    }

    /// <summary>The kernel escapes only these four characters. The field has one character for each byte.</summary>
    private static string Decode(string field) => PathText.Escape(Encoding.Latin1.GetBytes(new StringBuilder(field)
        .Replace(@"\040", " ").Replace(@"\011", "\t").Replace(@"\012", "\n").Replace(@"\134", @"\").ToString()));

    /// <param name="Root">The directory of the file system that is mounted.</param>
    private sealed record MountEntry(string Path, string Device, string Root, string Type)
    {
        /// <summary>Gets whether the data is on this host. File systems without a block device have the major number 0.</summary>
        public bool IsLocal =>
            !Device.StartsWith("0:", StringComparison.Ordinal) || Type is "btrfs" or "bcachefs" or "zfs" or "ubifs" or "tmpfs" or "overlay";
    }
}
