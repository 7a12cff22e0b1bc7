using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>Relates the clock of a node, which timestamps its samples, to the clock of the seed.</summary>
internal static class NodeClock
{
    /// <summary>A smaller skew is covered by the lookback period.</summary>
    private const long MaxUncorrectedSkewMs = 7_500;

    /// <summary>Only the current skew is known, so it is not applied to earlier times.</summary>
    private const long MaxAgeMs = 120_000;

    /// <summary>Returns the node's clock minus the seed's in whole sample intervals, or 0 if it needs no correction.</summary>
    public static long GetSkewMs(SeriesTarget target) => Math.Abs(target.ClockSkewMs) > MaxUncorrectedSkewMs
        ? target.ClockSkewMs - (target.ClockSkewMs % SeriesScan.SampleIntervalMs)
        : 0;

    /// <summary>Returns the time to add to a scan so that it finds the current sample, or 0 if the scan is for anything else.</summary>
    public static long GetShiftMs(SeriesScan scan, SeriesTarget target, long nowMs)
    {
        var isSingleInstant = scan is { IsInstant: true, BucketMs: SeriesScan.Raw } && scan.ToMs - scan.FromMs <= SeriesScan.LookbackMs;
        return isSingleInstant && nowMs - scan.ToMs < MaxAgeMs ? GetSkewMs(target) : 0;
    }

    public static SeriesScan Shift(SeriesScan scan, long byMs) => scan with { FromMs = scan.FromMs + byMs, ToMs = scan.ToMs + byMs };

    public static Series Shift(Series series, long byMs) =>
        byMs == 0 ? series : series with { TimesMs = Array.ConvertAll(series.TimesMs.ToArray(), timeMs => timeMs + byMs) };
}
