namespace ClusterMonitor.Seed.Fleet;

/// <summary>Sent to the fleet actor when the alerts change, and periodically so that it recovers from a restart.</summary>
/// <param name="Alerts">All open alerts with their suppressions, excluding pending alerts. Null while they are loading.</param>
internal sealed record OpenAlerts(IReadOnlyList<AlertInfo>? Alerts, IReadOnlyList<NotificationWarning> Warnings);

/// <summary>Sent to the fleet actor when a check changes, and periodically so that it recovers from a restart.</summary>
internal sealed record CheckStates(IReadOnlyList<CheckState> Checks);

/// <summary>Requests the states of all checks at a past time. The response is <see cref="CheckStates"/>.</summary>
internal sealed record CheckStatesQuery(long TimeMs);

/// <param name="HostNodeId">The ID of the node that hosts the target, or empty if unknown.</param>
internal sealed record CheckState(string Name, AvailabilityState State, long SinceMs, string Reason, string HostNodeId, bool IsDevice)
{
    /// <summary>Gets the parts of the current reason. Empty for historical reasons.</summary>
    public ImmutableArray<ReasonPart> ReasonParts { get; init; } = [];

    public string Title { get; init; } = "";
    public string Target { get; init; } = "";
}
