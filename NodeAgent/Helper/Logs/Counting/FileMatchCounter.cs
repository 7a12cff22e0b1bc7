namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

internal interface IFileMatchCounter : IDisposable
{
    /// <summary>Reads the new lines and reports the result to the <see cref="LogCountBuffer"/>.</summary>
    void Poll();
}

/// <summary>
/// Counts matching lines in a file across rotations. The position consists of the latest modification time that was read, the cursor in the
/// file, and the cursor in its predecessor, which a program keeps writing to until it reopens its log.
/// </summary>
internal sealed class FileMatchCounter : IFileMatchCounter
{
    public static readonly string StartPosition = FormatPosition(0, default, default);

    private static readonly TimeSpan RotatedFileIdleTimeout = TimeSpan.FromMinutes(5);

    // An open handle keeps the disk space of a deleted file allocated.
    private static readonly TimeSpan DeletedFileIdleTimeout = TimeSpan.FromSeconds(10);

    private readonly HelperRequest _request;
    private readonly LogCountBuffer _buffer;
    private readonly FileMatchScanner _scanner;
    private readonly FileInfo _info;
    private readonly List<(DateTimeOffset Time, long Count)> _matches = [];
    private (long Length, DateTime Modified)? _lastStatus;
    private long? _lastModifiedTicks;
    private long _previousActivityTimestamp;
    private FileCursor _cursor;
    private FileCursor _previousCursor;
    private LogFile? _file;
    private LogFile? _previousFile;

    public FileMatchCounter(HelperRequest request, string path, string pattern, string position, LogCountBuffer buffer)
    {
        _request = request;
        LogPath = path;
        Position = position;
        _buffer = buffer;
        _scanner = new FileMatchScanner(pattern, buffer.ReportDrop);
        _info = new FileInfo(request.Root + path);
        if (position.Split(' ') is [var time, var current, var previous] && long.TryParse(time, CultureInfo.InvariantCulture, out var ticks)
            && FileCursor.Parse(current) is { } cursor && FileCursor.Parse(previous) is { } previousCursor)
        {
            _lastModifiedTicks = ticks;
            _cursor = cursor;
            _previousCursor = previousCursor;
        }
    }

    public string LogPath { get; }
    public string Position { get; private set; }
    public ulong Inode => _cursor.Inode;
    public long ModifiedTicks => _lastModifiedTicks ?? 0;
    public bool IsMissing { get; private set; }
    public LogFileFormat Format { get; private set; }
    public string FormatError => $"{LogPath} is not UTF-8 text; change the encoding of the log or select another file";

    private DateTimeOffset Now => _request.Time.GetUtcNow();

    public void Poll()
    {
        var position = Position;
        var matches = ReadMatches();
        if (Position != position || matches.Length > 0)
        {
            _buffer.Advance(Position, matches);
        }

        _buffer.SetStatus(IsMissing ? $"{LogPath} not found on this node" : Format == LogFileFormat.Text ? "" : FormatError);
    }

    /// <summary>Advances <see cref="Position"/> and returns the new matches.</summary>
    public (DateTimeOffset Time, long Count)[] ReadMatches()
    {
        _info.Refresh();
        var status = _info.Exists ? (_info.Length, _info.LastWriteTimeUtc) : default;
        var isSymbolicLink = _info.Exists && _info.Attributes.HasFlag(FileAttributes.ReparsePoint);
        if (status != _lastStatus || isSymbolicLink)
        {
            ReadNewLines(isResuming: _lastStatus is null);
            _lastStatus = status;
        }
        else if (_previousFile is not null)
        {
            ReadPreviousFile();
        }
        else
        {
            return [];
        }

        // With logrotate's "nocreate", the file is missing until the program logs again.
        IsMissing = _file is null && _previousFile is null && FindRotated().Count == 0;
        Position = FormatPosition(_lastModifiedTicks ?? 0, _cursor, _previousCursor);
        var matches = _matches.ToArray();
        _matches.Clear();
        return matches;
    }

    /// <summary>Returns the position from which to read a file that is this log under another name, or null if it is not.</summary>
    public string? FindPosition(ulong inode, long length, ReadOnlySpan<byte> head) =>
        _cursor.IsSameLog(inode, length, head) || (_cursor.Offset == 0 && _cursor.Inode == inode) ? FormatPosition(0, _cursor, default)
        : _previousCursor.IsSameLog(inode, length, head) ? FormatPosition(0, _previousCursor, default)
        : null;

    /// <summary>Releases the file handle until the file changes.</summary>
    public void CloseFile()
    {
        _file?.Dispose();
        _file = null;
    }

    public void Dispose()
    {
        _file?.Dispose();
        _previousFile?.Dispose();
    }

    private static string FormatPosition(long modifiedTicks, FileCursor cursor, FileCursor previousCursor) =>
        $"{modifiedTicks} {cursor.Format()} {previousCursor.Format()}";

    private List<RotatedLogFile> FindRotated() =>
        RotatedLogFile.Find(_request, LogPath)
            .FindAll(file => file.Extension.Length == 0 || RotatedLogName.ReadableExtensions.Contains(file.Extension));

    private void ReadNewLines(bool isResuming)
    {
        var oldFile = _file;
        try
        {
            _file = LogFile.Open(_request.Root, LogPath, _request.Permissions);
        }
        catch (FileNotFoundException)
        {
            _file = null;
        }

        var length = _file is null ? 0 : Math.Max(0, _file.Stream.Length - _file.FindTextStart());
        var head = _file is null ? [] : _file.ReadHead();
        Format = _file?.DetectFormat(head) ?? LogFileFormat.Text;
        if (_lastModifiedTicks is null)
        {
            _cursor = new FileCursor(_file?.Id.Inode ?? 0, length, 0, false).WithFingerprint(head);
            _lastModifiedTicks = FindRotated().LastOrDefault()?.ModifiedTicks ?? 0;
        }

        var sinceTicks = _lastModifiedTicks.Value;
        ReadPreviousFile();

        var isSameLog = _cursor.IsSameLog(_file?.Id.Inode ?? 0, length, head);
        var isRenamed = oldFile is not null && oldFile.Id != _file?.Id && !isSameLog;
        if (isRenamed)
        {
            Read(oldFile!, ref _cursor);
        }
        else
        {
            oldFile?.Dispose();
        }

        if (!isSameLog || isResuming)
        {
            var isFound = ReadRotatedFiles(sinceTicks, isSameLog, head);
            if (isResuming && !isSameLog && !isFound && _cursor.Offset > 0)
            {
                _buffer.ReportDrop("lines may be missing because the file was replaced while the agent was not reading it");
            }
        }

        if (isRenamed)
        {
            SetPreviousFile(oldFile, _cursor);
        }

        if (!isSameLog)
        {
            _cursor = default;
        }

        if (_file is not null)
        {
            Read(_file, ref _cursor);
        }
    }

    private void ReadPreviousFile()
    {
        if (_previousFile is null)
        {
            return;
        }

        var offset = _previousCursor.Offset;
        Read(_previousFile, ref _previousCursor);
        if (_previousCursor.Offset != offset)
        {
            _previousActivityTimestamp = _request.Time.GetTimestamp();
        }
        else if (_request.Time.GetElapsedTime(_previousActivityTimestamp)
            > (_previousFile.IsDeleted ? DeletedFileIdleTimeout : RotatedFileIdleTimeout))
        {
            SetPreviousFile(null, _previousCursor);
        }
    }

    /// <summary>Reads the unread part of each rotated file. Returns true if <see cref="_cursor"/> refers to one of them.</summary>
    private bool ReadRotatedFiles(long sinceTicks, bool isSameLog, byte[] currentHead)
    {
        var previous = _previousCursor;
        var isFound = false;
        var files = FindRotated();
        var nowTicks = Now.UtcTicks;

        // copytruncate keeps the inode. The cursor has no inode if the log did not exist at the last poll.
        var canBeCopied = _cursor.Inode == 0 || _cursor.Inode == _file?.Id.Inode;

        // Include the newest unmodified file, because renaming does not change the modification time.
        foreach (var rotated in files.Skip(files.FindLastIndex(f => f.ModifiedTicks <= Math.Min(sinceTicks, nowTicks))))
        {
            var file = rotated.Open(_request, out var isCompressed);
            if (file is null)
            {
                continue;
            }

            try
            {
                var head = file.ReadHead(isCompressed);
                var isPrevious = previous.MatchesHead(head);
                var isCurrent = !isSameLog && !isFound && _cursor.MatchesHead(head) && !(isPrevious && previous.Inode == file.Id.Inode);

                // Between the two steps of copytruncate, the copy and the log contain the same lines.
                var isCopy = (canBeCopied || head.Length == 0) && currentHead.AsSpan().StartsWith(head);
                var isNew = !isSameLog && rotated.ModifiedTicks > sinceTicks && !isCopy;
                if (!isCurrent && !isPrevious && !isNew)
                {
                    continue;
                }

                var cursor = isCurrent ? _cursor : isPrevious ? previous : default;

                // After the clock is set back, a file with unread lines can have an earlier modification time.
                if (rotated.ModifiedTicks >= sinceTicks || (isCurrent && sinceTicks > nowTicks))
                {
                    Read(file, ref cursor, isCompressed);
                }

                if (isCurrent)
                {
                    _cursor = cursor;
                }

                isFound |= isCurrent;
                if (isCurrent || !isPrevious || _previousFile is null)
                {
                    SetPreviousFile(isCompressed ? null : file, cursor);
                }
            }
            catch (InvalidDataException)
            {
                _buffer.ReportDrop("lines may be missing because a rotated file cannot be decompressed");
            }
            finally
            {
                if (file != _previousFile)
                {
                    file.Dispose();
                }
            }
        }

        return isFound;
    }

    private void SetPreviousFile(LogFile? file, FileCursor cursor)
    {
        _previousFile?.Dispose();
        _previousFile = file;
        _previousCursor = cursor;
        _previousActivityTimestamp = _request.Time.GetTimestamp();
    }

    private void Read(LogFile file, ref FileCursor cursor, bool isCompressed = false)
    {
        var modified = File.GetLastWriteTimeUtc(file.Stream.SafeFileHandle);
        _lastModifiedTicks = Math.Max(_lastModifiedTicks ?? 0, modified.Ticks);
        if (_scanner.Scan(file, ref cursor, isCompressed) is > 0 and var count)
        {
            // Use the modification time only for the backlog, because the clock of a file server can lag. That time is queried again,
            // because lines can be appended before the scan.
            _matches.Add((_lastStatus is null ? File.GetLastWriteTimeUtc(file.Stream.SafeFileHandle) : Now, count));
        }
    }
}
