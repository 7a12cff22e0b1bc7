namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Detects a log whose timestamps have no UTC offset and are not in the time zone of the node.</summary>
internal static class TimeZoneMismatch
{
    private const int TailBytes = 8 * 1024;

    /// <summary>The difference between UTC-12 and UTC+14.</summary>
    private const int MaxDifferenceMinutes = 26 * 60;

    /// <summary>Tolerance for buffered writes. Larger values cause more false positives for files modified without a new line.</summary>
    private const int ToleranceSeconds = 10;

    /// <summary>A time zone with an offset that no real zone uses. Only timestamps without an offset parse differently in it.</summary>
    private static readonly TimeZoneInfo ProbeZone = TimeZoneInfo.CreateCustomTimeZone("probe", TimeSpan.FromMinutes(1), null, null);

    /// <summary>Compares the timestamp of the last line with the file's modification time.</summary>
    /// <returns>A description of the mismatch, such as "2h ahead of", or <see langword="null"/> if none is detected.</returns>
    public static string? Detect(LogFile file, long length, TimeZoneInfo zone, DateTimeOffset modified)
    {
        Span<byte> buffer = stackalloc byte[(int)Math.Min(length, TailBytes)];
        var tail = buffer[..RandomAccess.Read(file.Stream.SafeFileHandle, buffer, length - buffer.Length)].TrimEnd((byte)'\n');
        var lineStart = tail.LastIndexOf((byte)'\n') + 1;
        var line = tail[lineStart..];
        if ((lineStart == 0 && length > TailBytes)
            || LogTimestamp.Find(line, zone, modified) is not { } timeUs
            || LogTimestamp.Find(line, ProbeZone, modified) == timeUs)
        {
            return null;
        }

        var seconds = (timeUs - LogTimestamp.ToMicroseconds(modified)) / 1e6;
        var minutes = Math.Round(seconds / (30 * 60)) * 30;
        return Math.Abs(minutes) is > 0 and <= MaxDifferenceMinutes && Math.Abs(seconds - (minutes * 60)) <= ToleranceSeconds
            ? string.Create(CultureInfo.InvariantCulture, $"{Math.Abs(minutes) / 60}h {(minutes > 0 ? "ahead of" : "behind")}")
            : null;
    }
}
