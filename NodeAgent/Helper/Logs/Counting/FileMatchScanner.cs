using System.Buffers;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts the matching lines after a cursor in constant memory. Unlike <see cref="LogLineReader"/>, it can stop and resume within a line,
/// so it also finds matches in unterminated lines and in lines of any length.
/// </summary>
internal sealed class FileMatchScanner(string pattern, Action<string> reportDrop)
{
    public const long MaxBacklogBytes = 256 * 1024 * 1024;

    private const int BufferBytes = 64 * 1024;

    /// <summary>Enough for a character with its own 24-bit color and a reset.</summary>
    private const int MaxBytesPerChar = 32;

    private const string BacklogError = "lines were skipped because the backlog exceeded 256 MiB; reduce the log volume";

    private readonly LogMatcher _matcher = new(pattern);
    private byte[] _buffer = [];

    /// <summary>Moves the cursor to the end of the file and returns the number of matching lines.</summary>
    public long Scan(LogFile file, ref FileCursor cursor, bool isCompressed = false)
    {
        // Read the length first, so that the head covers the final offset even if the file is growing.
        var length = file.Stream.Length;
        var start = isCompressed ? 0 : file.FindTextStart();
        var head = file.ReadHead(isCompressed);
        if (!isCompressed && cursor.Offset > 0 && !cursor.MatchesHead(head))
        {
            return 0; // The file was just truncated. Keep the cursor, which identifies the rotated copy.
        }

        // The buffer is pooled because a rule with a wildcard has a scanner for each file.
        _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        var count = isCompressed ? ScanCompressed(file, ref cursor) : ScanPlain(file, start, length - start, ref cursor);
        ArrayPool<byte>.Shared.Return(_buffer);
        cursor = cursor.WithFingerprint(head) with { Inode = file.Id.Inode };
        return count;
    }

    private long ScanPlain(LogFile file, long start, long length, ref FileCursor cursor)
    {
        if (length - cursor.Offset > MaxBacklogBytes)
        {
            reportDrop(BacklogError);
            cursor = cursor with { Offset = length - MaxBacklogBytes, IsLineCounted = false };
        }

        file.Stream.Position = start + cursor.Offset;
        return CountLines(file.Stream, length - cursor.Offset, ref cursor);
    }

    private long ScanCompressed(LogFile file, ref FileCursor cursor)
    {
        using var decompressed = file.OpenDecompressed(out _, CancellationToken.None);
        var remaining = cursor.Offset;
        while (Read(decompressed, 0, remaining) is > 0 and var skipped)
        {
            remaining -= skipped;
        }

        var count = CountLines(decompressed, MaxBacklogBytes, ref cursor);
        if (decompressed.ReadByte() >= 0)
        {
            reportDrop(BacklogError);
        }

        return count;
    }

    private long CountLines(Stream stream, long remaining, ref FileCursor cursor)
    {
        var end = cursor.Offset;
        var isCounted = cursor.IsLineCounted;
        var count = 0L;
        var retained = 0;
        while (Read(stream, retained, remaining) is > 0 and var bytesRead)
        {
            remaining -= bytesRead;
            end += bytesRead;
            ReadOnlySpan<byte> data = _buffer.AsSpan(0, retained + bytesRead);
            var hasMatch = _matcher.IsMatch(data);
            var line = data;
            foreach (var range in data.Split((byte)'\n'))
            {
                line = data[range];
                isCounted &= range.Start.Value == 0;
                if (hasMatch && !isCounted && _matcher.IsMatch(line))
                {
                    count++;
                    isCounted = true;
                }
            }

            // The end of an unterminated line is read again, because it can be the start of a match.
            retained = isCounted ? 0 : GetRetainedLength(line);
            line[^retained..].CopyTo(_buffer);
        }

        cursor = cursor with { Offset = end - retained, IsLineCounted = isCounted };
        return count;
    }

    private int GetRetainedLength(ReadOnlySpan<byte> line)
    {
        // The rest of a partial color code would be matched as text.
        var skipped = line[..Math.Max(0, line.Length - (pattern.Length * MaxBytesPerChar))];
        var escapeIndex = skipped.LastIndexOf((byte)'\e');
        return line.Length - (escapeIndex >= 0 && skipped.Length - escapeIndex < MaxBytesPerChar ? escapeIndex : skipped.Length);
    }

    private int Read(Stream stream, int start, long maxBytes) =>
        maxBytes > 0 ? stream.Read(_buffer, start, (int)Math.Min(maxBytes, _buffer.Length - start)) : 0;
}
