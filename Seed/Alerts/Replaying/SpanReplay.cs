using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts.Replaying;

/// <summary>The values of a check in steps of an hour, a minute or a second, in order of time and without empty steps.</summary>
internal delegate IReadOnlyList<HistoryPoint> SpanReader(long fromMs, long toMs, long stepMs);

/// <summary>
/// Replays a rule over a long time without reading each second. If the minimum and the maximum of an hour give the same result for a
/// condition, so does everything between them; only where they don't, its minutes are read, and then the seconds of undecided minutes.
/// Pure.
/// </summary>
/// <param name="read">Reads a span; finer steps take longer.</param>
internal sealed class SpanReplay(Rule rule, SpanReader read)
{
    /// <summary>After a longer gap, a condition in progress starts over.</summary>
    private const long LostAfterMs = 15_000;

    private const long SecondMs = 1_000;

    private long _heardMs = long.MinValue;

    public Replay Replay { get; } = new(rule);

    public void Descend(long fromMs, long toMs)
    {
        if (rule.TrendOverMs is not null)
        {
            // A line through hours is none through seconds.
            Feed(read(fromMs, toMs, ArchiveTimes.MinuteMs), ArchiveTimes.MinuteMs);
            return;
        }

        var hours = read(fromMs, toMs, ArchiveTimes.HourMs);
        IReadOnlyList<HistoryPoint>? minutes = null;
        for (var i = 0; i < hours.Count; i++)
        {
            if (!Passes(hours, i, ArchiveTimes.HourMs))
            {
                minutes ??= read(hours[i].TimeMs, toMs, ArchiveTimes.MinuteMs);
                Descend(minutes, hours[i].TimeMs);
            }
        }
    }

    public void Look(long fromMs, long toMs) => Feed(read(fromMs, toMs, SecondMs), SecondMs);

    private void Descend(IReadOnlyList<HistoryPoint> minutes, long hourMs)
    {
        var hourEndMs = hourMs + ArchiveTimes.HourMs;
        IReadOnlyList<HistoryPoint>? seconds = null;
        for (var i = FirstAt(minutes, hourMs); i < minutes.Count && minutes[i].TimeMs < hourEndMs; i++)
        {
            if (!Passes(minutes, i, ArchiveTimes.MinuteMs))
            {
                seconds ??= read(hourMs, hourEndMs, SecondMs);
                var first = FirstAt(seconds, minutes[i].TimeMs);
                Feed(seconds.Skip(first).Take(FirstAt(seconds, minutes[i].TimeMs + ArchiveTimes.MinuteMs) - first), SecondMs);
            }
        }
    }

    private static int FirstAt(IReadOnlyList<HistoryPoint> points, long timeMs)
    {
        var low = 0;
        var high = points.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = points[middle].TimeMs < timeMs ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void Feed(IEnumerable<HistoryPoint> points, long stepMs)
    {
        foreach (var point in points)
        {
            Hear(point.TimeMs, stepMs);
            Replay.Add(point.TimeMs, point.Mean);
        }
    }

    /// <summary>Whether a span is decided without finer steps.</summary>
    private bool Passes(IReadOnlyList<HistoryPoint> spans, int at, long spanMs)
    {
        var span = spans[at];
        var least = Replay.Test(span.Min);
        var most = Replay.Test(span.Max);
        var isWhole = span.Count >= spanMs / SecondMs;
        if (least == most && rule.Condition is ColumnCondition && (isWhole || (least is false && Replay.IsClear)))
        {
            Hear(span.TimeMs, spanMs);
            Replay.Add(span.TimeMs, span.Mean);
            return true;
        }

        if (Replay.IsClear && !MayFire(spans, at, spanMs))
        {
            Hear(span.TimeMs, spanMs);
            return true;
        }

        return false;
    }

    /// <summary>Whether the condition, if it becomes true within a span, can stay so for as long as the rule wants.</summary>
    private bool MayFire(IReadOnlyList<HistoryPoint> spans, int at, long spanMs)
    {
        if (rule.Condition is not ThresholdCondition threshold)
        {
            return true;
        }

        var trueMs = 0L;
        for (var i = at; i < spans.Count; i++)
        {
            var span = spans[i];
            if (i > at && span.TimeMs - spans[i - 1].TimeMs > spanMs + LostAfterMs)
            {
                return false;
            }

            trueMs += LongestMs(threshold, span, spanMs);
            if (trueMs >= rule.ForMs)
            {
                return true;
            }

            if (i > at && threshold.Test(threshold.Above ? span.Min : span.Max, wasTrue: true) is false)
            {
                // At some second in here it ended.
                return false;
            }
        }

        // The values after these are not known here.
        return true;
    }

    /// <summary>
    /// For how long at most a condition is true in a span. If k of n values are past the limit c where it ends and none is below the least,
    /// their mean is at least (k c + (n - k) least) / n; so k is at most n (mean - least) / (c - least).
    /// </summary>
    private static long LongestMs(ThresholdCondition threshold, in HistoryPoint span, long spanMs)
    {
        var (least, most, mean, end) = threshold.Above
            ? (span.Min, span.Max, span.Mean, threshold.Clear)
            : (-span.Max, -span.Min, -span.Mean, -threshold.Clear);
        if (most <= end)
        {
            return 0;
        }

        if (least > end || end - least <= 0)
        {
            return spanMs;
        }

        // One more, for what was lost in rounding.
        var trueValues = Math.Min(span.Count, (span.Count * (mean - least) / (end - least)) + 1);
        return Math.Clamp(spanMs - ((long)(span.Count - trueValues) * SecondMs), 0, spanMs);
    }

    /// <summary>Something is known of a span; if nothing was for long before it, that counts as silence.</summary>
    private void Hear(long timeMs, long spanMs)
    {
        if (_heardMs != long.MinValue && timeMs - _heardMs > LostAfterMs)
        {
            Replay.Lose(_heardMs);
        }

        _heardMs = timeMs + spanMs;
    }
}
