namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="Bytes">The lowest value in the step that starts at the time, which short peaks do not affect.</param>
internal readonly record struct MemoryPoint(long TimeMs, double Bytes);

/// <summary>Distinguishes a leak from a jump, a warm-up and a sawtooth: a leak grows in every part of its period.</summary>
internal static class SteadyGrowth
{
    private const int PartCount = 4;

    /// <summary>The least growth in each part, relative to the mean of the parts.</summary>
    private const double MinPartShare = 0.4;

    /// <summary>A larger decrease, relative to the growth, is a restart or a release of memory.</summary>
    private const double MaxDropShare = 0.25;

    private const long MinDurationMs = 3 * TimeSpan.MillisecondsPerMinute;
    private const double MinGrowthBytes = 20 << 20;
    private const double MinRelativeGrowth = 0.1;

    // Most programs grow somewhat for a few minutes after they start or when their load rises.
    private const long ShortDurationMs = 30 * TimeSpan.MillisecondsPerMinute;
    private const double MinRelativeShortGrowth = 0.5;

    /// <summary>Returns the index at which the longest steady growth up to the last point began, or null if there is none.</summary>
    /// <param name="points">The points in chronological order, without those that were not measured.</param>
    public static int? FindStart(ReadOnlySpan<MemoryPoint> points)
    {
        int? start = null;
        var lowestLater = points[^1].Bytes;
        var largestDrop = 0.0;
        var longestGapMs = 0L;
        for (var i = points.Length - 2; i >= 0; i--)
        {
            largestDrop = Math.Max(largestDrop, points[i].Bytes - lowestLater);
            lowestLater = Math.Min(lowestLater, points[i].Bytes);
            longestGapMs = Math.Max(longestGapMs, points[i + 1].TimeMs - points[i].TimeMs);
            if (IsSteady(points[i..], largestDrop, longestGapMs))
            {
                start = i + FindOnset(points[i..], largestDrop);
            }
        }

        return start;
    }

    private static bool IsSteady(ReadOnlySpan<MemoryPoint> points, double largestDrop, long longestGapMs)
    {
        var first = points[0];
        var growth = points[^1].Bytes - first.Bytes;
        var durationMs = points[^1].TimeMs - first.TimeMs;
        var minGrowth = Math.Max(MinGrowthBytes, first.Bytes * (durationMs < ShortDurationMs ? MinRelativeShortGrowth : MinRelativeGrowth));

        // Interpolation would turn a jump during a long gap into growth.
        if (durationMs < MinDurationMs || growth < minGrowth || largestDrop > growth * MaxDropShare || longestGapMs > durationMs / 2)
        {
            return false;
        }

        var previous = first.Bytes;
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

    private static double Interpolate(ReadOnlySpan<MemoryPoint> points, long timeMs)
    {
        var index = 1;
        while (points[index].TimeMs < timeMs)
        {
            index++;
        }

        var (before, after) = (points[index - 1], points[index]);
        return double.Lerp(before.Bytes, after.Bytes, (double)(timeMs - before.TimeMs) / (after.TimeMs - before.TimeMs));
    }

    /// <summary>The first part can begin before the growth, so this returns the last point that is still at the initial level.</summary>
    /// <param name="largestDrop">An estimate of the noise.</param>
    private static int FindOnset(ReadOnlySpan<MemoryPoint> points, double largestDrop)
    {
        var level = points[0].Bytes + Math.Max(largestDrop / 2, 0.002 * (points[^1].Bytes - points[0].Bytes));
        var onset = points.Length - 1;
        while (points[onset].Bytes > level)
        {
            onset--;
        }

        return onset;
    }
}
