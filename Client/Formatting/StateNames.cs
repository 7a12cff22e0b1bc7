namespace ClusterMonitor.Client.Formatting;

/// <summary>The names of states for display. JSON, metrics and rules use those of <see cref="ContractNames"/>.</summary>
internal static class StateNames
{
    public static string Format(AvailabilityState state, bool isCheck = false) => state switch
    {
        AvailabilityState.AvailabilityExpectedOff => "maintenance",
        AvailabilityState.AvailabilityJoining when isCheck => "pending",
        AvailabilityState.AvailabilityLeft when isCheck => "paused",
        _ => state.ToName(),
    };

    /// <summary>Only the transition reason distinguishes a paused check from a deleted or renamed one.</summary>
    public static string FormatTransition(AvailabilityState to, string reason, bool isCheck) =>
        isCheck && to == AvailabilityState.AvailabilityLeft && reason != "check paused" ? "removed" : Format(to, isCheck);
}
