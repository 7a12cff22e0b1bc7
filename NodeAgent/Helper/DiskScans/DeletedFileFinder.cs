namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>Finds deleted files that still use space because a process has them open or mapped. See proc_pid_fd(5).</summary>
internal static class DeletedFileFinder
{
    private const int MaxFiles = 3;
    private const int MaxPathBytes = 4096;

    private static ReadOnlySpan<byte> DeletedSuffix => " (deleted)"u8;

    /// <summary>Returns the largest files first. Without root privileges, only the processes of the same user are visible.</summary>
    /// <param name="device">The device number of the scanned directory.</param>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static List<DiskEntry> Find(ScanScope scope, ulong device, string root, CancellationToken cancellationToken)
    {
        var largest = new List<(FileStatus Status, DiskEntry Entry)>();
        Span<byte> buffer = stackalloc byte[MaxPathBytes];

        // A service with its own mount namespace can inherit a file that was opened in that of the host.
        var hostMounts = new Lazy<List<MountEntry>>(() => ReadMounts($"{root}/proc/1"));
        foreach (var process in Directory.EnumerateDirectories($"{root}/proc"))
        {
            if (!int.TryParse(Path.GetFileName(process), NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
            {
                continue;
            }

            var mounts = new Lazy<List<MountEntry>>(() => ReadMounts(process));
            foreach (var linkPath in ListLinks($"{process}/fd").Concat(ListLinks($"{process}/map_files")))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var link = Encoding.UTF8.GetBytes($"{linkPath}\0");
                var target = ScanSyscalls.ReadLink(link, buffer);
                if (!target.EndsWith(DeletedSuffix)
                    || !ScanSyscalls.TryGetStatus(ScanSyscalls.CurrentDirectory, link, followLink: true, out var status)
                    || status is not { Links: 0, Blocks: > 0 }
                    || (largest.Count == MaxFiles && status.AllocatedBytes <= largest[^1].Entry.Bytes)
                    || largest.Exists(file => (file.Status.Device, file.Status.Inode) == (status.Device, status.Inode)))
                {
                    continue;
                }

                var path = PathText.Escape(target[..^DeletedSuffix.Length]);
                var mount = status.Device == device ? scope.Mount : FindMount(mounts.Value, status) ?? FindMount(hostMounts.Value, status);
                if (mount is not null && Locate(scope, mount, path) is { } location)
                {
                    largest.Add((status, CreateEntry(location, status, process, pid)));
                    largest = [.. largest.OrderByDescending(file => file.Entry.Bytes).Take(MaxFiles)];
                }
            }
        }

        return largest.ConvertAll(file => file.Entry);
    }

    /// <summary>Returns the path to report, or null if the file is outside the scope.</summary>
    private static string? Locate(ScanScope scope, MountEntry mount, string path)
    {
        // A process in a container has a different path for the file, so a whole file system is matched by its device.
        if (mount.Device == scope.Mount.Device)
        {
            return scope.IsWholeFileSystem || scope.Contains(path) ? path : null;
        }

        // The files that a container writes are stored in the upper directory of its overlay.
        if (mount.Type != "overlay" || mount.FindOption("upperdir") is not { } upper || !PathText.IsWithin(path, mount.Path))
        {
            return null;
        }

        var hostPath = PathText.Rebase(path, mount.Path, PathText.Rebase(mount.Root, "/", upper));
        return scope.Contains(hostPath) ? hostPath : null;
    }

    private static MountEntry? FindMount(List<MountEntry> mounts, FileStatus status)
    {
        var id = status.MountId.ToString(CultureInfo.InvariantCulture);
        return mounts.Find(mount => mount.Id == id);
    }

    /// <summary>Returns an empty list if the process has exited or is hidden from this user.</summary>
    private static List<MountEntry> ReadMounts(string process)
    {
        try
        {
            return [.. MountEntry.Parse(File.ReadAllBytes($"{process}/mountinfo"))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static DiskEntry CreateEntry(string path, FileStatus status, string process, int pid) => new()
    {
        Path = path,
        Kind = DiskEntryKinds.Deleted,
        Bytes = status.AllocatedBytes,
        Files = 1,
        Process = ReadName(process),
        Pid = pid,
    };

    /// <summary>Returns an empty string if the process has exited.</summary>
    private static string ReadName(string process)
    {
        try
        {
            return PathText.Escape(File.ReadAllBytes($"{process}/comm").AsSpan().TrimEnd((byte)'\n'));
        }
        catch (IOException)
        {
            return "";
        }
    }

    /// <summary>The enumerators of .NET would query the target of each link, which blocks if a share is not responding.</summary>
    private static IEnumerable<string> ListLinks(string path)
    {
        // The process may have exited, or may belong to another user.
        var directory = ScanSyscalls.OpenDirectory(ScanSyscalls.CurrentDirectory, Encoding.UTF8.GetBytes($"{path}/\0"));
        if (directory < 0)
        {
            yield break;
        }

        try
        {
            var buffer = new byte[MaxPathBytes];
            while (ScanSyscalls.ReadEntries(directory, buffer) is > 0 and var length)
            {
                for (var offset = 0; offset < length;)
                {
                    var name = Encoding.UTF8.GetString(DirectoryRecord.Read(buffer, ref offset).Name[..^1]);
                    yield return $"{path}/{name}";
                }
            }
        }
        finally
        {
            ScanSyscalls.Close(directory);
        }
    }
}
