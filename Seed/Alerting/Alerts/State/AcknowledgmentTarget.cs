namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// The alerts of a group that an acknowledgment refers to. A notification about several alerts offers an ID such as <c>i3:a7-a9</c>,
/// because other alerts can join the group before anyone reads it.
/// </summary>
/// <param name="Range">The numbers of the first and the last alert, or null for the whole group.</param>
internal sealed record AcknowledgmentTarget(string GroupId, (long First, long Last)? Range)
{
    public static string Format(string groupId, IReadOnlyCollection<string> alertIds) =>
        $"{groupId}:a{alertIds.Min(AlertsState.ParseIdNumber)}-a{alertIds.Max(AlertsState.ParseIdNumber)}";

    /// <summary>Parses a group ID with an optional range. Text without a valid range is treated as a plain group ID.</summary>
    public static AcknowledgmentTarget Parse(string id) =>
        id.Split(':', '-') is [var groupId, ['a', ..] first, ['a', ..] last]
            ? new AcknowledgmentTarget(groupId, (AlertsState.ParseIdNumber(first), AlertsState.ParseIdNumber(last)))
            : new AcknowledgmentTarget(id, null);

    public bool IsInRange(AlertInfo alert) => Range is not var (first, last)
        || alert.MergedIds.Append(alert.Id).Select(AlertsState.ParseIdNumber).Any(number => number >= first && number <= last);

    /// <summary>Returns the announced alerts in the range, or all alerts in the range if none has been announced.</summary>
    /// <param name="alerts">The open and resolved alerts of the group.</param>
    public List<AlertInfo> Select(IEnumerable<AlertInfo> alerts, Predicate<AlertInfo> isAnnounced)
    {
        var inRange = alerts.Where(IsInRange).ToList();

        // If no delivery is recorded, the user got the ID from the UI or from a notification whose attempt timed out.
        return inRange.Exists(isAnnounced) ? inRange.FindAll(isAnnounced) : inRange;
    }
}
