using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Corrects the availability history when later evidence contradicts the states that were shown at the time.</summary>
/// <param name="localNodeName">The name of the node on the seed's host, or empty if there is none.</param>
internal sealed class AvailabilityCorrector(MembershipState state, string localNodeName)
{
    /// <summary>Detection normally takes 3.3 s. It takes longer behind a proxy, with a standby seed and after a failover.</summary>
    private const long NormalDetectionMs = 4_000;

    /// <summary>An older contact belongs to a node that has since reported only to another seed.</summary>
    private const long MaxDetectionMs = 15_000;

    private static readonly AvailabilityState[] ObservedStates =
        [AvailabilityUp, AvailabilitySuspect, AvailabilityJoining, AvailabilityUnreachable, AvailabilityDown];

    public SeedImpairments Impairments { get; } = new(state, localNodeName);

    public ShutdownReviewer Shutdowns { get; } = new(state);

    public RestartReviewer Restarts => field ??= new RestartReviewer(Shutdowns, localNodeName);

    /// <summary>Excludes a period in which the seed was not running although the state of the node did not change.</summary>
    public void ExcludeUnobserved(NodeRecord node, long fromMs, long toMs, string reason, ClockReading now, MembershipEffects effects)
    {
        var states = ShutdownReviewer.MustStayOn(node) ? [.. ObservedStates, AvailabilityLeft] : ObservedStates;
        new CorrectionRecorder(state, now, effects).Replace(node, states, new StateInterval(AvailabilityUnknown, fromMs, toMs, reason));
    }

    public void OnStateChanged(NodeRecord node, StateChanged change, ClockReading now, MembershipEffects effects)
    {
        node.SeedImpairment = Impairments.Describe(node, now.WallMs);

        // The suspect state does not count as a loss of contact, because an agent often reconnects again before it sends its backlog.
        if (change is { From: AvailabilityUp or AvailabilitySuspect, To: not (AvailabilityUp or AvailabilitySuspect) })
        {
            node.LastArrivalBeforeLoss = node.LastArrival == default ? null : node.LastArrival;
        }

        if (change is { From: AvailabilitySuspect, To: AvailabilityUnreachable } && !node.IsDevice)
        {
            BackdateLateDetection(node, change, now, effects);
        }

        if (change.From == AvailabilityUnknown && node is { IsDevice: false, IsEphemeral: false }
            && FindAbsenceStartMs(node, change, now) is { } fromMs && fromMs < change.TimeMs)
        {
            var outage = new StateInterval(AvailabilityDown, fromMs, change.TimeMs, AvailabilityEvaluator.NotSeenReason);
            new CorrectionRecorder(state, now, effects).Replace(node, [AvailabilityUnknown], outage);
        }

        if (change is { From: AvailabilityUnreachable or AvailabilityDown or AvailabilityUnknown, To: AvailabilityUp } && !node.IsDevice)
        {
            Impairments.RecordReturn(node, now);
        }
    }

    public void ReviewSamples(NodeRecord node, IEnumerable<SampledPeriod> sampled, ClockReading now, MembershipEffects effects)
    {
        var corrections = new CorrectionRecorder(state, now, effects);
        foreach (var isolation in ImpairmentReviewer.Review(node, sampled, Impairments.Periods, corrections))
        {
            effects.AddSeedEvent(new SeedIsolationConfirmed(isolation.FromMs, isolation.ToMs));
        }
    }

    public void Tick(bool areAllNodesHealthy, SeedLoad load, long? remoteContactMs, ClockReading now, MembershipEffects effects)
    {
        var previous = Impairments.Condition;
        Impairments.Update(areAllNodesHealthy, load, remoteContactMs, now);
        if (Impairments.Condition != previous)
        {
            effects.AddSeedEvent(Impairments.Condition);
        }

        if (areAllNodesHealthy)
        {
            return;
        }

        foreach (var (id, node) in state.Nodes)
        {
            var impairment = Impairments.Describe(node, now.WallMs);
            if (impairment != node.SeedImpairment)
            {
                node.SeedImpairment = impairment;
                effects.MarkStatusChanged(id);
            }
        }
    }

    /// <summary>
    /// Returns the time from which the absence of an unknown node counts as an outage because the seed could observe it, or null if there
    /// is no such time.
    /// </summary>
    private long? FindAbsenceStartMs(NodeRecord node, StateChanged change, ClockReading now)
    {
        if (change.To == AvailabilityDown)
        {
            return now.ToWallMs(Math.Max(node.Observations.MonitoredSinceMonotonicMs, Impairments.AdmittedMonotonicMs));
        }

        // If the node reconnects much later than the other agents, the outage from before the gap is treated as continuous.
        return change.To == AvailabilityUp
            && node.History.Transitions is [.., { From: AvailabilityUnreachable or AvailabilityDown } gap, _]
            && Impairments.Periods is [.., var period] && period.ToMs >= gap.TimeMs
                ? Math.Max(period.ReconnectDeadlineMs, now.ToWallMs(Impairments.ObservingSinceMonotonicMs))
                : null;
    }

    private void BackdateLateDetection(NodeRecord node, StateChanged change, ClockReading now, MembershipEffects effects)
    {
        var silentMs = now.MonotonicMs - node.Observations.LastContactMonotonicMs;
        if (silentMs > MaxDetectionMs)
        {
            silentMs = Math.Min(MaxDetectionMs, now.MonotonicMs - node.Observations.InactiveSinceMonotonicMs);
        }

        if (silentMs > NormalDetectionMs)
        {
            var outage = new StateInterval(AvailabilityDown, change.TimeMs - silentMs, change.TimeMs, change.Reason);
            new CorrectionRecorder(state, now, effects).Replace(node, [AvailabilityUp, AvailabilitySuspect], outage);
        }
    }
}
