using ClusterMonitor.NodeAgent.Helper.Logs.Counting;
using static ClusterMonitor.NodeAgent.Helper.Logs.FileTimestamps;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Searches log files. Locates the time range by binary search to avoid scanning the whole file.</summary>
internal sealed class FileLogSearcher(LogQuery query, HelperRequest request) : ILogSearcher, IDisposable
{
    private const long MaxSearchedBytes = 64 << 20;
    private const long MaxBytesPerPoll = 8 << 20;
    private const int ProbeBytes = 64 * 1024;

    /// <summary>APT rewrites this file on every installation. It contains package metadata, not log messages.</summary>
    private const string AptPlannerDump = "/var/log/apt/eipp.log.xz";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<(ulong, ulong), OpenLog> _logs = [];

    public async Task SearchAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        var sources = OpenFiles(results, isInitial: true);
        query.ReportMissing(LogSourceKind.File, sources, results);
        foreach (var log in _logs.Values.Where(log => query.IsFollowed && !log.IsCompressed))
        {
            await results.ReportErrorsAsync(() =>
            {
                log.MoveTo(log.Offset, log.File.FindTextStart(cancellationToken), log.File.ReadHead(cancellationToken: cancellationToken));
                return Task.CompletedTask;
            }).ConfigureAwait(false);
        }

        // Compressed and rotated files come last, so that a timeout does not hide the newest lines.
        foreach (var log in _logs.Values.Where(log => LogTimestamp.ToMicroseconds(log.Modified) + MaxDisorderUs >= query.FromUs)
            .OrderBy(log => log.IsCompressed).ThenByDescending(log => log.IsCompressed ? log.Modified : default))
        {
            await results.ReportErrorsAsync(() => SearchFileAsync(log, results, cancellationToken)).ConfigureAwait(false);
        }

        // Includes unmodified logs, because a program that does not reopen its log keeps writing to the rotated file.
        foreach (var log in _logs.Values.Where(log => !log.IsCompressed))
        {
            cancellationToken.ThrowIfCancellationRequested();
            await results.ReportErrorsAsync(() => SearchRotatedFilesAsync(log, results, cancellationToken)).ConfigureAwait(false);
        }
    }

    public async Task FollowAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(PollInterval, request.Time, cancellationToken).ConfigureAwait(false);
            OpenFiles(results, isInitial: false);
            foreach (var log in _logs.Values.OrderByDescending(log => log.MissedPolls).ToList())
            {
                await results.ReportErrorsAsync(() => ReadNewLinesAsync(log, results, cancellationToken)).ConfigureAwait(false);

                // A program keeps writing to a rotated file until it is signaled to reopen its log.
                if (log.MissedPolls++ * PollInterval > TimeSpan.FromSeconds(10))
                {
                    _logs.Remove(log.File.Id);
                    log.File.Dispose();
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (var log in _logs.Values)
        {
            log.File.Dispose();
        }
    }

    private List<LogSource> OpenFiles(LogResultBuilder results, bool isInitial)
    {
        var sources = query.Sources.Where(s => s.Kind == LogSourceKind.File)
            .SelectMany(pattern => LogFile.Expand(request.Root, pattern.Name), (_, path) => new LogSource(LogSourceKind.File, path))
            .Where(query.Includes)
            .ToList();
        foreach (var source in sources)
        {
            try
            {
                var file = LogFile.Open(request.Root, source.Name, request.Permissions);
                if (_logs.TryGetValue(file.Id, out var log))
                {
                    log.MissedPolls = 0;
                    file.Dispose();
                }
                else
                {
                    _logs[file.Id] = isInitial
                        ? new OpenLog(file, source) { Offset = file.Stream.Length }
                        : new OpenLog(file, source) { IsCopy = HasRotatedName(source.Name) };
                }
            }
            catch (Exception e) when (e is NotAllowedException or FileNotFoundException && !query.HasRequestedSources)
            {
                // A link that is broken or points outside the allowed paths, such as systemd's /var/log/README, is not an allowed log.
            }
            catch (Exception e) when (e is NotAllowedException or IOException)
            {
                results.Warn(e is NotAllowedException ? LogWarningKinds.Refused : LogWarningKinds.Failed, e.Message);
            }
        }

        return sources;
    }

    private bool HasRotatedName(string path) => _logs.Values.Any(log =>
        path.StartsWith(log.Source.Name, StringComparison.Ordinal) && RotatedLogName.IsRotationSuffix(path[log.Source.Name.Length..]));

    /// <summary>Searches the rotated files that overlap the time range and that the sources do not already select.</summary>
    private async Task SearchRotatedFilesAsync(OpenLog log, LogResultBuilder results, CancellationToken cancellationToken)
    {
        foreach (var rotated in Enumerable.Reverse(RotatedLogFile.Find(request, log.Source.Name)))
        {
            var source = new LogSource(LogSourceKind.File, rotated.FullPath);
            var modifiedUs = LogTimestamp.ToMicroseconds(new DateTimeOffset(rotated.ModifiedTicks, TimeSpan.Zero));
            if (modifiedUs < query.FromUs || query.Includes(source))
            {
                continue;
            }

            if (!request.Permissions.IsLogAllowed(source))
            {
                results.Warn(LogWarningKinds.Incomplete, $"{log.Source} was rotated; allow {log.Source}* to search its rotated files");
                continue;
            }

            using var file = LogFile.Open(request.Root, source.Name, request.Permissions);
            if (!_logs.ContainsKey(file.Id))
            {
                await SearchFileAsync(new OpenLog(file, source) { Offset = file.Stream.Length }, results, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }

    private async Task SearchFileAsync(OpenLog log, LogResultBuilder results, CancellationToken cancellationToken)
    {
        if (log.Source.Name == AptPlannerDump && !query.Sources.Contains(log.Source))
        {
            return;
        }

        if (log.IsCompressed && !RotatedLogName.ReadableExtensions.Contains(Path.GetExtension(log.Source.Name)))
        {
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source} was skipped because only gzip and Zstandard compression are supported");
            return;
        }

        try
        {
            if (IsUtf8Text(log, log.File.ReadHead(log.IsCompressed, cancellationToken: cancellationToken), results))
            {
                var isRotated = HasRotatedName(log.Source.Name);
                var timestamps = Detect(log.File, log.IsCompressed, isRotated, request.Time.LocalTimeZone, log.Modified, cancellationToken);
                await (log.IsCompressed
                    ? SearchCompressedAsync(log, timestamps, results, cancellationToken)
                    : SearchTextAsync(log, timestamps, results, cancellationToken)).ConfigureAwait(false);
            }
        }
        catch (InvalidDataException)
        {
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source} is damaged and cannot be decompressed");
        }
    }

    private bool IsUtf8Text(OpenLog log, ReadOnlySpan<byte> head, LogResultBuilder results)
    {
        var format = log.File.DetectFormat(head, log.IsCompressed);

        // Patterns such as /var/log/* match binary files on every node, so a warning would appear in every search.
        if (!log.IsFormatReported
            && (format == LogFileFormat.Utf16 || (format == LogFileFormat.Binary && query.Sources.Contains(log.Source))))
        {
            log.IsFormatReported = true;
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source} was skipped because it is not UTF-8 text");
        }

        return format == LogFileFormat.Text;
    }

    /// <summary>A compressed file is not seekable, so it is read until the time range ends or the search times out.</summary>
    private async Task SearchCompressedAsync(
        OpenLog log, FileTimestamps timestamps, LogResultBuilder results, CancellationToken cancellationToken)
    {
        await using var decompressed = log.File.OpenDecompressed(out var skippedBytes, cancellationToken);
        var reader = new LogLineReader(decompressed);
        var nextProbeOffset = (long)ProbeBytes;
        var isPastRange = false;
        await ScanAsync(log, timestamps, reader, IsPastRange, results, cancellationToken).ConfigureAwait(false);
        if (!isPastRange && log.File.IsTruncatedGzip(skippedBytes + reader.BytesConsumed))
        {
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source} may be truncated; verify it with `gzip --test`");
        }

        bool IsPastRange(LineTimeTracker times)
        {
            if (reader.BytesConsumed >= nextProbeOffset)
            {
                // A timestamp later than the file's modification time is message content, such as an expiration date.
                nextProbeOffset = reader.BytesConsumed + ProbeBytes;
                isPastRange = times.Resolve() is { } timeUs && timeUs > query.ToUs + MaxDisorderUs
                    && timeUs <= LogTimestamp.ToMicroseconds(log.Modified);
            }

            return isPastRange;
        }
    }

    private async Task SearchTextAsync(
        OpenLog log, FileTimestamps timestamps, LogResultBuilder results, CancellationToken cancellationToken)
    {
        // Rotated files are excluded because the modification time of a copytruncate copy is the rotation time.
        if (TimeZoneMismatch.Detect(log.File, log.Offset, request.Time.LocalTimeZone, log.Modified) is { } mismatch
            && !HasRotatedName(log.Source.Name))
        {
            results.Warn(
                LogWarningKinds.Incomplete,
                $"{log.Source}: timestamps are {mismatch} the node's time zone; "
                    + "adjust the time range, or include the UTC offset in log timestamps");
        }

        var textStart = log.File.FindTextStart(cancellationToken);
        var (start, _) = await BisectAsync(log, timestamps, textStart, query.FromUs - MaxDisorderUs, cancellationToken)
            .ConfigureAwait(false);
        var (_, end) = await BisectAsync(log, timestamps, textStart, query.ToUs + MaxDisorderUs, cancellationToken).ConfigureAwait(false);
        if (end - start > MaxSearchedBytes)
        {
            start = end - MaxSearchedBytes;
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source}: only the newest {MaxSearchedBytes >> 20} MiB were searched");
        }

        log.File.Stream.Position = start;
        var reader = new LogLineReader(log.File.Stream);
        if (start > textStart)
        {
            await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false); // The first line is partial.
        }

        await ScanAsync(log, timestamps, reader, _ => start + reader.BytesConsumed >= end, results, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task ScanAsync(
        OpenLog log,
        FileTimestamps timestamps,
        LogLineReader reader,
        Predicate<LineTimeTracker> isDone,
        LogResultBuilder results,
        CancellationToken cancellationToken)
    {
        var modifiedUs = LogTimestamp.ToMicroseconds(log.Modified);
        var times = new LineTimeTracker(timestamps);
        var undated = new List<LogLine>();
        var trailing = new Queue<LogLine>();
        while (!isDone(times) && await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            times.Add(line.Span);
            var isMatch = query.Matcher.IsMatch(line.Span);
            if (!isMatch && undated.Count == 0)
            {
                continue;
            }

            // Lines without a timestamp, such as those of a stack trace, belong to the preceding line.
            var timeUs = times.Resolve();
            if (timeUs is { } firstUs && undated.Count > 0)
            {
                AddUndated(firstUs);
            }

            if (isMatch && (timeUs is null || query.IsInRange(timeUs.Value)))
            {
                var match = query.CreateLine(timeUs ?? 0, log.Source, Encoding.UTF8.GetString(line.Span));
                if (timeUs is not null)
                {
                    results.Add(match);
                    continue;
                }

                undated.Add(match);
                if (reader.BytesConsumed > ProbeBytes)
                {
                    AddUndated(modifiedUs);
                }
            }
            else if (isMatch && times.IsInherited && (timeUs < Math.Min(query.FromUs, modifiedUs - MaxDisorderUs) || timeUs > modifiedUs))
            {
                // One more than the limit is kept, so that the results report the truncation.
                while (trailing.TryPeek(out var oldest) && (oldest.TimeUs != timeUs || trailing.Count > LogResultBuilder.MaxLimit))
                {
                    trailing.Dequeue();
                }

                trailing.Enqueue(query.CreateLine(timeUs.Value, log.Source, Encoding.UTF8.GetString(line.Span)));
            }
        }

        // Lines after the last timestamp, such as the output of a crash, can be as recent as the last write.
        undated.AddRange(trailing.Where(match => match.TimeUs == times.Resolve()));
        AddUndated(modifiedUs);
        results.ReportLongLines(reader, log.Source);

        // Lines before the first timestamp were written at an unknown time up to latestUs.
        void AddUndated(long latestUs)
        {
            if (latestUs >= query.FromUs)
            {
                foreach (var match in undated)
                {
                    results.Add(new LogLine(match) { TimeUs = Math.Min(latestUs, query.ToUs), TimeEstimated = true });
                }
            }

            undated.Clear();
        }
    }

    /// <summary>Returns offsets that enclose the position of a time. Stops early if a part of the file has no timestamps.</summary>
    private static async Task<(long Before, long After)> BisectAsync(
        OpenLog log, FileTimestamps timestamps, long start, long targetUs, CancellationToken cancellationToken)
    {
        var (before, after) = (start, log.Offset);
        var buffer = new byte[ProbeBytes];
        while (after - before > 4 * ProbeBytes)
        {
            var middle = before + ((after - before) / 2);
            var length = await RandomAccess.ReadAsync(log.File.Stream.SafeFileHandle, buffer, middle, cancellationToken)
                .ConfigureAwait(false);
            if (timestamps.FindFirst(buffer.AsSpan(0, length)) is not { } timeUs)
            {
                break;
            }

            (before, after) = timeUs < targetUs ? (middle, after) : (before, middle + length);
        }

        return (before, after);
    }

    private async Task ReadNewLinesAsync(OpenLog log, LogResultBuilder results, CancellationToken cancellationToken)
    {
        var length = log.File.Stream.Length;
        var status = (length, File.GetLastWriteTimeUtc(log.File.Stream.SafeFileHandle));
        if (status == log.Status || log.IsCompressed || log.IsCopy)
        {
            return;
        }

        log.Status = status;
        var textStart = log.File.FindTextStart(cancellationToken);
        var head = log.File.ReadHead(cancellationToken: cancellationToken);
        if (!IsUtf8Text(log, head, results))
        {
            return;
        }

        var start = log.Cursor.IsSameLog(log.File.Id.Inode, length - textStart, head) ? log.Offset : textStart;
        if (length - start > MaxBytesPerPoll)
        {
            start = length - ProbeBytes;
            results.Warn(LogWarningKinds.Incomplete, $"{log.Source}: lines were skipped because the file is growing too quickly");
        }

        log.File.Stream.Position = start;
        var reader = new LogLineReader(log.File.Stream, isGrowing: true);
        var timeUs = LogTimestamp.ToMicroseconds(request.Time.GetUtcNow());
        while (start + reader.BytesConsumed < length && await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (query.Matcher.IsMatch(line.Span))
            {
                timeUs = LogTimestamp.Find(line.Span, request.Time.LocalTimeZone, request.Time.GetUtcNow()) ?? timeUs;
                results.Add(query.CreateLine(timeUs, log.Source, Encoding.UTF8.GetString(line.Span)));
            }
        }

        // The last line can end after the head that was read above, because the file is growing.
        var offset = start + reader.BytesConsumed;
        log.MoveTo(offset, textStart, offset > length ? log.File.ReadHead(cancellationToken: cancellationToken) : head);
        results.ReportLongLines(reader, log.Source);
    }

    private sealed class OpenLog(LogFile file, LogSource source)
    {
        public LogFile File { get; } = file;
        public LogSource Source => source;
        public DateTimeOffset Modified { get; } = System.IO.File.GetLastWriteTimeUtc(file.Stream.SafeFileHandle);
        public bool IsCompressed => RotatedLogName.GetCompressionExtension(source.Name).Length > 0;

        /// <summary>Gets whether copytruncate created the file in follow mode, in which case its lines have already been read.</summary>
        public bool IsCopy { get; init; }

        /// <summary>Gets or sets the position at which the search ends and following continues.</summary>
        public long Offset { get; set; }

        /// <summary>Gets <see cref="Offset"/> with a fingerprint, which detects that the file was truncated and has grown again.</summary>
        public FileCursor Cursor { get; private set; }

        /// <summary>Gets or sets the length and modification time at the last poll.</summary>
        public (long, DateTime) Status { get; set; }

        /// <summary>Gets or sets whether the file has been reported as not UTF-8 text.</summary>
        public bool IsFormatReported { get; set; }

        /// <summary>Gets or sets the number of polls since the file last matched a pattern.</summary>
        public int MissedPolls { get; set; }

        public void MoveTo(long offset, long textStart, ReadOnlySpan<byte> head)
        {
            Offset = offset;
            Cursor = new FileCursor(File.Id.Inode, Math.Max(0, offset - textStart), 0, false).WithFingerprint(head);
        }
    }
}
