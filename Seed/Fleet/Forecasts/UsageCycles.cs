using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Forecasts;

/// <summary>Recognizes growth of a file system that is regularly released again, such as that of a rotated log or a nightly dump.</summary>
internal static class UsageCycles
{
    /// <summary>A single release can be a manual cleanup.</summary>
    private const int MinCycles = 2;

    /// <summary>The share by which cycles can differ in their height and depth.</summary>
    private const double Tolerance = 0.25;

    /// <summary>A cycle that ended at this utilization may have ended only because the file system was full.</summary>
    private const double MaxPeak = 0.97;

    /// <summary>A cycle has stopped rising at this share of its height.</summary>
    private const double RiseShare = 0.9;

    /// <summary>The least rise time of a cycle, relative to the growth. It excludes the lowest and highest parts of the cycle.</summary>
    private const double MinRelativeRiseTime = 0.5;

    /// <summary>Returns whether the usage has repeatedly risen for as long as now and fallen back, and has been about as high.</summary>
    /// <param name="history">The utilization from 0 to 1, in time order.</param>
    public static bool Explain(IReadOnlyList<HistoryPoint> history, Growth growth)
    {
        var minRiseMs = MinRelativeRiseTime * growth.DurationMs;
        var minPeak = growth.Last.Value - (Tolerance * Math.Min(growth.Amount, 1 - growth.Last.Value));

        // If the rest of the file system grows too, older cycles are lower, so only one of them has to match completely.
        var cycles = FindCycles(history, level: growth.First.Value + (Tolerance * growth.Amount))
            .Where(cycle => cycle.Peak < MaxPeak && cycle.Peak >= growth.Last.Value - (growth.Amount / 2) && cycle.RiseMs >= minRiseMs / 2)
            .ToList();
        return cycles.Count >= MinCycles && cycles.Exists(cycle => cycle.Peak >= minPeak && cycle.RiseMs >= minRiseMs);
    }

    /// <summary>Returns the periods in which the usage rose above a level and then lost most of the excess.</summary>
    private static IEnumerable<Cycle> FindCycles(IReadOnlyList<HistoryPoint> history, double level)
    {
        int? first = null;
        var peak = level;
        for (var i = 0; i < history.Count - 1; i++)
        {
            var isReleased = history[i].Min <= level + (Tolerance * (peak - level));
            peak = Math.Max(peak, history[i].Max);
            if (first is { } start && isReleased)
            {
                yield return new Cycle(peak, GetRiseMs(history, start, level + (RiseShare * (peak - level))));
                first = null;
                peak = level;
            }
            else if (peak > level)
            {
                first ??= i;
            }
        }
    }

    /// <summary>Returns the time from a point until the end of the first step that reaches a level.</summary>
    private static long GetRiseMs(IReadOnlyList<HistoryPoint> history, int start, double level)
    {
        var end = start;
        while (history[end].Max < level)
        {
            end++;
        }

        return history[end + 1].TimeMs - history[start].TimeMs;
    }

    private readonly record struct Cycle(double Peak, long RiseMs);
}
