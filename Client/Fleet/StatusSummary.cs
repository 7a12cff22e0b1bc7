using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

internal enum StatusLevel
{
    Ok,
    Warning,
    Critical,
}

/// <summary>
/// A one-line summary of fleet health, shared by the dashboard, <c>Tui frame</c> and the web UI. The least important part comes last, after
/// a comma, a semicolon or the word "since".
/// </summary>
/// <param name="Text">The text before the timestamp, or the entire text if there is no timestamp.</param>
/// <param name="SinceMs">The Unix time in milliseconds to display in the viewer's time zone, or 0 for none.</param>
/// <param name="Suffix">The text after the timestamp.</param>
internal readonly record struct StatusSummary(StatusLevel Level, string Text, long SinceMs = 0, string Suffix = "")
{
    /// <param name="alerts">The current alerts, or null for a historical view.</param>
    public static StatusSummary From(FleetState fleet, AlertListState? alerts) => From(StatusSummaryInput.From(fleet, alerts));

    public static StatusSummary From(in StatusSummaryInput input)
    {
        if (input.Total == 0)
        {
            return new(StatusLevel.Ok, "no nodes reporting yet");
        }

        if (input.Unavailable > 0)
        {
            var (singular, plural) = input.IsHistorical ? ("was", "were") : ("is", "are");
            var state = input.Down == input.Unavailable ? "down" : input.Down == 0 ? "unreachable" : "unavailable";
            var subject = input.UnavailableNodeName.Length > 0
                ? $"{input.UnavailableNodeName} {singular} {state}"
                : $"{input.Unavailable} of {input.Total} nodes {plural} {state}";
            var labelText = input.CommonLabel.Key is { } key ? $", all in {key} {input.CommonLabel.Value}," : "";
            var acknowledgment = !input.AreAlertsLoaded
                ? ""
                : input.AcknowledgedBy.Length > 0 ? $"; acknowledged by {input.AcknowledgedBy}" : "; unacknowledged";
            var others = FormatCount(input.FiringCount, "more alert firing", "more alerts firing");
            return new(StatusLevel.Critical, $"{subject}{labelText} since ", input.UnavailableSinceMs, acknowledgment + others);
        }

        if (input.FiringCount > 0)
        {
            return new(
                input.IsCritical ? StatusLevel.Critical : StatusLevel.Warning,
                input.FiringCount == 1 ? "1 unacknowledged alert" : $"{input.FiringCount} unacknowledged alerts");
        }

        if (input.Unknown > 0)
        {
            var have = input.Unknown == 1 ? "has" : "have";
            return new(StatusLevel.Warning, $"{input.Unknown} of {input.Total} nodes {have} not reported yet");
        }

        return new(
            input.Suspect + input.AcknowledgedCount > 0 ? StatusLevel.Warning : StatusLevel.Ok,
            FormatAvailability(input)
                + FormatCount(input.AcknowledgedCount, "alert acknowledged", "alerts acknowledged")
                + FormatCount(input.SilencedCount, "alert silenced", "alerts silenced")
                + FormatCount(input.VersionMismatches, "agent version mismatch", "agent version mismatches"));
    }

    /// <summary>Formats the summary using the time zone of the given clock.</summary>
    public string Format(Clock clock)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        return SinceMs > 0 ? $"{Text}{clock.FormatShortTime(SinceMs, buffer)}{Suffix}" : Text;
    }

    /// <summary>
    /// Reports nodes as healthy only if there are no alerts at all. If alerts are unknown or muted, only availability is reported.
    /// </summary>
    private static string FormatAvailability(in StatusSummaryInput input)
    {
        var isHealthy = input.AreAlertsLoaded && input.AcknowledgedCount + input.SilencedCount == 0;
        var verb = input.IsHistorical ? "were" : "are";
        return input.Up < input.Total ? $"{input.Up} of {input.Total} nodes {verb} up"
            : input.Total == 1 ? isHealthy ? "1 node is healthy" : input.IsHistorical ? "1 node was up" : "1 node is up"
            : $"all {input.Total} nodes {verb} {(isHealthy ? "healthy" : "up")}";
    }

    private static string FormatCount(int count, string singular, string plural) => count switch
    {
        0 => "",
        1 => $"; 1 {singular}",
        _ => $"; {count} {plural}",
    };
}

/// <summary>
/// The inputs of a <see cref="StatusSummary"/>. Comparing the inputs is cheaper than formatting the summary for every frame.
/// </summary>
/// <param name="Unavailable">The number of nodes that are down or unreachable.</param>
/// <param name="Unknown">The number of nodes that no seed has monitored recently.</param>
/// <param name="VersionMismatches">The number of nodes whose agent version differs from the seed version.</param>
internal readonly record struct StatusSummaryInput(int Total, int Up, int Unavailable, int Suspect, int Unknown, int VersionMismatches)
{
    /// <summary>Gets a value indicating whether this is a historical view. Alerts are not available in historical views.</summary>
    public bool IsHistorical { get; init; }

    /// <summary>Gets a value indicating whether alerts have been received from the seed.</summary>
    public bool AreAlertsLoaded { get; init; }

    /// <summary>Gets the number of unavailable nodes that are down. The others are unreachable.</summary>
    public int Down { get; init; }

    /// <summary>Gets the name of the unavailable node if there is exactly one.</summary>
    public string UnavailableNodeName { get; init; } = "";

    /// <summary>Gets a label shared by all unavailable nodes. The key is null if there is no such label.</summary>
    public (string? Key, string? Value) CommonLabel { get; init; }

    /// <summary>Gets the Unix time in milliseconds at which the earliest current outage began.</summary>
    public long UnavailableSinceMs { get; init; }

    /// <summary>Gets the user who acknowledged an alert for an unavailable node, or an empty string if there is none.</summary>
    public string AcknowledgedBy { get; init; } = "";

    /// <summary>Gets the number of unacknowledged critical and warning alerts, excluding alerts for unavailable nodes.</summary>
    public int FiringCount { get; init; }
    public bool IsCritical { get; init; }
    public int AcknowledgedCount { get; init; }
    public int SilencedCount { get; init; }

    /// <param name="alerts">The current alerts, or null for a historical view.</param>
    public static StatusSummaryInput From(FleetState fleet, AlertListState? alerts)
    {
        var fleetCounts = fleet.Counts;
        var input = new StatusSummaryInput(
            fleet.Count,
            fleet.GetCount(AvailabilityState.AvailabilityUp),
            fleetCounts.UnavailableCount,
            fleet.GetCount(AvailabilityState.AvailabilitySuspect),
            fleet.GetCount(AvailabilityState.AvailabilityUnknown),
            fleetCounts.VersionMismatchCount)
        {
            IsHistorical = alerts is null,
            AreAlertsLoaded = alerts is { IsLoaded: true },
            Down = fleet.GetCount(AvailabilityState.AvailabilityDown),
            UnavailableNodeName = fleetCounts.UnavailableNodeName,
            CommonLabel = fleetCounts.CommonLabel,
            UnavailableSinceMs = fleetCounts.UnavailableSinceMs,
        };
        return alerts is not { IsLoaded: true, Counts: var counts } ? input
            : fleetCounts.UnavailableCount > 0 ? AddAlertsForAvailableNodes(input, fleet, alerts)
            : input with
            {
                FiringCount = AlertFormatter.CountFiring(counts),
                IsCritical = counts.Critical > 0,
                AcknowledgedCount = counts.Acknowledged,
                SilencedCount = counts.Silenced,
            };
    }

    /// <summary>Counts only the alerts for available nodes. Unavailable nodes are reported separately.</summary>
    private static StatusSummaryInput AddAlertsForAvailableNodes(in StatusSummaryInput input, FleetState fleet, AlertListState alerts)
    {
        var acknowledgedBy = "";
        var otherAlertCount = 0;
        foreach (var alert in alerts.Alerts)
        {
            if (alert.State != AlertState.Firing)
            {
                continue;
            }

            if (fleet.Find(alert.NodeId) is { IsUnavailable: true })
            {
                acknowledgedBy = acknowledgedBy.Length == 0 ? alert.Acknowledged?.Who ?? "" : acknowledgedBy;
            }
            else if (alert.Severity >= Severity.Warning && AlertListState.GetCategory(alert) == AlertCategory.Firing)
            {
                otherAlertCount++;
            }
        }

        return input with { AcknowledgedBy = acknowledgedBy, FiringCount = otherAlertCount };
    }
}
