using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>Determines when a check entered its state, accounting for monitoring gaps such as seed restarts.</summary>
internal static class StateStartFinder
{
    /// <summary>The maximum seed downtime for which a state change during the gap is attributed to the end of the gap.</summary>
    private const long ToleranceMs = 60_000;

    /// <summary>Returns the start time of the state in effect at <paramref name="timeMs"/>, or null if it is unknown.</summary>
    public static long? Find(AvailabilityHistory history, long timeMs = long.MaxValue)
    {
        var transitions = history.Transitions;
        var index = transitions.Count - 1;
        while (index >= 0 && transitions[index].TimeMs > timeMs)
        {
            index--;
        }

        while (index >= 0 && transitions[index] is { From: AvailabilityUnknown } change)
        {
            if (index == 0)
            {
                // Compaction has removed the state before the gap.
                return null;
            }

            var gap = transitions[index - 1];
            var downtime = history.GetIntervals(gap.TimeMs, change.TimeMs).Where(i => i.State == AvailabilityDown).ToList();
            if (change.To == AvailabilityUp && downtime.Count > 0)
            {
                return downtime[^1].ToMs;
            }

            var gapMs = change.TimeMs - gap.TimeMs;
            if (gap.From == change.To && gapMs <= AvailabilityCalculator.MaxGapMs)
            {
                index -= 2;
                continue;
            }

            if (gap.From == AvailabilityUp && change.To == AvailabilityDown && downtime.Count > 0)
            {
                return AvailabilityCalculator.GetOutages(history.GetIntervals(gap.TimeMs, change.TimeMs))[^1].FromMs;
            }

            return gap.Reason == ChecksEngine.SeedOfflineReason && gapMs > ToleranceMs ? null : change.TimeMs;
        }

        return index >= 0 ? transitions[index].TimeMs : null;
    }
}
