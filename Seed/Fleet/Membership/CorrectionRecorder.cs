using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Applies availability corrections, and adds their events to the effects of the current update.</summary>
internal readonly struct CorrectionRecorder(MembershipState state, ClockReading now, MembershipEffects effects)
{
    public long NowMs => now.WallMs;

    /// <summary>Records a correction that applies the interval's state to its time range.</summary>
    public void Record(NodeRecord node, StateInterval interval, bool isUncleanReboot = false)
    {
        var corrected = new SeedLivenessMarker
        {
            AvailabilityCorrection = new AvailabilityCorrection
            {
                NodeId = node.Hello.NodeId,
                TimeMs = NowMs,
                FromMs = interval.FromMs,
                ToMs = interval.ToMs,
                State = interval.State,
                Reason = interval.Reason,
                IsUncleanReboot = isUncleanReboot,
            },
        };
        state.Apply(corrected);
        effects.AddEvent(corrected);
        effects.MarkStatusChanged(node.Hello.NodeId);
    }

    /// <summary>Corrects only the parts of a period whose effective state is one of the specified states.</summary>
    public void Replace(NodeRecord node, AvailabilityState[] states, StateInterval interval)
    {
        foreach (var part in node.History.GetIntervals(interval.FromMs, interval.ToMs).Where(i => states.Contains(i.State)).ToList())
        {
            Record(node, interval with { FromMs = part.FromMs, ToMs = part.ToMs });
        }
    }
}
