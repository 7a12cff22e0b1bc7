using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>A <c>*.prom</c> file, in the format of node_exporter's textfile collector.</summary>
internal sealed class MetricFile(string path, ILocalPrograms programs)
{
    /// <summary>
    /// The total size of a folder's large files. Parsing allocates many times a file's size before <see cref="SeriesBudget"/> trims the
    /// result, and the garbage collector frees that late.
    /// </summary>
    public const long MaxFolderBytes = 8 << 20;

    // Files up to this size are exempt, so that large files cannot crowd them out.
    private const int SmallFileBytes = 32 * 1024;

    private const string OverBudget = "skipped: the files above 32 KiB in its folder exceed 8 MiB in total; remove or shrink some";

    private (DateTime Written, long Length, bool Fits)? _stamp;

    /// <summary>Parses the file if it has changed, or if <paramref name="force"/> is set. Otherwise returns null.</summary>
    /// <param name="budget">What remains of <see cref="MaxFolderBytes"/> in this scan. An unchanged file is charged too.</param>
    public CustomMetricSource? Read(bool force, ref long budget)
    {
        var name = Path.GetFileName(path);
        try
        {
            // The handle describes the target of a symbolic link; FileInfo would describe the link.
            using var file = programs.Open(path);
            var length = RandomAccess.GetLength(file);
            var cost = length is > SmallFileBytes and <= OpenMetricsText.MostBytes ? length : 0;
            var stamp = (Written: File.GetLastWriteTimeUtc(file), Length: length, Fits: cost <= budget);
            budget -= stamp.Fits ? cost : 0;
            if (stamp == _stamp && !force)
            {
                return null;
            }

            var readAt = new ReadingTime(stamp.Written.Ticks / TimeSpan.TicksPerMillisecond, IsPushed: true);
            var source = stamp.Length > OpenMetricsText.MostBytes ? new CustomMetricSource(name, [], OpenMetricsText.TooLarge)
                : !stamp.Fits ? new CustomMetricSource(name, [], OverBudget)
                : OpenMetricsText.Read(name, ReadAll(file, stamp.Length), readAt, quotesText: IsPublic(file));
            _stamp = stamp;
            return source with { WrittenAt = stamp.Written };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            _stamp = null;
            var error = e is NotSupportedException ? "it is no file"
                : !File.Exists(path) ? null // removed since the folder was listed
                : FileStamp.Of(path) == default ? "it is a symbolic link whose target is missing or not accessible"
                : "it can't be read: may the agent's user do so?";
            return new CustomMetricSource(name, [], error);
        }
    }

    // A user who can write to the folder can link to any file that the agent's user can read, such as a receiver's token.
    private bool IsPublic(SafeFileHandle file) => new FileInfo(path).LinkTarget is null
        && (OperatingSystem.IsWindows() || File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead));

    /// <summary>Stops past the size limit. The expected length is only a hint: devices have none, and a file may grow.</summary>
    private static ReadOnlySpan<byte> ReadAll(SafeFileHandle file, long expected)
    {
        var buffer = new byte[expected + 1];
        var length = 0;
        while (length <= OpenMetricsText.MostBytes && RandomAccess.Read(file, buffer.AsSpan(length), length) is > 0 and var read)
        {
            length += read;
            if (length == buffer.Length)
            {
                Array.Resize(ref buffer, Math.Clamp(2 * length, 4096, OpenMetricsText.MostBytes + 1));
            }
        }

        return buffer.AsSpan(0, length);
    }
}
