using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Backfills outages that no seed observed, using the interruptions reported by an agent.</summary>
/// <param name="localNodeName">The node whose agent stops with this seed, which is not an outage of its host.</param>
internal sealed class RestartReviewer(ShutdownReviewer shutdowns, string localNodeName)
{
    /// <summary>A handshake is created before the connection is established.</summary>
    private const long MaxHandshakeDelayMs = 20_000;

    /// <summary>Reviews the first handshake of an agent process.</summary>
    /// <param name="previousStartMs">The start time of the last process known to this seed.</param>
    public void Review(NodeRecord node, NodeHello hello, long previousStartMs, CorrectionRecorder corrections)
    {
        var interruptions = hello.Interruptions.ToList();
        interruptions.RemoveRange(0, interruptions.FindLastIndex(i => i.StartedMs == previousStartMs) + 1);

        // The known process could not update the record, which therefore does not show when that process stopped.
        if (interruptions is [var first, ..] && first.LastSampleMs < previousStartMs)
        {
            interruptions.RemoveAt(0);
        }

        var reboots = interruptions.FindAll(i => i.BootedMs != 0);

        // Otherwise, the outages on both sides of an unobserved period would be listed as one.
        foreach (var (earlier, later) in reboots.Zip(reboots.Skip(1)))
        {
            var running = new StateInterval(AvailabilityUp, earlier.StartedMs, later.LastSampleMs, "running between two reboots");
            if (running.FromMs >= node.History.GetLastSeenMs() && running.ToMs <= corrections.NowMs)
            {
                corrections.Replace(node, [AvailabilityUnknown], running);
            }
        }

        foreach (var reboot in reboots)
        {
            var bootedMs = ReferenceEquals(reboot, reboots[^1]) ? GetCurrentBootTimeMs(hello, corrections.NowMs) : reboot.BootedMs;
            bootedMs = Math.Clamp(bootedMs, 0, corrections.NowMs);
            ReviewReboot(node, reboot, bootedMs, corrections);
            shutdowns.Review(node, bootedMs, corrections);
        }

        if (hello.Name != localNodeName)
        {
            foreach (var interruption in interruptions)
            {
                CloseGaps(node, interruption, corrections);
            }
        }
    }

    /// <summary>The host may not have set its clock yet. The boot time is then derived from the uptime.</summary>
    private static long GetCurrentBootTimeMs(NodeHello hello, long nowMs) =>
        nowMs - hello.ClockMs is >= 0 and <= MaxHandshakeDelayMs ? hello.BootedMs : nowMs - (hello.ClockMs - hello.BootedMs);

    /// <summary>The seed may have seen the node after the last sample that the agent recorded.</summary>
    private static List<StateInterval> GetAbsence(NodeRecord node, long lastSampleMs, long toMs)
    {
        var intervals = node.History.GetIntervals(lastSampleMs, toMs).ToList();
        intervals.RemoveRange(0, intervals.FindLastIndex(i => i.State is AvailabilityUp or AvailabilitySuspect) + 1);
        return intervals;
    }

    /// <summary>
    /// An outage with an observed start is extended to the agent restart. A long gap remains unobserved, because both hosts may
    /// have been suspended, or both clocks set forward.
    /// </summary>
    private void CloseGaps(NodeRecord node, AgentInterruption interruption, CorrectionRecorder corrections)
    {
        var absence = GetAbsence(node, interruption.LastSampleMs, Math.Min(interruption.StartedMs, corrections.NowMs));
        if (absence is [var first, .., var last]
            && AvailabilityCalculator.GetTotals(absence).UnobservedMs <= AvailabilityCalculator.MaxGapMs
            && node.History.GetTransitionAt(first.FromMs)?.To is AvailabilityLeft or AvailabilityUnreachable or AvailabilityDown)
        {
            var state = interruption.IsClean ? AvailabilityLeft : AvailabilityDown;
            corrections.Replace(node, [AvailabilityUnknown], new StateInterval(state, first.FromMs, last.ToMs, "agent not running"));
            shutdowns.Review(node, last.ToMs, corrections);
        }
    }

    private static void ReviewReboot(NodeRecord node, AgentInterruption reboot, long bootedMs, CorrectionRecorder corrections)
    {
        var intervals = GetAbsence(node, reboot.LastSampleMs, bootedMs);
        var unobserved = intervals.FindAll(i => i.State == AvailabilityUnknown);
        if (unobserved.Count == 0)
        {
            return;
        }

        if (reboot.IsClean)
        {
            var shutdown = new StateInterval(AvailabilityLeft, intervals[0].FromMs, bootedMs, "host shut down");
            corrections.Replace(node, [AvailabilityUnknown], shutdown);
            return;
        }

        // During a power failure, the seed can stop a few seconds after the host, before sending any notification.
        var wasNotified = intervals.Exists(i => i.State == AvailabilityDown && i.FromMs < unobserved[0].FromMs);
        var outage = new StateInterval(AvailabilityDown, intervals[0].FromMs, bootedMs, "host crashed or lost power");
        corrections.Record(node, outage, isUncleanReboot: !wasNotified);
    }
}
