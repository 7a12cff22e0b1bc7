using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Metrics.Selection;

/// <summary>
/// Describes the points to read for a selector: those with a time in (<paramref name="FromMs"/>, <paramref name="ToMs"/>]. A bucket has
/// the time of its end. If <paramref name="ToMs"/> is inside a bucket, that bucket ends there.
/// </summary>
/// <param name="BucketMs">The bucket size, or <see cref="Raw"/>.</param>
/// <param name="FromMs">A multiple of the bucket size.</param>
internal sealed record SeriesScan(
    ImmutableArray<LabelMatcher> Matchers, SampleAggregation Aggregation, long BucketMs, long FromMs, long ToMs)
{
    public const long Raw = 1;

    /// <summary>How long a sample remains current. It must exceed the 10 s between the samples of a downsampled outbox.</summary>
    public const long LookbackMs = 15_000;

    /// <summary>The number of archive rows above which the next tier is used. Reading this many takes about ten seconds.</summary>
    private const long MaxRows = 50_000;

    /// <summary>A window that spans this many buckets is changed by at most 3% when it is rounded.</summary>
    private const long MinBucketsPerWindow = 30;

    private static readonly long[] BucketSizes = [Raw, 15_000, ArchiveIntervals.MinuteMs, ArchiveIntervals.HourMs];

    public ArchiveTier Tier => BucketMs switch
    {
        ArchiveIntervals.HourMs => ArchiveTier.Hours,
        ArchiveIntervals.MinuteMs => ArchiveTier.Minutes,
        _ => ArchiveTier.RawDetail,
    };

    /// <summary>Gets the bucket size of the next tier.</summary>
    public long CoarserBucketMs => Tier == ArchiveTier.RawDetail ? ArchiveIntervals.MinuteMs : ArchiveIntervals.HourMs;

    /// <summary>Gets 1 for rollups, which exclude their end, and 0 for other buckets, which include it as PromQL windows do.</summary>
    private long EndOffsetMs => Tier == ArchiveTier.RawDetail ? 0 : 1;

    /// <summary>Uses the largest bucket that fits in both the step and the window, or 30 times in the window.</summary>
    public static long SelectBucketMs(SeriesSelector selector)
    {
        var fitMs = selector.RangeMs == 0 ? selector.StepMs
            : Math.Max(Math.Min(selector.StepMs, selector.RangeMs), selector.RangeMs / MinBucketsPerWindow);
        return selector.Aggregation == SampleAggregation.None ? Raw : BucketSizes.Last(size => size <= Math.Max(fitMs, Raw));
    }

    /// <summary>Returns the lookback period of an instant selector, or the window of a range selector in whole buckets.</summary>
    public static long GetWindowMs(SeriesSelector selector, long bucketMs) => selector.RangeMs == 0
        ? Math.Max(LookbackMs, bucketMs)
        : Math.Max(1, (selector.RangeMs + (bucketMs / 2)) / bucketMs) * bucketMs;

    public static SeriesScan Create(SeriesSelector selector, long bucketMs)
    {
        var lastMs = selector.StepMs == 0 ? selector.EndMs : selector.EndMs - ((selector.EndMs - selector.StartMs) % selector.StepMs);
        var fromMs = ArchiveIntervals.Floor(Math.Max(0, selector.StartMs - GetWindowMs(selector, bucketMs)), bucketMs);
        var aggregation = selector.Aggregation switch
        {
            SampleAggregation.Rate or SampleAggregation.LastRate => SampleAggregation.Rate,
            _ when bucketMs == Raw => SampleAggregation.Last,
            SampleAggregation.None => SampleAggregation.Mean,
            var other => other,
        };
        return new SeriesScan(selector.Matchers, aggregation, bucketMs, fromMs, Math.Max(fromMs, lastMs));
    }

    public bool ReadsTooManyRows(int nodeCount) =>
        Tier != ArchiveTier.Hours && (ToMs - FromMs) / ArchiveIntervals.GetRowDurationMs(Tier) * nodeCount > MaxRows;

    /// <summary>Returns the end of the bucket that contains a sample.</summary>
    public long GetBucketEndMs(long sampleMs) => ArchiveIntervals.Floor(sampleMs + EndOffsetMs - 1, BucketMs) + BucketMs;

    /// <summary>Returns the earliest sample time of the bucket that follows a bucket boundary.</summary>
    public long GetFirstSampleMs(long boundaryMs) => boundaryMs + 1 - EndOffsetMs;
}
