namespace ClusterMonitor.Seed.Alerting.Alerts.Status;

/// <summary>
/// Isolates the alerts whose content a recipient rejects by bisecting each rejected notification, so that they do not block the other
/// alerts of their group.
/// </summary>
internal sealed record RejectedAlerts
{
    /// <summary>Limits the attempts if the recipient rejects everything because of its settings.</summary>
    public const int MaxParts = 8;

    public static RejectedAlerts None { get; } = new();

    private ImmutableDictionary<string, int> PartsByAlert { get; init; } = [];

    private ImmutableHashSet<string> UnacceptableIds { get; init; } = [];

    private int LastPart { get; init; }

    /// <summary>Returns the number of the notification in which an alert is sent, or 0 if it has not been rejected.</summary>
    public int GetPart(string alertId) => PartsByAlert.GetValueOrDefault(alertId);

    /// <summary>Returns true if the alert was rejected on its own, although the recipient accepts other notifications.</summary>
    public bool IsUnacceptable(string alertId) => UnacceptableIds.Contains(alertId);

    public RejectedAlerts WithUnacceptable(string alertId) => this with { UnacceptableIds = UnacceptableIds.Add(alertId) };

    /// <summary>Assigns the alerts to two new parts. A single alert gets its own part, so that later alerts do not join it.</summary>
    public RejectedAlerts Split(IReadOnlyList<string> alertIds)
    {
        var parts = alertIds.Select((alertId, index) => KeyValuePair.Create(alertId, LastPart + (index < alertIds.Count / 2 ? 1 : 2)));
        return this with { PartsByAlert = PartsByAlert.SetItems(parts), LastPart = LastPart + 2 };
    }
}
