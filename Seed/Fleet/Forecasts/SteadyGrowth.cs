namespace ClusterMonitor.Seed.Fleet.Forecasts;

/// <summary>Distinguishes a leak from a jump, a warm-up and a sawtooth: a leak grows in every part of its period.</summary>
internal static class SteadyGrowth
{
    private const int PartCount = 4;

    /// <summary>The least growth in each part, relative to the mean of the parts.</summary>
    private const double MinPartShare = 0.4;

    /// <summary>A larger decrease, relative to the growth, is a restart or a cleanup.</summary>
    private const double MaxDropShare = 0.25;

    private const long MinDurationMs = 3 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Returns the index at which the longest steady growth up to the last point began, or null if there is none.</summary>
    /// <param name="points">The points in chronological order, without those that were not measured.</param>
    /// <param name="getMinGrowth">Returns the smallest growth that counts for an initial value and a duration in milliseconds.</param>
    public static int? FindStart(ReadOnlySpan<GrowthPoint> points, Func<double, long, double> getMinGrowth)
    {
        int? start = null;
        var lowestLater = points[^1].Value;
        var largestDrop = 0.0;
        var longestGapMs = 0L;
        for (var i = points.Length - 2; i >= 0; i--)
        {
            largestDrop = Math.Max(largestDrop, points[i].Value - lowestLater);
            lowestLater = Math.Min(lowestLater, points[i].Value);
            longestGapMs = Math.Max(longestGapMs, points[i + 1].TimeMs - points[i].TimeMs);
            var minGrowth = getMinGrowth(points[i].Value, points[^1].TimeMs - points[i].TimeMs);
            if (IsSteady(points[i..], minGrowth, largestDrop, longestGapMs))
            {
                start = i + FindOnset(points[i..], largestDrop);
            }
        }

        return start;
    }

    private static bool IsSteady(ReadOnlySpan<GrowthPoint> points, double minGrowth, double largestDrop, long longestGapMs)
    {
        var first = points[0];
        var growth = points[^1].Value - first.Value;
        var durationMs = points[^1].TimeMs - first.TimeMs;

        // Interpolation would turn a jump during a long gap into growth.
        if (durationMs < MinDurationMs || growth < minGrowth || largestDrop > growth * MaxDropShare || longestGapMs > durationMs / 2)
        {
            return false;
        }

        var previous = first.Value;
        for (var part = 1; part <= PartCount; part++)
        {
            var value = Interpolate(points, first.TimeMs + (durationMs * part / PartCount));
            if (value - previous < MinPartShare * growth / PartCount)
            {
                return false;
            }

            previous = value;
        }

        return true;
    }

    private static double Interpolate(ReadOnlySpan<GrowthPoint> points, long timeMs)
    {
        var index = 1;
        while (points[index].TimeMs < timeMs)
        {
            index++;
        }

        var (before, after) = (points[index - 1], points[index]);
        return double.Lerp(before.Value, after.Value, (double)(timeMs - before.TimeMs) / (after.TimeMs - before.TimeMs));
    }

    /// <summary>The first part can begin before the growth, so this returns the last point that is still at the initial level.</summary>
    /// <param name="largestDrop">An estimate of the noise.</param>
    private static int FindOnset(ReadOnlySpan<GrowthPoint> points, double largestDrop)
    {
        var level = points[0].Value + Math.Max(largestDrop / 2, 0.002 * (points[^1].Value - points[0].Value));
        var onset = points.Length - 1;
        while (points[onset].Value > level)
        {
            onset--;
        }

        return onset;
    }
}
