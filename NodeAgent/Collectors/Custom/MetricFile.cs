using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>Reads a <c>*.prom</c> file in the format of the node_exporter textfile collector.</summary>
internal sealed class MetricFile(string path, IProgramRunner programs)
{
    /// <summary>
    /// The maximum combined size of the large files in a directory. Parsing allocates several times the file size before
    /// <see cref="SeriesBudget"/> trims the result, and that memory is not reclaimed immediately.
    /// </summary>
    public const long MaxDirectoryBytes = 8 << 20;

    // Files up to this size are exempt from the limit so that large files cannot displace them.
    private const int SmallFileThresholdBytes = 32 * 1024;

    private const string BudgetExceededMessage =
        "skipped: files larger than 32 KiB in this directory exceed the combined limit of 8 MiB; remove files or reduce their size";

    private (DateTime Written, long Length, bool IsMatch)? _lastFileState;

    /// <summary>Parses the file if it has changed or <paramref name="force"/> is true; otherwise, returns null.</summary>
    /// <param name="remainingBytes">
    /// The remaining part of <see cref="MaxDirectoryBytes"/> for this scan. Unchanged files also count toward the limit.
    /// </param>
    public CustomMetricSource? Read(bool force, ref long remainingBytes)
    {
        var name = Path.GetFileName(path);
        try
        {
            // Use the handle to get the metadata of a symbolic link's target. FileInfo would describe the link itself.
            using var file = programs.OpenRead(path);
            var length = RandomAccess.GetLength(file);
            var cost = length is > SmallFileThresholdBytes and <= OpenMetricsParser.MaxBytes ? length : 0;
            var stamp = (Written: File.GetLastWriteTimeUtc(file), Length: length, IsMatch: cost <= remainingBytes);
            remainingBytes -= stamp.IsMatch ? cost : 0;
            if (stamp == _lastFileState && !force)
            {
                return null;
            }

            var readAt = new ReadingTime(stamp.Written.Ticks / TimeSpan.TicksPerMillisecond, IsPushed: true);
            var source = stamp.Length > OpenMetricsParser.MaxBytes ? new CustomMetricSource(name, [], OpenMetricsParser.TooLargeMessage)
                : !stamp.IsMatch ? new CustomMetricSource(name, [], BudgetExceededMessage)
                : OpenMetricsParser.Parse(name, ReadAll(file, stamp.Length), readAt, includeTextInErrors: IsWorldReadable(file));
            _lastFileState = stamp;
            return source with { LastWriteTime = stamp.Written };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            _lastFileState = null;
            var error = e is NotSupportedException ? "not a regular file"
                : PathProbe.GetKind(path) == PathKind.Missing ? null // The file was deleted after the directory was listed.
                : FileStamp.FromPath(path).LastWriteTicks <= 0 && PathProbe.GetKind(path) == PathKind.File
                    ? "the symbolic link target is missing or inaccessible"
                : "cannot read the file; check that the agent user has read permission";
            return new CustomMetricSource(name, [], error);
        }
    }

    // Error messages include file contents only if the file is world-readable. A user with write access to the directory could otherwise
    // expose a secret that the agent can read, such as a receiver token, by linking to it.
    private bool IsWorldReadable(SafeFileHandle file) => new FileInfo(path).LinkTarget is null
        && (OperatingSystem.IsWindows() || File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead));

    /// <summary>
    /// Reads until the end of the file or until the size limit is exceeded. The expected length is only a hint because files in /proc
    /// report no length and other files can grow.
    /// </summary>
    private static ReadOnlySpan<byte> ReadAll(SafeFileHandle file, long expectedLength)
    {
        var buffer = new byte[expectedLength + 1];
        var length = 0;
        while (length <= OpenMetricsParser.MaxBytes && RandomAccess.Read(file, buffer.AsSpan(length), length) is > 0 and var bytesRead)
        {
            length += bytesRead;
            if (length == buffer.Length)
            {
                Array.Resize(ref buffer, Math.Clamp(2 * length, 4096, OpenMetricsParser.MaxBytes + 1));
            }
        }

        return buffer.AsSpan(0, length);
    }
}
