using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>
/// Ends the series of a node that has failed or shut down with its last sample. Other gaps are covered by the lookback period, because the
/// samples of a running node can be late or downsampled.
/// </summary>
internal static class Departures
{
    /// <summary>The longest time between the last sample of a node and the detection of its failure.</summary>
    private const long MaxDetectionMs = 30_000;

    /// <summary>Allows for the jitter of the sample times.</summary>
    private const long MaxIntervalMs = 2 * SeriesScan.SampleIntervalMs;

    /// <summary>Returns whether the node departed between two consecutive samples.</summary>
    /// <param name="nextMs">The time of the next sample, or <see cref="long.MaxValue"/> if there is none.</param>
    public static bool IsBetween(SeriesTarget target, long sampleMs, long nextMs)
    {
        if (nextMs - MaxIntervalMs <= sampleMs)
        {
            return false;
        }

        var index = Array.BinarySearch(target.DeparturesMs, sampleMs - target.ClockSkewMs - SeriesScan.SampleIntervalMs);
        if (index < 0)
        {
            index = ~index;
        }

        return index < target.DeparturesMs.Length
            && target.DeparturesMs[index] + target.ClockSkewMs < Math.Min(nextMs, sampleMs + MaxDetectionMs);
    }

    /// <summary>Adds a stale marker after the last raw sample before each departure.</summary>
    public static Series AddStaleMarkers(Series series, SeriesTarget target)
    {
        var samplesMs = series.TimesMs.Span;
        List<long>? times = null;
        List<double>? values = null;
        for (var i = samplesMs.Length - 1; i >= 0; i--)
        {
            if (IsBetween(target, samplesMs[i], i + 1 < samplesMs.Length ? samplesMs[i + 1] : long.MaxValue))
            {
                times ??= [.. samplesMs];
                values ??= [.. series.Values.Span];
                times.Insert(i + 1, samplesMs[i] + SeriesScan.SampleIntervalMs);
                values.Insert(i + 1, Series.StaleMarker);
            }
        }

        return times is null ? series : series with { TimesMs = times.ToArray(), Values = values!.ToArray() };
    }
}
