using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <summary>A row of the events page.</summary>
internal readonly struct EventSummaryDto(EventLine line)
{
    public DateTimeOffset? Time => Json.ToTimestamp(line.TimeMs);
    public string Node => line.Name;

    /// <summary>Gets the new state, the state of a correction, or the severity of an alert unless it has resolved.</summary>
    public string To => line switch
    {
        { Correction: { } correction } => correction.State.ToName(),
        { Alert: not null } => line.ToLabel,
        _ => line.ToStateName,
    };

    public string Reason => line.Reason;
    public bool Service => line.IsCheck;
    public string? Alert => line.Alert?.Id;
    public bool IsCorrection => line.Correction is not null;

    /// <inheritdoc cref="AlertEvent.IsOutage"/>
    public bool IsOutage => line.Alert is { IsOutage: true };
    public bool IsFleet => line is { NodeId: "", IsStateChange: true } or { Alert: not null, NodeId: "seed" };
}
