using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>The last values that a node reported in a window.</summary>
/// <param name="stepCount">The number of steps to use, counted back from the last one with data.</param>
internal sealed class LatestValues(NodeExtrema history, int stepCount = 1)
{
    private const long FineStepMs = 5_000;

    /// <summary>A node that has failed sent its last values some time before its alert fired.</summary>
    private const long LookbackMs = 120_000;

    /// <summary>Uses short steps, because a minute includes spikes that are over. The last step can be almost empty.</summary>
    public static LatestValues Read(NodeHistoryReader reader, long atMs, CancellationToken cancellationToken)
    {
        var toMs = ArchiveIntervals.Floor(atMs, FineStepMs) + FineStepMs;
        var range = new HistoryRange(toMs - LookbackMs, toMs, FineStepMs);
        return new LatestValues(reader.ReadExtrema(range, ChangeMetrics.IsRead, cancellationToken), stepCount: 2);
    }

    /// <summary>Returns false if the series is back in its usual range or is no longer reported.</summary>
    public bool IsStillChanged(ChangedSeries change)
    {
        if (history.Series.FirstOrDefault(series => series.Metric == change.Metric) is not { } series)
        {
            return false;
        }

        var endStep = history.GetStep(history.EndMs);
        var values = (change.Score.IsIncrease ? series.Max : series.Min)[Math.Max(0, endStep - stepCount)..endStep];
        return values.Any(value => change.Score.IsChanged(value, ChangeMetrics.GetMinChange(change.Metric)));
    }
}
