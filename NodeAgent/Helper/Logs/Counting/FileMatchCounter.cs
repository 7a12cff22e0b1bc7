namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts matching lines in a file across rotations. The position consists of the latest modification time that was read, the cursor in the
/// file, and the cursor in its predecessor, which a program keeps writing to until it reopens its log.
/// </summary>
internal sealed class FileMatchCounter : IDisposable
{
    // Polling also works on network file systems, where inotify misses writes.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RotatedFileIdleTimeout = TimeSpan.FromMinutes(5);

    // An open handle keeps the disk space of a deleted file allocated.
    private static readonly TimeSpan DeletedFileIdleTimeout = TimeSpan.FromSeconds(10);

    private readonly HelperRequest _request;
    private readonly string _path;
    private readonly LogCountBuffer _buffer;
    private readonly FileMatchScanner _scanner;
    private readonly FileInfo _info;
    private readonly List<(DateTimeOffset Time, long Count)> _matches = [];
    private string _position;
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
        _path = path;
        _position = position;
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

    private DateTimeOffset Now => _request.Time.GetUtcNow();

    /// <summary>Polls on a dedicated thread, which needs one wakeup per poll. A timer would also wake the thread pool.</summary>
    public static Task RunAsync(HelperRequest request, string path, string pattern, string position, LogCountBuffer buffer) =>
        Task.Factory.StartNew(
            () =>
            {
                using var counter = new FileMatchCounter(request, path, pattern, position, buffer);
                do
                {
                    counter.Poll();
                    buffer.RecordPoll();
                }
                while (!request.CancellationToken.WaitHandle.WaitOne(PollInterval));
            },
            request.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

    public void Poll()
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
            return;
        }

        var position = $"{_lastModifiedTicks} {_cursor.Format()} {_previousCursor.Format()}";
        if (position != _position || _matches.Count > 0)
        {
            _buffer.Advance(_position = position, [.. _matches]);
            _matches.Clear();
        }

        // With logrotate's "nocreate", the file is missing until the program logs again.
        _buffer.SetStatus(_file is null && _previousFile is null && FindRotated().Count == 0 ? $"{_path} not found on this node" : "");
    }

    public void Dispose()
    {
        _file?.Dispose();
        _previousFile?.Dispose();
    }

    private List<RotatedLogFile> FindRotated() =>
        RotatedLogFile.Find(_request, _path).FindAll(file => file.Extension is "" or RotatedLogName.GzipExtension);

    private void ReadNewLines(bool isResuming)
    {
        var oldFile = _file;
        try
        {
            _file = LogFile.Open(_request.Root, _path, _request.Permissions);
        }
        catch (FileNotFoundException)
        {
            _file = null;
        }

        var length = _file is null ? 0 : Math.Max(0, _file.Stream.Length - _file.FindTextStart());
        var head = _file is null ? [] : FileMatchScanner.ReadHead(_file);
        if (_lastModifiedTicks is null)
        {
            _cursor = new FileCursor(_file?.Id.Inode ?? 0, length, 0, false).WithFingerprint(head);
            _lastModifiedTicks = FindRotated().LastOrDefault()?.ModifiedTicks ?? 0;
        }

        var sinceTicks = _lastModifiedTicks.Value;
        ReadPreviousFile();

        // An editor or `sed -i` replaces the inode but keeps the contents. A short prefix without a timestamp can match by chance.
        var isSameLog = length >= _cursor.Offset && _cursor.MatchesHead(head)
            && (_file?.Id.Inode == _cursor.Inode || _cursor.Offset >= FileCursor.FingerprintBytes
                || LogTimestamp.Find(head.AsSpan(0, (int)Math.Min(_cursor.Offset, head.Length)), TimeZoneInfo.Utc, Now) is not null);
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

        _cursor = isSameLog ? _cursor : default;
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
                var head = FileMatchScanner.ReadHead(file, isCompressed);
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

                _cursor = isCurrent ? cursor : _cursor;
                isFound |= isCurrent;
                if (isCurrent || !isPrevious || _previousFile is null)
                {
                    SetPreviousFile(isCompressed ? null : file, cursor);
                }
            }
            catch (InvalidDataException)
            {
                _buffer.ReportDrop("lines may be missing because a rotated file is not a valid gzip file");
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
