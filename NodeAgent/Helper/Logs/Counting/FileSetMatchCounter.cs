namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts matching lines in the files that match a wildcard. The position lists the most recently modified files with their positions,
/// after the modification time of the newest file that did not fit.
/// </summary>
internal sealed class FileSetMatchCounter : IFileMatchCounter
{
    private const int MaxOpenFiles = 100;

    /// <summary>The position must fit in a helper request.</summary>
    private const int MaxPositionLength = 24 * 1024;

    private readonly Dictionary<string, FileMatchCounter> _counters = new(StringComparer.Ordinal);
    private readonly HelperRequest _request;
    private readonly LogSource _source;
    private readonly string _pattern;
    private readonly LogCountBuffer _buffer;
    private string _position = "";

    /// <summary>An unknown file that was last modified up to this time is read from its end.</summary>
    private long _skippedTicks = long.MaxValue;

    public FileSetMatchCounter(HelperRequest request, LogSource source, string pattern, string position, LogCountBuffer buffer)
    {
        _request = request;
        _source = source;
        _pattern = pattern;
        _buffer = buffer;
        var parts = position.Split(';');
        if (long.TryParse(parts[0], CultureInfo.InvariantCulture, out var ticks))
        {
            _skippedTicks = ticks;
        }

        foreach (var part in parts.Skip(1))
        {
            // The position comes from the unprivileged agent, so it must not select other files.
            if (part.Split('=') is [var name, var filePosition] && Uri.UnescapeDataString(name) is var path
                && source.Matches(source with { Name = path }) && !path.Contains("/../", StringComparison.Ordinal))
            {
                Start(path, filePosition);
            }
        }
    }

    public void Poll()
    {
        DiscoverFiles();
        List<(DateTimeOffset Time, long Count)> matches = [];
        foreach (var counter in _counters.Values.ToList())
        {
            ReportErrors(() => matches.AddRange(counter.ReadMatches()));
            if (counter.IsMissing)
            {
                Stop(counter.LogPath);
            }
            else if (counter.Format == LogFileFormat.Utf16)
            {
                _buffer.ReportDrop(ControlCharEscaper.Escape(counter.FormatError));
            }
        }

        var counters = _counters.Values.OrderByDescending(counter => counter.ModifiedTicks).ToList();
        foreach (var counter in counters.Skip(MaxOpenFiles))
        {
            counter.CloseFile();
        }

        if (FormatPosition(counters) is var position && (position != _position || matches.Count > 0))
        {
            _buffer.Advance(_position = position, [.. matches]);
        }

        _buffer.SetStatus(counters.Count == 0 ? $"no file matches {_source.Name} on this node" : "");
    }

    public void Dispose()
    {
        foreach (var logPath in _counters.Keys.ToList())
        {
            Stop(logPath);
        }
    }

    private static string FormatPosition(List<FileMatchCounter> counters)
    {
        var builder = new StringBuilder();
        foreach (var counter in counters)
        {
            var part = $";{Uri.EscapeDataString(counter.LogPath)}={counter.Position}";
            if (builder.Length + part.Length > MaxPositionLength)
            {
                return $"{counter.ModifiedTicks}{builder}";
            }

            builder.Append(part);
        }

        return $"0{builder}";
    }

    /// <summary>Starts a counter for each new file. A file that was renamed or copied continues at the position of the original.</summary>
    private void DiscoverFiles()
    {
        List<(string Path, string? Position)> found = [];
        List<string> renamed = [];
        foreach (var (path, inode) in ListFiles().Where(file => _counters.GetValueOrDefault(file.Path)?.Inode != file.Inode))
        {
            ReportErrors(() =>
            {
                using var file = LogFile.Open(_request.Root, path, _request.Permissions);
                var (length, head) = (file.Stream.Length - file.FindTextStart(), file.ReadHead());
                var (origin, position) = _counters.Values.Where(counter => counter.LogPath != path)
                    .Select(counter => (counter, position: counter.FindPosition(inode, length, head)))
                    .Where(candidate => candidate.position is not null)
                    .OrderByDescending(candidate => candidate.counter.Inode == inode)
                    .FirstOrDefault();
                found.Add((path, position));
                if (origin?.Inode == inode)
                {
                    renamed.Add(origin.LogPath);
                }
            });
        }

        foreach (var logPath in renamed)
        {
            Stop(logPath);
        }

        if (_position.Length == 0)
        {
            // On resuming, a missing file is reported as lost lines, unless it was old enough to have been cleaned up.
            var stalePaths = _counters.Values
                .Where(c => c.ModifiedTicks < _buffer.WindowStart.UtcTicks
                    && PathProbe.GetKind(_request.Root + c.LogPath) == PathKind.Missing
                    && RotatedLogFile.Find(_request, c.LogPath).Count == 0)
                .Select(c => c.LogPath).ToList();
            foreach (var logPath in stalePaths)
            {
                Stop(logPath);
            }
        }

        // An existing counter handles the rotation of its own file.
        foreach (var (path, position) in found.Where(file => file.Position is not null || !_counters.ContainsKey(file.Path)))
        {
            var isSkipped = File.GetLastWriteTimeUtc(_request.Root + path).Ticks <= _skippedTicks;
            Start(path, position ?? (isSkipped ? "" : FileMatchCounter.StartPosition));
        }

        _skippedTicks = 0;
    }

    /// <summary>Omits compressed and rotated files, which the counter of their log reads, and additional links to a file.</summary>
    private IEnumerable<(string Path, ulong Inode)> ListFiles()
    {
        var paths = LogFile.Expand(_request.Root, _source.Name);
        var known = paths.Concat(_counters.Keys).ToHashSet(StringComparer.Ordinal);
        return
            from path in paths
            where RotatedLogName.GetCompressionExtension(path).Length == 0 && !IsRotated(path)
            let id = LogFile.FindId(_request.Root + path)
            where id is not null
            group path by id.Value into links
            select (links.Count() == 1 ? links.First() : links.MinBy(path => new FileInfo(_request.Root + path).LinkTarget is not null),
                links.Key.Inode);

        bool IsRotated(string path) => Enumerable.Range(0, path.Length)
            .Any(i => path[i] is '.' or '-' && RotatedLogName.IsRotationSuffix(path[i..]) && known.Contains(path[..i]));
    }

    private void Start(string path, string position)
    {
        Stop(path);
        _counters[path] = new FileMatchCounter(_request, path, _pattern, position, _buffer);
    }

    private void Stop(string path)
    {
        if (_counters.Remove(path, out var counter))
        {
            counter.Dispose();
        }
    }

    /// <summary>One unreadable file does not stop the others, but it makes the count a lower bound.</summary>
    private void ReportErrors(Action read)
    {
        try
        {
            read();
        }
        catch (FileNotFoundException)
        {
            // The file was removed after it was listed.
        }
        catch (Exception e) when (e is IOException or NotAllowedException)
        {
            _buffer.ReportDrop(ControlCharEscaper.Escape(e.Message));
        }
    }
}
