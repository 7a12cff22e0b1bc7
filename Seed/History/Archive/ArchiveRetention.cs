namespace ClusterMonitor.Seed.History.Archive;

/// <summary>The retention period of each archive tier.</summary>
/// <param name="Raw">The retention period for full-resolution samples.</param>
/// <param name="Minutes">The retention period for minute rollups.</param>
/// <param name="Hours">The retention period for hourly rollups.</param>
internal sealed record ArchiveRetention(TimeSpan Raw, TimeSpan Minutes, TimeSpan Hours)
{
    /// <summary>
    /// Extra time for which raw samples are kept. This allows a block that arrives at the end of the retention period to be merged into its
    /// hourly row.
    /// </summary>
    private static readonly TimeSpan LateArrivalMargin = TimeSpan.FromHours(1);

    /// <summary>Returns the periods relative to <paramref name="retentionMs"/>. Each tier catches up with a jump separately.</summary>
    public ArchiveRetention RelativeTo(long retentionMs, ClockMonitor clock)
    {
        return new ArchiveRetention(Adjust(Raw), Adjust(Minutes), Adjust(Hours));

        TimeSpan Adjust(TimeSpan period) =>
            period - (clock.GetRetentionTime(period) - DateTimeOffset.FromUnixTimeMilliseconds(retentionMs));
    }

    /// <summary>Returns the time before which raw samples are deleted.</summary>
    public long GetRawCutoffMs(long nowMs) =>
        ArchiveIntervals.Floor(nowMs - (long)(Raw + LateArrivalMargin).TotalMilliseconds, ArchiveIntervals.HourMs);

    /// <summary>Returns the retention cutoff for a tier. Rows that start before the cutoff are deleted.</summary>
    public long GetCutoffMs(ArchiveTier tier, long nowMs) => tier switch
    {
        ArchiveTier.Minutes => nowMs - (long)Minutes.TotalMilliseconds - ArchiveIntervals.GetRowDurationMs(tier),
        ArchiveTier.Hours => nowMs - (long)Hours.TotalMilliseconds - ArchiveIntervals.GetRowDurationMs(tier),
        ArchiveTier.Copies => long.MaxValue,
        _ => GetRawCutoffMs(nowMs),
    };
}
