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
    private const int MaxListedMounts = 40;
    private const int MaxNotePathLength = 80;

    private readonly long _recentSinceSeconds = recentSince.ToUnixTimeSeconds();
    private readonly Lock _lock = new();
    private readonly List<DirectoryTally> _stack = [new(scope.Path, default, listsChildren: true)];
    private readonly List<string> _mounts = [];
    private List<DiskEntry> _deletedFiles = [];
    private (long Count, string FirstReason) _unreadable = (0, "");
    private (long UsedBytes, long SizeBytes, double Utilization) _capacity;
    private ulong _device;

    /// <exception cref="IOException">The directory cannot be opened.</exception>
    public void Walk(CancellationToken cancellationToken)
    {
        var directory = OpenScope(out var status);
        try
        {
            _device = status.Device;
            var capacity = scope.IsMountpoint ? ScanSyscalls.GetCapacity(directory) : default;
            var deletedFiles = DeletedFileFinder.Find(scope, _device, root, cancellationToken);
            lock (_lock)
            {
                _capacity = capacity;
                _deletedFiles = deletedFiles;
                _stack[0] = new DirectoryTally(scope.Path, GetUsage(status), listsChildren: true);
            }

            ReadDirectory(directory, _stack[0], cancellationToken);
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
            result.IsMountpoint = scope.IsMountpoint;
            (result.UsedBytes, result.SizeBytes, result.Utilization) = _capacity;
            result.Deleted.Add(_deletedFiles);
            result.Entries.Add(_mounts.Order(StringComparer.Ordinal).Select(p => new DiskEntry { Path = p, Kind = DiskEntryKinds.Mount }));
            if (_unreadable.Count > 0)
            {
                result.Notes.Add($"{Quantity.FormatCount(_unreadable.Count, "path")} could not be read, such as {_unreadable.FirstReason}");
            }

            return result;
        }
    }

    private int OpenScope(out FileStatus status)
    {
        var directory = ScanSyscalls.OpenDirectory(ScanSyscalls.CurrentDirectory, Encoding.UTF8.GetBytes($"{root}/\0"));
        var error = ScanSyscalls.LastError;
        foreach (var name in scope.Path.Split('/', StringSplitOptions.RemoveEmptyEntries).TakeWhile(_ => directory >= 0))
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

        var reason = error == ScanSyscalls.NotDirectory ? "it is a file or leads through a symbolic link" : null;
        throw new IOException($"cannot scan {scope.Path}: {reason ?? Marshal.GetPInvokeErrorMessage(error)}");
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
            RecordMount(path);
            return;
        }

        if (!ScanSyscalls.TryGetStatus(directory, name, followLink: false, out var status))
        {
            var error = ScanSyscalls.LastError;
            RecordError(GetPath(tally, name), error);
        }
        else if (status.IsDirectory && status.Device != _device && !scope.HasSubvolumes)
        {
            RecordMount(GetPath(tally, name));
        }
        else if (status.IsDirectory)
        {
            var child = new DirectoryTally(GetPath(tally, name), GetUsage(status), listsChildren: false);
            AddDirectory(directory, name, child, cancellationToken);
        }
        else
        {
            lock (_lock)
            {
                tally.AddFile(name[..^1], GetUsage(status));
            }
        }
    }

    private void AddDirectory(int parent, ReadOnlySpan<byte> name, DirectoryTally tally, CancellationToken cancellationToken)
    {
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

    private void RecordMount(string path)
    {
        lock (_lock)
        {
            if (_stack.Count == 1 && _mounts.Count < MaxListedMounts)
            {
                _mounts.Add(path);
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
            _unreadable = (_unreadable.Count + 1, _unreadable.Count == 0 ? $"{Shorten(path)} ({reason})" : _unreadable.FirstReason);
        }
    }
}
