namespace ClusterMonitor.NodeAgent.Helper.Logs;

internal enum TimestampLayout
{
    /// <summary>The file has no timestamps in a supported format. Any dates in it are part of the messages.</summary>
    None,

    /// <summary>Entries start with a timestamp.</summary>
    Leading,

    /// <summary>Most lines have a timestamp after other fields, as in the Common Log Format.</summary>
    Embedded,
}

/// <summary>Distinguishes the timestamps of a log file from dates in its messages, which would move lines out of the time range.</summary>
internal sealed record FileTimestamps(TimestampLayout Layout, TimeZoneInfo Zone, DateTimeOffset Modified)
{
    /// <summary>The tolerance for out-of-order lines. For example, Apache logs a completed request with its start time.</summary>
    public const long MaxDisorderUs = 5 * 60_000_000L;

    private const int SampleBytes = 16 * 1024;

    /// <summary>The difference between UTC-12 and UTC+14.</summary>
    private const long MaxZoneDifferenceUs = 26 * 3_600_000_000L;

    private long ModifiedUs { get; } = LogTimestamp.ToMicroseconds(Modified);

    /// <summary>Determines the layout from the lines at both ends of a file, or at the start of a compressed file.</summary>
    /// <param name="isRotated">Whether the modification time can be the time of the rotation instead of the last line.</param>
    public static FileTimestamps Detect(
        LogFile file, bool isCompressed, bool isRotated, TimeZoneInfo zone, DateTimeOffset modified, CancellationToken cancellationToken)
    {
        var timestamps = new FileTimestamps(TimestampLayout.Embedded, zone, modified);
        var tail = new byte[isCompressed ? 0 : Math.Clamp(file.Stream.Length - SampleBytes, 0, SampleBytes)];
        RandomAccess.Read(file.Stream.SafeFileHandle, tail, file.Stream.Length - tail.Length);
        ReadOnlySpan<byte> sample =
            [.. file.ReadHead(isCompressed, SampleBytes, cancellationToken), .. tail.AsSpan(Math.Max(0, tail.IndexOf((byte)'\n')))];
        var (total, dated, leading, unsupported, lastUs) = (0, 0, 0, 0, 0L);
        foreach (var range in sample.Split((byte)'\n'))
        {
            var line = sample[range];
            if (timestamps.Find(line, out var isLeading) is { } timeUs)
            {
                (total, dated, leading, lastUs) = (total + 1, dated + 1, leading + (isLeading ? 1 : 0), timeUs);
            }
            else if (line is [> (byte)' ', ..])
            {
                // Indented lines, such as those of a stack trace, are not expected to have a timestamp.
                total++;
                unsupported += LogTimestamp.StartsWithTime(line) ? 1 : 0;
            }
        }

        var isStale = !isCompressed && !isRotated && timestamps.ModifiedUs - lastUs > MaxZoneDifferenceUs;
        return timestamps with
        {
            Layout = unsupported > dated ? TimestampLayout.None
                : leading > 0 ? TimestampLayout.Leading
                : dated * 2 >= total && !isStale ? TimestampLayout.Embedded
                : TimestampLayout.None,
        };
    }

    /// <summary>Returns the timestamp of a line in Unix microseconds. A time long after the last write is an expiration date.</summary>
    public long? Find(ReadOnlySpan<byte> line, out bool isLeading)
    {
        isLeading = false;
        return Layout != TimestampLayout.None && LogTimestamp.Find(line, Zone, Modified, out isLeading) is { } timeUs
            && timeUs <= ModifiedUs + MaxZoneDifferenceUs
                ? timeUs
                : null;
    }

    /// <summary>Returns the first timestamp in the complete lines of a block, preferably one that matches the layout.</summary>
    public long? FindFirst(ReadOnlySpan<byte> block)
    {
        long? firstUs = null;
        foreach (var range in block.Split((byte)'\n'))
        {
            if (range.Start.Value > 0 && range.End.Value < block.Length && Find(block[range], out var isLeading) is { } timeUs)
            {
                if (isLeading || Layout != TimestampLayout.Leading)
                {
                    return timeUs;
                }

                firstUs ??= timeUs;
            }
        }

        return firstUs;
    }
}
