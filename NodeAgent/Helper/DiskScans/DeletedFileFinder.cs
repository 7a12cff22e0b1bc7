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
        foreach (var process in Directory.EnumerateDirectories($"{root}/proc"))
        {
            if (!int.TryParse(Path.GetFileName(process), NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
            {
                continue;
            }

            foreach (var linkPath in ListLinks($"{process}/fd").Concat(ListLinks($"{process}/map_files")))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var link = Encoding.UTF8.GetBytes($"{linkPath}\0");
                var target = ScanSyscalls.ReadLink(link, buffer);
                if (!target.EndsWith(DeletedSuffix)
                    || !ScanSyscalls.TryGetStatus(ScanSyscalls.CurrentDirectory, link, followLink: true, out var status)
                    || status is not { Links: 0, Blocks: > 0 }
                    || largest.Exists(file => (file.Status.Device, file.Status.Inode) == (status.Device, status.Inode)))
                {
                    continue;
                }

                // A process in a container has a different path for the file, so a whole file system is matched by its device.
                var path = PathText.Escape(target[..^DeletedSuffix.Length]);
                var isInScope = status.Device == device
                    ? scope.IsMountpoint || scope.Contains(path)
                    : scope.HasSubvolumes && !path.StartsWith("/memfd:", StringComparison.Ordinal) && scope.Contains(path);
                if (isInScope)
                {
                    largest.Add((status, CreateEntry(path, status, process, pid)));
                    largest = [.. largest.OrderByDescending(file => file.Entry.Bytes).Take(MaxFiles)];
                }
            }
        }

        return largest.ConvertAll(file => file.Entry);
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
