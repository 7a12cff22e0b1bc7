namespace ClusterMonitor.Seed.Metrics.Archive;

/// <summary>A journal block or an archived run that is decoded on demand. An hour of 2,000 decoded metrics takes 58 MB.</summary>
/// <param name="decode">Returns the samples, or null if they must be skipped.</param>
internal sealed class EncodedRun(long firstMs, long lastMs, int columnCount, Func<SampleRun?> decode)
{
    private readonly int _columnCount = columnCount;
    private SampleRun? _decoded;

    /// <summary>
    /// Merges one hour in consecutive windows of whole minutes, and yields the runs of each window. Only the sources that overlap the
    /// current window are held in decoded form.
    /// </summary>
    /// <param name="maxValues">The number of values that a window should not exceed, at one sample per second.</param>
    public static IEnumerable<List<SampleRun>> MergeHour(
        long hourMs, IReadOnlyList<EncodedRun> archived, IReadOnlyList<EncodedRun> blocks, int maxValues)
    {
        var columnCount = archived.Concat(blocks).Select(r => r._columnCount).Append(1).Max();
        var windowMs = Math.Max(1, maxValues / (60L * columnCount)) * ArchiveIntervals.MinuteMs;
        for (var fromMs = hourMs; fromMs < hourMs + ArchiveIntervals.HourMs; fromMs += windowMs)
        {
            var toMs = Math.Min(fromMs + windowMs, hourMs + ArchiveIntervals.HourMs);
            yield return SampleRun.Merge(Decode(archived, fromMs, toMs), Decode(blocks, fromMs, toMs), fromMs, toMs);
        }
    }

    private static List<SampleRun> Decode(IReadOnlyList<EncodedRun> runs, long fromMs, long toMs) =>
        [.. runs.Select(r => r.Decode(fromMs, toMs)).OfType<SampleRun>()];

    private SampleRun? Decode(long fromMs, long toMs)
    {
        var run = firstMs < toMs && lastMs >= fromMs ? _decoded ?? decode() : null;
        _decoded = lastMs >= toMs ? run : null;
        return run;
    }
}
