using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>The history of a node, split into a baseline and the window that is compared with it.</summary>
/// <param name="FromMs">The start of the window, aligned to a step.</param>
internal sealed record ChangeWindow(NodeExtrema History, long FromMs)
{
    public const long MaxBaselineMs = 4 * ArchiveIntervals.HourMs;
    public const long MinBaselineMs = 30_000;
    public const long FineStepMs = 5_000;

    /// <summary>A shorter history has too few one-minute steps to split, so it is read in steps of <see cref="FineStepMs"/>.</summary>
    private const long ShortHistoryMs = 10 * ArchiveIntervals.MinuteMs;

    public int FirstStep => History.GetStep(FromMs);

    public bool HasSamples => History.EndMs > FromMs;

    /// <summary>The amount of history before the window, excluding gaps.</summary>
    public long BaselineMs { get; } = History.Range.StepMs
        * Enumerable.Range(0, History.GetStep(FromMs)).Count(step => History.Series.Any(s => !double.IsNaN(s.Max[step])));

    public bool CanCompare => HasSamples && BaselineMs >= MinBaselineMs;

    /// <summary>Returns the minute-aligned range that covers a window and its baseline.</summary>
    public static HistoryRange GetRange(long fromMs, long atMs) => Align(fromMs - MaxBaselineMs, atMs, ArchiveIntervals.MinuteMs);

    public static ChangeWindow Read(
        NodeHistoryReader reader, long fromMs, long atMs, Func<MetricDescriptor, bool> include, CancellationToken cancellationToken)
    {
        var history = reader.ReadExtrema(GetRange(fromMs, atMs), include, cancellationToken);
        if (history.Series.Count > 0 && atMs - history.FirstMs < ShortHistoryMs
            && reader.ReadExtrema(Align(history.FirstMs, atMs, FineStepMs), include, cancellationToken) is { Series.Count: > 0 } detailed)
        {
            history = detailed;
        }

        return Split(history, fromMs, atMs);
    }

    /// <summary>Shortens the window if necessary, so that the baseline has ten minutes or half of the history.</summary>
    public static ChangeWindow Split(NodeExtrema history, long fromMs, long atMs)
    {
        var earliestMs = history.FirstMs + Math.Min(ShortHistoryMs, (Math.Min(atMs, history.EndMs) - history.FirstMs) / 2);
        return new ChangeWindow(
            history, ArchiveIntervals.Floor(history.Series.Count > 0 ? Math.Max(fromMs, earliestMs) : fromMs, history.Range.StepMs));
    }

    public static HistoryRange Align(long fromMs, long atMs, long stepMs) =>
        new(ArchiveIntervals.Floor(fromMs, stepMs), ArchiveIntervals.Floor(atMs, stepMs) + stepMs, stepMs);
}
