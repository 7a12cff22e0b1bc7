using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

/// <param name="IsAboutState">See <see cref="AlertListState.IsAboutState"/>.</param>
internal sealed record AlertEvent(string Id, Severity Severity, bool IsResolved, bool IsAboutState)
{
    /// <inheritdoc cref="AlertInfo.SinceMs"/>
    public long SinceMs { get; init; }

    public long FiredMs { get; init; }

    /// <summary>Gets whether the alert stands for an outage whose state changes were deleted with its node.</summary>
    public bool IsOutage { get; init; }
}

/// <param name="IsRejected">Whether the event records that the seed rejected a node or peer.</param>
/// <param name="IsCheck">Whether the event refers to a check rather than a node.</param>
internal sealed record EventLine(
    long TimeMs,
    string NodeId,
    string Name,
    AvailabilityState From,
    AvailabilityState To,
    string Reason,
    bool IsRejected,
    bool IsCheck = false)
{
    /// <inheritdoc cref="StateChanged.ScaledInMs"/>
    public long ScaledInMs { get; init; }

    /// <summary>Gets the node action, or null if the event is not an action.</summary>
    public ActionRecord? Action { get; init; }

    /// <summary>Gets the change of an alert, or null if the event is not about an alert.</summary>
    public AlertEvent? Alert { get; init; }

    /// <summary>Gets the correction of the period that starts at <see cref="TimeMs"/>, or null for other events.</summary>
    public AvailabilityCorrection? Correction { get; init; }

    /// <summary>Gets whether the event is an acknowledgment, mute, rename or removal. If true, <see cref="Name"/> is the user.</summary>
    public bool IsCommand { get; init; }

    /// <summary>Gets the event that an agent recorded or the mark that a user added, or null for other events.</summary>
    public NodeEvent? NodeEvent { get; init; }

    public bool IsStateChange => !IsRejected && !IsCommand && Action is null && Alert is null && Correction is null && NodeEvent is null;

    /// <summary>Gets the reason for display. The text of a node event or mark is never changed.</summary>
    public string ReasonLabel => NodeEvent is null ? ReasonFormatter.ShortenAddresses(Reason) : Reason;

    /// <summary>Gets the previous state for display, or an empty string if there is none.</summary>
    public string FromLabel => From == AvailabilityState.AvailabilityUnspecified ? "" : StateNames.Format(From, IsCheck);

    /// <summary>Gets the new state or the kind of the event for display. JSON uses <see cref="ToStateName"/>.</summary>
    public string ToLabel => Alert switch
    {
        { IsResolved: true } => "resolved",
        { Severity: var severity } => severity.ToName(),
        null => IsStateChange ? StateNames.FormatTransition(To, Reason, IsCheck) : ToStateName,
    };

    public string ToStateName => this switch
    {
        { IsStateChange: true } => To.ToName(),
        { IsRejected: true } => "refused",
        { Correction: not null } => "corrected",
        { IsCommand: true } => "operator",
        { NodeEvent.Event.Kind: var kind } => ChangesFormatter.FormatKind(kind),
        _ => "action",
    };

    /// <summary>
    /// Formats the state before a transition. Returns "none" for the first transition, so that it is not mistaken for the end of an
    /// unmonitored period.
    /// </summary>
    public static string FormatPreviousState(AvailabilityState state) =>
        state == AvailabilityState.AvailabilityUnspecified ? "none" : state.ToName();
}
