using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Membership;

/// <summary>The rules that make a state of the facts, strongest evidence first.</summary>
internal static class StateRules
{
    public const string GoodbyeReason = "agent said goodbye";

    /// <summary>The state, were no maintenance announced, and why.</summary>
    public static (AvailabilityState State, string Reason) Of(NodeObservations f, ClockReading now, AvailabilityTiming timing)
    {
        if (f.Goodbye)
        {
            return (AvailabilityLeft, GoodbyeReason);
        }

        var alive = f.IsAlive(now.MonoMs, timing);
        if (alive && f.Confirmed)
        {
            return (AvailabilityUp, UpReason(f, now));
        }

        if (f.SeenBy is { } seed)
        {
            return (AvailabilityUp, $"its samples reach seed {seed}");
        }

        if (f.LeftElsewhere)
        {
            return (AvailabilityLeft, GoodbyeReason);
        }

        if (alive)
        {
            return f.IsReturning(now.MonoMs, timing) ? (f.Judged, f.JudgedReason)
                : (AvailabilityJoining, f.Restarted ? "restarted: new incarnation" : "agent said hello");
        }

        if (f.Awaited && now.MonoMs - f.WatchedSinceMono is var waited)
        {
            return f.Judged != AvailabilityUnknown
                ? waited < AvailabilityTiming.MoveMs ? (f.Judged, f.JudgedReason) : Away(f, now, timing)
                : waited < timing.ReturnGraceMs
                    ? (AvailabilityUnknown, f.JudgedReason)
                    : (AvailabilityDown, "not seen since the seed's start");
        }

        // The link broke again after the hello: an agent restarts its actor system when its seed did.
        return f.Judged == AvailabilityUnknown && f.IsReturning(now.MonoMs, timing)
            ? (AvailabilityUnknown, f.JudgedReason)
            : Away(f, now, timing);
    }

    /// <summary>The displayed state: an announced absence is expected.</summary>
    public static (AvailabilityState State, string Reason) Show(NodeObservations f, ClockReading now)
    {
        var away = f.Judged is AvailabilitySuspect or AvailabilityUnreachable or AvailabilityDown or AvailabilityLeft
            || (f.Judged == AvailabilityUnknown && f.State == AvailabilityExpectedOff);
        if (away && f.InMaintenance(now.WallMs))
        {
            var why = f.MaintenanceWhy.Length > 0 ? ": " + f.MaintenanceWhy : "";
            return (AvailabilityExpectedOff, $"maintenance until {TimestampFormat.Time(f.MaintenanceToMs)} UTC{why}");
        }

        return away && f.State == AvailabilityExpectedOff
            ? (f.Judged, "maintenance is over: " + CurrentReason(f, now))
            : (f.Judged, f.JudgedReason);
    }

    /// <summary><see cref="NodeObservations.JudgedReason"/> dates from the transition, which a maintenance may have hidden for days.</summary>
    private static string CurrentReason(NodeObservations f, ClockReading now) =>
        f.Judged is AvailabilityUnreachable or AvailabilityDown && f.HeardMono != NodeObservations.Never
            ? $"silent for {Durations.Say(now.MonoMs - f.HeardMono)}"
            : f.JudgedReason;

    private static (AvailabilityState State, string Reason) Away(NodeObservations f, ClockReading now, AvailabilityTiming timing)
    {
        var silence = now.MonoMs - f.SilentSinceMono;
        if (f.Judged == AvailabilityDown)
        {
            return (AvailabilityDown, f.JudgedReason);
        }

        if (f.Judged == AvailabilityUnreachable)
        {
            return now.MonoMs - f.JudgedMono >= timing.DownAfterMs
                ? (AvailabilityDown, $"silent for {Durations.Say(silence)}")
                : (AvailabilityUnreachable, f.JudgedReason);
        }

        var unreachable = silence >= timing.UnreachableAfterMs
            || (f.BrokenMono != NodeObservations.Never && now.MonoMs - f.BrokenMono >= timing.BrokenAfterMs);

        // Every step is shown: who is unreachable was suspect before, if only for a moment.
        return unreachable && f.Judged == AvailabilitySuspect
            ? (AvailabilityUnreachable, Gone(f, now, silence))
            : (AvailabilitySuspect, Because(f, silence));
    }

    private static string Gone(NodeObservations f, ClockReading now, long silence) =>
        f.BrokenMono != NodeObservations.Never
            ? $"not back after {Durations.Say(now.MonoMs - f.BrokenMono)}: {f.LinkDetail}"
            : Because(f, silence);

    private static string Because(NodeObservations f, long silence) =>
        f.BrokenMono != NodeObservations.Never
            ? f.LinkDetail
            : $"no frame for {Durations.Say(silence)}";

    private static string UpReason(NodeObservations f, ClockReading now) => f.Judged switch
    {
        _ when f.Restarted => "restarted: new incarnation",
        AvailabilitySuspect or AvailabilityUnreachable => $"heard again after {Durations.Say(now.MonoMs - f.SuspectMono)}",
        AvailabilityDown or AvailabilityUnknown => "samples arrive again",
        _ => "samples arrive",
    };
}
