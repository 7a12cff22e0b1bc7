namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>
/// Isolates the alerts whose content a recipient rejects by bisecting each rejected notification, so that they do not block the other
/// alerts of their group. This state is kept in the leader's memory and is lost on restart.
/// </summary>
internal sealed class RejectedAlerts
{
    /// <summary>Limits the attempts if the recipient rejects everything because of its settings.</summary>
    public const int MaxParts = 8;

    private readonly Dictionary<string, int> _partsByAlert = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unacceptable = new(StringComparer.Ordinal);
    private int _lastPart;

    /// <summary>Returns the number of the notification in which an alert is sent, or 0 if it has not been rejected.</summary>
    public int GetPart(string alertId) => _partsByAlert.GetValueOrDefault(alertId);

    /// <summary>Returns true if the alert was rejected on its own, although the recipient accepts other notifications.</summary>
    public bool IsUnacceptable(string alertId) => _unacceptable.Contains(alertId);

    public void MarkUnacceptable(string alertId) => _unacceptable.Add(alertId);

    /// <summary>Assigns the alerts to two new parts. A single alert gets its own part, so that later alerts do not join it.</summary>
    public void Split(IReadOnlyList<string> alertIds)
    {
        foreach (var (index, alertId) in alertIds.Index())
        {
            _partsByAlert[alertId] = _lastPart + (index < alertIds.Count / 2 ? 1 : 2);
        }

        _lastPart += 2;
    }
}
