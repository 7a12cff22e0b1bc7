namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>A line of a mount table, with paths in <see cref="PathText"/>. See proc_pid_mountinfo(5).</summary>
/// <param name="Device">The number of the file system. On btrfs and overlays, files report other numbers.</param>
/// <param name="Root">The directory of the file system that is mounted.</param>
/// <param name="Options">The superblock options, as escaped by the kernel.</param>
internal sealed record MountEntry(string Id, string Path, string Device, string Root, string Type, string Options)
{
    /// <summary>Gets whether the data is on this host. File systems without a block device have the major number 0.</summary>
    public bool IsLocal =>
        !Device.StartsWith("0:", StringComparison.Ordinal) || Type is "btrfs" or "bcachefs" or "zfs" or "ubifs" or "tmpfs" or "overlay";

    /// <summary>Gets whether the mount shows a whole btrfs subvolume, and not only a directory in it.</summary>
    public bool IsSubvolume => Type == "btrfs" && FindOption("subvol") == Root;

    public static IEnumerable<MountEntry> Parse(byte[] mountInfo)
    {
        foreach (var fields in Encoding.Latin1.GetString(mountInfo).Split('\n').Select(line => line.Split(' ')))
        {
            if (fields is [var id, _, var device, var root, var mountpoint, .., "-", var type, _, var options])
            {
                yield return new MountEntry(id, Decode(mountpoint), device, Decode(root), type, options);
            }
        }
    }

    public string? FindOption(string name) => Options.Split(',')
        .Where(option => option.StartsWith($"{name}=", StringComparison.Ordinal))
        .Select(option => Decode(option[(name.Length + 1)..]))
        .FirstOrDefault();

    /// <summary>Returns the path at which this mount shows the root of another one, which must be within <see cref="Root"/>.</summary>
    public string Locate(MountEntry other) => PathText.Rebase(other.Root, Root, Path);

    /// <summary>The kernel escapes these characters, and the comma only in options. The field has one character for each byte.</summary>
    private static string Decode(string field) => PathText.Escape(Encoding.Latin1.GetBytes(new StringBuilder(field)
        .Replace(@"\040", " ").Replace(@"\011", "\t").Replace(@"\012", "\n").Replace(@"\054", ",").Replace(@"\134", @"\").ToString()));
}
