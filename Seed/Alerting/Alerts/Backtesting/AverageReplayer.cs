using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Alerts.Backtesting;

/// <summary>
/// Computes the moving average of a rule from the history. Minute rollups are used where the average is far from both thresholds. Raw
/// samples are used elsewhere, as long as they are retained.
/// </summary>
internal sealed class AverageReplayer(ThresholdCondition condition, HistoryRangeReader read)
{
    /// <summary>Returns the time from which the history is needed to fill a window at <paramref name="fromMs"/>.</summary>
    private static long GetWarmUpStartMs(long fromMs, long windowMs) =>
        Math.Max(0, ArchiveIntervals.Floor(fromMs - windowMs, TimeSpan.MillisecondsPerMinute));

    /// <summary>Returns the average after each sample or minute in a range. NaN means that it is unavailable.</summary>
    /// <param name="everySecond">True to use raw samples regardless of the thresholds.</param>
    public IEnumerable<(long TimeMs, long SpanMs, double Value)> Replay(long fromMs, long toMs, bool everySecond)
    {
        var average = new MovingAverage(condition.AverageMs);
        var endMs = ArchiveIntervals.Floor(toMs - 1, TimeSpan.MillisecondsPerHour) + TimeSpan.MillisecondsPerHour;
        var minutes = read(GetWarmUpStartMs(fromMs, condition.AverageMs), endMs, TimeSpan.MillisecondsPerMinute);
        var detailedHours = everySecond ? null : FindDetailedHours(minutes, fromMs);
        foreach (var hour in minutes.GroupBy(minute => ArchiveIntervals.Floor(minute.TimeMs, TimeSpan.MillisecondsPerHour)))
        {
            var isDetailed = detailedHours?.Contains(hour.Key) ?? true;
            var seconds = isDetailed ? read(hour.Key, hour.Key + TimeSpan.MillisecondsPerHour, TimeSpan.MillisecondsPerSecond) : [];
            var spanMs = seconds.Count > 0 ? 0 : TimeSpan.MillisecondsPerMinute - TimeSpan.MillisecondsPerSecond;
            var finest = seconds.Count > 0 ? seconds : hour.AsEnumerable();
            foreach (var point in finest)
            {
                var timeMs = Math.Min(point.TimeMs + spanMs, toMs);
                average.Add(timeMs, point.Mean, point.Count, timeMs - point.TimeMs);
                if (point.TimeMs >= fromMs && point.TimeMs < toMs)
                {
                    yield return (timeMs, timeMs - point.TimeMs, average.Value);
                }
            }
        }
    }

    /// <summary>Returns the hours that contain a window whose average may cross a threshold, or that has a gap.</summary>
    private HashSet<long> FindDetailedHours(IReadOnlyList<HistoryPoint> minutes, long fromMs)
    {
        var hours = new HashSet<long>();
        var windowMs = condition.AverageMs;
        int? lastActive = null;

        // The buckets of longer windows span several minutes, so raw samples would add little precision.
        for (var i = minutes.Count(minute => minute.TimeMs < fromMs); i < minutes.Count && windowMs <= TimeSpan.MillisecondsPerHour; i++)
        {
            var min = double.PositiveInfinity;
            var max = double.NegativeInfinity;
            var sum = 0.0;
            var count = 0L;
            var first = i;
            for (var j = i; j >= 0 && minutes[j].TimeMs + TimeSpan.MillisecondsPerMinute > minutes[i].TimeMs - windowMs; j--)
            {
                min = Math.Min(min, minutes[j].Min);
                max = Math.Max(max, minutes[j].Max);
                sum += minutes[j].Mean * minutes[j].Count;
                count += minutes[j].Count;
                first = j;
            }

            // A window that ends in this minute omits at most two minutes and one bucket of these samples.
            var sampledMs = count * TimeSpan.MillisecondsPerSecond;
            var error = (max - min) * Math.Min(1, ((2.0 * TimeSpan.MillisecondsPerMinute) + (windowMs / 30.0)) / sampledMs);
            var low = Math.Max(min, (sum / count) - error);
            var high = Math.Min(max, (sum / count) + error);
            var isClear = condition.Evaluate(low, wasTrue: true) is false && condition.Evaluate(high, wasTrue: true) is false;
            var isTrue = condition.Evaluate(low, wasTrue: false) is true && condition.Evaluate(high, wasTrue: false) is true;
            var isComplete = sampledMs >= minutes[i].TimeMs + TimeSpan.MillisecondsPerMinute - minutes[first].TimeMs && first > 0;
            if (!isClear)
            {
                lastActive = i;
            }

            // After a gap, an open alert resolves as soon as the window is available again.
            if (isClear ? first <= lastActive + 1 : !(isTrue && isComplete))
            {
                hours.Add(ArchiveIntervals.Floor(minutes[first].TimeMs, TimeSpan.MillisecondsPerHour));
                hours.Add(ArchiveIntervals.Floor(minutes[i].TimeMs, TimeSpan.MillisecondsPerHour));
            }
        }

        return hours;
    }
}
