using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>
/// Sums a directory tree without following links. Each directory is opened relative to its parent, so a concurrent rename cannot redirect
/// the walk. <see cref="GetResult"/> can be called from another thread, even while <see cref="Walk"/> is blocked in the kernel.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="recentSince">Files that were modified after this time count as recent.</param>
internal sealed class DirectoryWalker(ScanScope scope, string root, DateTimeOffset recentSince)
{
    /// <summary>Each level holds a file descriptor and a buffer on the stack.</summary>
    public const int MaxDepth = 100;

    private const int BufferBytes = 4096;
    private const int MaxSkippedEntries = 40;
    private const int MaxNotePathLength = 80;
    private const ulong SubvolumeInode = 256; // BTRFS_FIRST_FREE_OBJECTID

    private readonly long _recentSinceSeconds = recentSince.ToUnixTimeSeconds();
    private readonly Lock _lock = new();
    private readonly List<DirectoryTally> _stack = [new(scope.Path, default, listsChildren: true)];
    private readonly List<DiskEntry> _skippedEntries = [];
    private readonly PathSample _snapshots = new();
    private readonly PathSample _unreadable = new();
    private List<DiskEntry> _deletedFiles = [];
    private string? _firstError;
    private (long UsedBytes, long SizeBytes, double Utilization) _capacity;
    private ulong _device;

    /// <exception cref="IOException">The directory cannot be opened.</exception>
    public void Walk(CancellationToken cancellationToken)
    {
        var directory = Open(scope.Path, out var status, out var error);
        if (directory < 0)
        {
            var reason = error == ScanSyscalls.NotDirectory ? "it is a file or leads through a symbolic link" : null;
            throw new IOException($"cannot scan {scope.Path}: {reason ?? Marshal.GetPInvokeErrorMessage(error)}");
        }

        try
        {
            _device = status.Device;
            var capacity = scope.IsWholeFileSystem ? ScanSyscalls.GetCapacity(directory) : default;
            var deletedFiles = DeletedFileFinder.Find(scope, _device, root, cancellationToken);
            lock (_lock)
            {
                _capacity = capacity;
                _deletedFiles = deletedFiles;
                _stack[0] = new DirectoryTally(scope.Path, GetUsage(status), listsChildren: true);
            }

            ReadDirectory(directory, _stack[0], cancellationToken);
            foreach (var subvolume in scope.OtherSubvolumes)
            {
                AddSubvolume(subvolume, cancellationToken);
            }
        }
        finally
        {
            ScanSyscalls.Close(directory);
        }
    }

    /// <summary>Returns the result so far, which includes the directories that are still being read.</summary>
    public DiskUsage GetResult()
    {
        lock (_lock)
        {
            var tally = _stack[^1];
            for (var level = _stack.Count - 2; level >= 0; level--)
            {
                var parent = _stack[level].Clone();
                parent.AddDirectory(tally);
                tally = parent;
            }

            var result = tally.ToMessage();
            result.IsMountpoint = scope.IsWholeFileSystem;
            (result.UsedBytes, result.SizeBytes, result.Utilization) = _capacity;
            result.Deleted.Add(_deletedFiles);
            result.Entries.Add(_skippedEntries.OrderBy(entry => entry.Path, StringComparer.Ordinal));
            result.Snapshots.Add(_snapshots.Paths);
            result.SnapshotCount = _snapshots.Count;
            result.Unreadable.Add(_unreadable.Paths);
            result.UnreadableCount = _unreadable.Count;
            if (_unreadable.Count > 0)
            {
                result.Notes.Add($"{Quantity.FormatCount(_unreadable.Count, "path")} could not be read, such as {_firstError}");
            }

            return result;
        }
    }

    /// <summary>Returns -1 if the directory cannot be opened.</summary>
    private int Open(string path, out FileStatus status, out int error)
    {
        status = default;
        var directory = ScanSyscalls.OpenDirectory(ScanSyscalls.CurrentDirectory, Encoding.UTF8.GetBytes($"{root}/\0"));
        error = ScanSyscalls.LastError;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries).TakeWhile(_ => directory >= 0))
        {
            var parent = directory;
            directory = ScanSyscalls.OpenDirectory(parent, PathText.Unescape(name));
            error = ScanSyscalls.LastError;
            ScanSyscalls.Close(parent);
        }

        if (directory >= 0)
        {
            if (ScanSyscalls.TryGetStatus(directory, ".\0"u8, followLink: false, out status))
            {
                return directory;
            }

            error = ScanSyscalls.LastError;
            ScanSyscalls.Close(directory);
        }

        return -1;
    }

    private void AddSubvolume(string path, CancellationToken cancellationToken)
    {
        var directory = Open(path, out var status, out var error);
        if (directory < 0)
        {
            RecordError(path, error);
            return;
        }

        try
        {
            var tally = new DirectoryTally(path, GetUsage(status), listsChildren: false) { Kind = DiskEntryKinds.Subvolume };
            AddDirectory(directory, ".\0"u8, status, tally, cancellationToken);
        }
        finally
        {
            ScanSyscalls.Close(directory);
        }
    }

    private void ReadDirectory(int directory, DirectoryTally tally, CancellationToken cancellationToken)
    {
        Span<byte> buffer = stackalloc byte[BufferBytes];
        int length;
        while ((length = ScanSyscalls.ReadEntries(directory, buffer)) > 0)
        {
            for (var offset = 0; offset < length;)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (DirectoryRecord.Read(buffer, ref offset) is { IsSelfOrParent: false } record)
                {
                    AddEntry(directory, tally, record, cancellationToken);
                }
            }
        }

        if (length < 0)
        {
            RecordError(tally.Path, ScanSyscalls.LastError);
        }
    }

    private void AddEntry(int directory, DirectoryTally tally, DirectoryRecord record, CancellationToken cancellationToken)
    {
        var name = record.Name;
        if (record.MayBeDirectory && GetPath(tally, name) is var path && scope.SkippedMounts.Contains(path))
        {
            RecordSkipped(path, DiskEntryKinds.Mount);
            return;
        }

        if (!ScanSyscalls.TryGetStatus(directory, name, followLink: false, out var status))
        {
            var error = ScanSyscalls.LastError;
            RecordError(GetPath(tally, name), error);
        }
        else if (status.IsDirectory && status.Device != _device && !scope.HasSubvolumes)
        {
            RecordSkipped(GetPath(tally, name), DiskEntryKinds.Mount);
        }
        else if (status.IsDirectory)
        {
            var child = new DirectoryTally(GetPath(tally, name), GetUsage(status), listsChildren: false);
            AddDirectory(directory, name, status, child, cancellationToken);
        }
        else
        {
            lock (_lock)
            {
                tally.AddFile(name[..^1], GetUsage(status));
            }
        }
    }

    private void AddDirectory(
        int parent, ReadOnlySpan<byte> name, in FileStatus status, DirectoryTally tally, CancellationToken cancellationToken)
    {
        // A snapshot shares most of its data with its source. Writable ones are counted, because they are in use like any directory.
        if (scope.Mount.Type == "btrfs" && status.Inode == SubvolumeInode && ScanSyscalls.IsReadOnlySubvolume(parent, name))
        {
            RecordSkipped(tally.Path, DiskEntryKinds.Snapshot);
            return;
        }

        lock (_lock)
        {
            _stack.Add(tally);
        }

        if (_stack.Count > MaxDepth)
        {
            RecordUnreadable(tally.Path, $"more than {MaxDepth} levels deep");
        }
        else if (ScanSyscalls.OpenDirectory(parent, name) is >= 0 and var directory)
        {
            try
            {
                ReadDirectory(directory, tally, cancellationToken);
            }
            finally
            {
                ScanSyscalls.Close(directory);
            }
        }
        else
        {
            RecordError(tally.Path, ScanSyscalls.LastError);
        }

        lock (_lock)
        {
            _stack.RemoveAt(_stack.Count - 1);
            _stack[^1].AddDirectory(tally);
        }
    }

    private static string GetPath(DirectoryTally parent, ReadOnlySpan<byte> name) =>
        PathText.Combine(parent.Path, PathText.Escape(name[..^1]));

    private static string Shorten(string path) =>
        path.Length <= MaxNotePathLength ? path : $"{string.Concat(path.EnumerateRunes().Take(MaxNotePathLength))}…";

    private Usage GetUsage(in FileStatus status)
    {
        var share = status.IsDirectory ? 1 : 1.0 / Math.Max(1, status.Links);
        var isRecent = !status.IsDirectory && status.ModifiedUnixSeconds >= _recentSinceSeconds;
        return new Usage(status.AllocatedBytes * share, isRecent ? status.AllocatedBytes * share : 0, share);
    }

    private void RecordSkipped(string path, string kind)
    {
        lock (_lock)
        {
            if (kind == DiskEntryKinds.Snapshot)
            {
                _snapshots.Add(path);
            }

            if (_stack.Count == 1 && _skippedEntries.Count < MaxSkippedEntries)
            {
                _skippedEntries.Add(new DiskEntry { Path = path, Kind = kind });
            }
        }
    }

    /// <summary>An entry that was deleted during the scan uses no space, so the result is still complete.</summary>
    private void RecordError(string path, int error)
    {
        if (error != ScanSyscalls.NotFound)
        {
            RecordUnreadable(path, Marshal.GetPInvokeErrorMessage(error));
        }
    }

    private void RecordUnreadable(string path, string reason)
    {
        lock (_lock)
        {
            _stack[^1].AddUnreadablePath();
            _unreadable.Add(path);
            _firstError ??= $"{Shorten(path)} ({reason})";
        }
    }
}
