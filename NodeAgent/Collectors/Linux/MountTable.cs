namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Represents a mounted file system. The path holds the raw kernel bytes and is null-terminated for use in system calls.</summary>
internal sealed record Mount(byte[] Path, string Mountpoint, string Device, string Type)
{
    /// <summary>Gets whether access goes through FUSE or the network and can therefore block indefinitely.</summary>
    public bool CanBlockIndefinitely { get; init; }

    /// <summary>Gets whether the file system is a network share.</summary>
    public bool IsShare { get; init; }

    /// <summary>Gets whether only the user who mounted the file system can access it, which is the default for FUSE.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Gets the idle time in seconds after which an automounter unmounts the file system, or 0 if it stays mounted.</summary>
    public int IdleTimeoutSeconds { get; init; }

    /// <summary>Gets whether the file system is listed without being queried.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Gets whether a container engine, Kubernetes or a desktop manages the mount, so that it can go away at any time.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Gets the device number in the format MAJOR:MINOR.</summary>
    public string DeviceNumber { get; init; } = "";

    /// <summary>Gets whether the mount has the "rw" option. The file system can still be read-only.</summary>
    public bool IsMountedWritable { get; init; }

    /// <summary>Gets the options that all mounts of the file system share, starting with "ro" or "rw".</summary>
    public string SuperblockOptions { get; init; } = "";
}

/// <summary>Parses /proc/self/mountinfo and selects the file systems to monitor. See proc_pid_mountinfo(5).</summary>
internal static class MountTable
{
    private const int MaxIdleTimeoutSeconds = 365 * 86_400;

    // These paths hold small system mounts that do not fill up.
    private static readonly string[] SystemPaths = ["/sys", "/proc", "/dev", "/run/lock", "/run/credentials", "/run/netns"];

    // These paths hold the short-lived mounts of containers and user sessions.
    private static readonly string[] TransientPaths =
    [
        "/run/user", "/run/media", "/run/containerd", "/run/docker", "/run/containers", "/run/k3s",
        "/var/lib/docker", "/var/lib/containerd", "/var/lib/containers", "/var/lib/kubelet", "/var/lib/rancher", "/var/lib/lxc",
        "/var/lib/lxd", "/var/lib/incus", "/var/snap",
    ];

    private static readonly string[] KubernetesMarkers = ["/volumes/kubernetes.io~", "/plugins/kubernetes.io/", "/volume-subpaths/"];

    // These parts of a path identify Kubernetes volumes and the layers of Docker, regardless of their data directories.
    private static readonly string[] TransientMarkers = [.. KubernetesMarkers, "/zfs/graph/", "/devicemapper/mnt/"];

    // Kubernetes volumes are measured as claims, and /tmp/.mount_NAME is the read-only image of an AppImage.
    private static readonly string[] ExcludedMarkers = [.. KubernetesMarkers, "/.mount_"];

    /// <summary>
    /// Returns each file system that has a capacity once, at the mount point that exposes the largest part of its tree. A line such as
    /// "36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw" contains the ID, parent ID, device number, root, mount point,
    /// options, optional fields, a dash, type, source and superblock options.
    /// </summary>
    /// <param name="root">
    /// The mount point of the host root file system, without a trailing slash. Mounts outside this path belong to the agent's container and
    /// are ignored.
    /// </param>
    public static List<Mount> Parse(ReadOnlySpan<byte> text, string root = "")
    {
        var mountsByDevice = new Dictionary<string, (Mount Mount, int Depth)>(StringComparer.Ordinal);
        var blockingPrefixes = new List<byte[]>();
        var automounts = new List<(byte[] Prefix, int TimeoutSeconds)>();
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            line.Skip(2);
            var deviceNumber = NameSanitizer.Sanitize(line.ReadToken());
            var mountRoot = line.ReadToken();
            var path = Unescape(line.ReadToken());
            var hostPath = ToHostPath(root, path);
            var isWritable = line.Remaining.StartsWith(" rw"u8);
            var separatorIndex = line.Remaining.IndexOf(" - "u8);
            if (separatorIndex < 0 || hostPath.Length < 2 || hostPath[0] != '/')
            {
                continue;
            }

            // A later mount at the same path shadows the earlier one. This also applies to unmonitored mounts, because statvfs resolves to
            // the topmost mount.
            foreach (var shadowed in mountsByDevice.Where(m => m.Value.Mount.Path.AsSpan().SequenceEqual(path)).Select(m => m.Key).ToList())
            {
                mountsByDevice.Remove(shadowed);
            }

            var fields = new KernelTextReader(line.Remaining[(separatorIndex + 3)..]);
            var type = NameSanitizer.Sanitize(fields.ReadToken(), 40);
            var source = fields.ReadToken();
            var options = fields.ReadToken();
            byte[] prefix = [.. path.AsSpan(..^1), (byte)'/'];
            if (FilesystemTypes.CanBlock(type, deviceNumber))
            {
                blockingPrefixes.Add(prefix);
            }

            if (type == "autofs")
            {
                var timeoutSeconds = KernelTextReader.FindNumber(options, ",timeout="u8);
                automounts.Add((prefix, (int)Math.Clamp(timeoutSeconds, 0, MaxIdleTimeoutSeconds)));
            }

            // Immutable distributions use a read-only root image that is always full. The data disk is mounted separately.
            var isImage = type == "overlay" && options.StartsWith("ro"u8);
            var isSharedTmpfs = type == "tmpfs" && IsSharedTmpfs(hostPath, mountRoot, source);

            // ZFS mounts a snapshot when its directory in .zfs/snapshot is opened. It has no capacity of its own.
            var isSnapshot = type == "zfs" && source.Contains((byte)'@');
            if (isImage || isSnapshot || !(isSharedTmpfs || HasOwnCapacity(type, deviceNumber, hostPath)))
            {
                continue;
            }

            var mount = new Mount(path, NameSanitizer.Sanitize(hostPath[..^1]), NameSanitizer.Sanitize(Unescape(source).AsSpan(..^1)), type)
            {
                CanBlockIndefinitely = blockingPrefixes.Exists(blocking => prefix.AsSpan().StartsWith(blocking)),
                IsShare = FilesystemTypes.IsShare(type),
                IsPrivate = options.IndexOf(",user_id="u8) >= 0 && options.IndexOf(",allow_other"u8) < 0,
                IdleTimeoutSeconds = automounts.FindLast(automount => prefix.AsSpan().StartsWith(automount.Prefix)).TimeoutSeconds,
                IsTransient = IsTransient(hostPath),
                DeviceNumber = deviceNumber,
                IsMountedWritable = isWritable,
                SuperblockOptions = Encoding.UTF8.GetString(options),
            };

            // Among bind mounts, prefer the one with the shortest root because it exposes the largest part of the file system. Break ties
            // by the shortest mount point. The subvolumes of a btrfs root are parts of /, whatever their names are.
            var isRootSubvolume = mount is { Type: "btrfs", Mountpoint: "/" }
                && mount.SuperblockOptions.Split(',').Contains($"subvol={Encoding.UTF8.GetString(mountRoot)}");
            var depth = isRootSubvolume ? 0 : mountRoot.Length;
            if (!mountsByDevice.TryGetValue(deviceNumber, out var existing) || depth < existing.Depth
                || (depth == existing.Depth && path.Length < existing.Mount.Path.Length))
            {
                mountsByDevice[deviceNumber] = (mount, depth);
            }
        }

        return MakeNamesUnique(mountsByDevice.Values.Select(v => v.Mount).OrderBy(m => m.Mountpoint, StringComparer.Ordinal));
    }

    /// <summary>Returns all mount points of the host, and whether access to each of them can block indefinitely.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static Dictionary<string, bool> ParseMountpoints(ReadOnlySpan<byte> text, string root)
    {
        var mountpoints = new Dictionary<string, bool>(StringComparer.Ordinal);
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            line.Skip(2);
            var deviceNumber = NameSanitizer.Sanitize(line.ReadToken());
            line.Skip(1);
            var hostPath = ToHostPath(root, Unescape(line.ReadToken()));
            var separatorIndex = line.Remaining.IndexOf(" - "u8);
            if (separatorIndex >= 0 && hostPath.Length >= 2)
            {
                var type = NameSanitizer.Sanitize(new KernelTextReader(line.Remaining[(separatorIndex + 3)..]).ReadToken(), 40);
                mountpoints[NameSanitizer.Sanitize(hostPath[..^1])] = FilesystemTypes.CanBlock(type, deviceNumber);
            }
        }

        return mountpoints;
    }

    /// <summary>Converts a path to the corresponding host path. Returns an empty span if the path is outside the host root.</summary>
    private static ReadOnlySpan<byte> ToHostPath(string root, ReadOnlySpan<byte> path)
    {
        var prefix = Encoding.UTF8.GetBytes(root);
        return !path.StartsWith(prefix) ? [] : path[prefix.Length..] is [0] ? "/\0"u8 : path[prefix.Length..];
    }

    private static bool HasOwnCapacity(string type, string deviceNumber, ReadOnlySpan<byte> path)
    {
        // The root overlay is often the only file system in a container.
        var hostPath = Encoding.UTF8.GetString(path).TrimEnd('\0');
        if (hostPath == "/" && type is "overlay" or "tmpfs" or "fuse.fuse-overlayfs")
        {
            return true;
        }

        if (FilesystemTypes.IsExcluded(type))
        {
            return false;
        }

        var isExcludedPath = ExcludedMarkers.Any(marker => hostPath.Contains(marker, StringComparison.Ordinal))
            || SystemPaths.Any(system => $"{hostPath}/".StartsWith($"{system}/", StringComparison.Ordinal));
        return FilesystemTypes.IsOnDisk(type, deviceNumber) || !isExcludedPath;
    }

    /// <summary>
    /// Returns true for shared tmpfs mounts such as /run and /tmp, which cause application failures when full. A tmpfs without a size
    /// option is still limited to half of the memory. See tmpfs(5).
    /// </summary>
    /// <param name="path">The mount point.</param>
    /// <param name="mountRoot">The directory of the file system that is mounted. Bind mounts of subdirectories are excluded.</param>
    /// <param name="source">
    /// The mount source. Container engines use <c>shm</c> for per-container shared memory, regardless of the path.
    /// </param>
    private static bool IsSharedTmpfs(ReadOnlySpan<byte> path, ReadOnlySpan<byte> mountRoot, ReadOnlySpan<byte> source)
    {
        var hostPath = Encoding.UTF8.GetString(path).TrimEnd('\0') + "/";
        if (hostPath == "/dev/shm/")
        {
            return true;
        }

        return mountRoot.SequenceEqual("/"u8) && !source.SequenceEqual("shm"u8) && !IsTransient(path)
            && !SystemPaths.Concat(TransientPaths).Any(p => hostPath.StartsWith(p + "/", StringComparison.Ordinal));
    }

    /// <summary>A disk that is mounted at one of the <see cref="TransientPaths"/>, and not below it, is permanent.</summary>
    private static bool IsTransient(ReadOnlySpan<byte> path)
    {
        // Desktops mount removable disks at /media/USER/LABEL.
        var hostPath = Encoding.UTF8.GetString(path).TrimEnd('\0');
        return hostPath.Split('/') is ["", "media", _, _]
            || TransientMarkers.Any(marker => hostPath.Contains(marker, StringComparison.Ordinal))
            || TransientPaths.Any(p => hostPath.StartsWith(p + "/", StringComparison.Ordinal));
    }

    private static List<Mount> MakeNamesUnique(IEnumerable<Mount> mounts)
    {
        var usedNames = new HashSet<string>(StringComparer.Ordinal);
        var distinct = new List<Mount>();
        foreach (var mount in mounts)
        {
            var renamed = mount with { Mountpoint = NameSanitizer.MakeUnique(mount.Mountpoint, usedNames) };
            usedNames.Add(renamed.Mountpoint);
            distinct.Add(renamed);
        }

        return distinct;
    }

    /// <summary>Returns a null-terminated path. Space, tab, newline and backslash are escaped as \040, \011, \012 and \134.</summary>
    public static byte[] Unescape(ReadOnlySpan<byte> text)
    {
        var unescaped = new byte[text.Length + 1];
        var length = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\' && i + 3 < text.Length && IsOctal(text[i + 1]) && IsOctal(text[i + 2]) && IsOctal(text[i + 3]))
            {
                unescaped[length++] = (byte)(((text[i + 1] - '0') << 6) | ((text[i + 2] - '0') << 3) | (text[i + 3] - '0'));
                i += 3;
            }
            else
            {
                unescaped[length++] = text[i];
            }
        }

        return unescaped[..(length + 1)];
    }

    private static bool IsOctal(byte c) => c is >= (byte)'0' and <= (byte)'7';
}
