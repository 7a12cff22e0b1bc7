namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>
/// The alerts of a group that an acknowledgment refers to. A notification about several alerts offers an ID such as <c>i3:a7-a9</c>,
/// because other alerts can join the group before anyone reads it.
/// </summary>
/// <param name="Range">The numbers of the first and the last alert, or null for the whole group.</param>
internal sealed record AcknowledgmentTarget(string GroupId, (long First, long Last)? Range)
{
    public static string Format(string groupId, IReadOnlyCollection<string> alertIds) =>
        $"{groupId}:a{alertIds.Min(AlertsState.ParseIdNumber)}-a{alertIds.Max(AlertsState.ParseIdNumber)}";

    /// <summary>Any other text is returned as a group ID, for which no group exists.</summary>
    public static AcknowledgmentTarget Parse(string id) =>
        id.Split(':', '-') is [var groupId, ['a', ..] first, ['a', ..] last]
            ? new AcknowledgmentTarget(groupId, (AlertsState.ParseIdNumber(first), AlertsState.ParseIdNumber(last)))
            : new AcknowledgmentTarget(id, null);

    public bool IsInRange(string alertId) =>
        Range is not var (first, last) || (AlertsState.ParseIdNumber(alertId) is var number && number >= first && number <= last);

    /// <summary>Returns the alerts in the range that a notification has named.</summary>
    /// <param name="alerts">The open and resolved alerts of the group.</param>
    public List<AlertInfo> Select(IEnumerable<AlertInfo> alerts, Predicate<AlertInfo> isAnnounced)
    {
        var inRange = alerts.Where(alert => IsInRange(alert.Id)).ToList();

        // If nothing is known to have arrived, the ID comes from a screen or from a notification whose attempt timed out.
        return inRange.Exists(isAnnounced) ? inRange.FindAll(isAnnounced) : inRange;
    }
}
