using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Determines since when a node or check has been up or in an outage. It uses the same intervals and the same tolerance for gaps as
/// <see cref="AvailabilityCalculator.GetOutages"/>, so that the time agrees with the list of outages.
/// </summary>
internal static class StateStartFinder
{
    /// <summary>Returns the start time of the state in effect at <paramref name="timeMs"/>, or null if there is no such state.</summary>
    public static long? Find(AvailabilityHistory history, long timeMs = long.MaxValue)
    {
        var current = history.GetTransitionAt(timeMs);
        if (current?.To is not (AvailabilityUp or AvailabilityUnreachable or AvailabilityDown))
        {
            return current?.TimeMs;
        }

        var currentCategory = AvailabilityCalculator.Categorize(current.To);
        long? startMs = null;
        foreach (var interval in GetIntervalsNewestFirst(history, timeMs))
        {
            var category = AvailabilityCalculator.Categorize(interval.State);
            if (category == UptimeCategory.Unobserved)
            {
                continue;
            }

            if (category != currentCategory || startMs - interval.ToMs > AvailabilityCalculator.MaxGapMs)
            {
                break;
            }

            startMs = interval.FromMs;
            if (history.KnownStateStart is { } known && known.Category == category && startMs == known.TransitionMs)
            {
                // Up and suspect are in the same category, so the search would otherwise visit every transition of a flapping node.
                startMs = known.StartMs;
                break;
            }
        }

        if (timeMs == long.MaxValue && startMs <= current.TimeMs)
        {
            history.KnownStateStart = (current.TimeMs, currentCategory, startMs.Value);
        }

        return startMs ?? current.TimeMs;
    }

    private static IEnumerable<StateInterval> GetIntervalsNewestFirst(AvailabilityHistory history, long timeMs)
    {
        // The end of a range is exclusive, and a transition at the given time is already in effect.
        var toMs = timeMs == long.MaxValue ? timeMs : timeMs + 1;
        while (history.GetTransitionAt(toMs - 1) is { } transition)
        {
            foreach (var interval in history.GetIntervals(transition.TimeMs, toMs).Reverse())
            {
                yield return interval;
            }

            toMs = transition.TimeMs;
        }
    }
}
