using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>The time of a live sample on the agent's clock, and the offset from that time to its arrival on the seed's clock.</summary>
internal readonly record struct SampleArrival(long AgentMs, long OffsetMs);

/// <summary>Removes the downtime that was recorded while the seed was impaired, for the time that the node's samples cover.</summary>
internal static class ImpairmentReviewer
{
    /// <summary>The time that an agent needs to connect after it has started or resumed, which is part of its outage.</summary>
    private const long AgentStartupMs = 5_000;

    private static readonly AvailabilityState[] OutageStates = [AvailabilityUnreachable, AvailabilityDown, AvailabilityJoining];

    /// <param name="sampled">The periods that the node's samples cover, on the agent's clock.</param>
    /// <returns>The isolations that all lost agents have now confirmed.</returns>
    public static List<SeedImpairment> Review(
        NodeRecord node, IEnumerable<SampledPeriod> sampled, IEnumerable<SeedImpairment> impairments, CorrectionRecorder corrections)
    {
        List<SeedImpairment> confirmed = [];
        var covered = sampled.SelectMany(period => ToSeedClock(node, period)).ToList();
        foreach (var impairment in impairments.Where(candidate => !candidate.IsDisproved))
        {
            var (fromMs, toMs) = GetExplainedRange(node, impairment);

            // Samples before the backlog were received live. A gap that is too short to be an outage is ignored.
            var lostMs = impairment.FromMs + LinkFailureDetector.MaxIdleMs;
            var overlapping = covered.FindAll(period => period.ToMs > fromMs
                && (period.FromMs <= lostMs || period.FromMs < impairment.ToMs - AgentStartupMs));
            foreach (var period in overlapping)
            {
                var startMs = period.FromMs <= lostMs ? fromMs : period.FromMs;
                var excused = new StateInterval(AvailabilityUnknown, startMs, Math.Min(period.ToMs, toMs), $"no data: {impairment.Reason}");
                corrections.Replace(node, OutageStates, excused);
            }

            if (overlapping.Count > 0 && impairment.UnconfirmedNodeIds is { } unproven
                && !node.History.GetIntervals(impairment.FromMs, impairment.ToMs).Any(interval => OutageStates.Contains(interval.State))
                && unproven.Remove(node.Hello.NodeId) && unproven.Count == 0)
            {
                confirmed.Add(impairment);
            }
        }

        return confirmed;
    }

    /// <summary>Returns the time range in which the absence of a node can be attributed to an impairment.</summary>
    private static (long FromMs, long ToMs) GetExplainedRange(NodeRecord node, SeedImpairment impairment)
    {
        // A node that was already unreachable or down failed for another reason, so it gets no grace period to reconnect.
        if (node.History.GetTransitionAt(impairment.FromMs - 1)?.To is AvailabilityUnreachable or AvailabilityDown)
        {
            return (impairment.FromMs, impairment.ToMs);
        }

        // The link can still fail shortly after the impairment. An outage that starts later is unrelated.
        var deadlineMs = impairment.ReconnectDeadlineMs;
        var recovery = node.History.GetIntervals(Math.Min(impairment.ToMs + SeedImpairments.MarginMs, deadlineMs), deadlineMs)
            .Where(interval => interval.State == AvailabilityUp)
            .Min(interval => (long?)interval.FromMs);

        // An outage that was detected late starts at the last heartbeat.
        return (impairment.FromMs - LinkFailureDetector.MaxIdleMs, recovery ?? deadlineMs);
    }

    /// <summary>
    /// The clock of a paused virtual machine stops, so its samples have no gap. The gap appears when the samples before and after the loss
    /// of contact are each converted with their own offset.
    /// </summary>
    private static IEnumerable<SampledPeriod> ToSeedClock(NodeRecord node, SampledPeriod period)
    {
        var after = node.LastArrival;
        var before = node.LastArrivalBeforeLoss ?? after;
        if (after.OffsetMs - before.OffsetMs <= LinkFailureDetector.MaxIdleMs)
        {
            yield return new SampledPeriod(period.FromMs + after.OffsetMs, period.ToMs + after.OffsetMs);
            yield break;
        }

        if (period.FromMs < before.AgentMs)
        {
            yield return new SampledPeriod(period.FromMs + before.OffsetMs, Math.Min(period.ToMs, before.AgentMs) + before.OffsetMs);
        }

        if (period.ToMs > before.AgentMs)
        {
            yield return new SampledPeriod(Math.Max(period.FromMs, before.AgentMs) + after.OffsetMs, period.ToMs + after.OffsetMs);
        }
    }
}
