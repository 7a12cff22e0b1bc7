namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>The most recently resolved alerts. An alert is replaced instead of modified, because subscribers still reference it.</summary>
internal sealed class ResolvedAlertLog(int capacity)
{
    private readonly LinkedList<AlertInfo> _alerts = new();
    private readonly Dictionary<string, LinkedListNode<AlertInfo>> _entriesById = new(StringComparer.Ordinal);

    /// <summary>The alerts, oldest first.</summary>
    public IReadOnlyCollection<AlertInfo> Alerts => _alerts;

    public AlertInfo? Find(string id) => _entriesById.GetValueOrDefault(id)?.Value;

    /// <returns>The oldest alert if it was removed to make room; otherwise, null.</returns>
    public AlertInfo? Add(AlertInfo alert)
    {
        _entriesById[alert.Id] = _alerts.AddLast(alert);
        if (_alerts.Count <= capacity)
        {
            return null;
        }

        var oldest = _alerts.First!.Value;
        _entriesById.Remove(oldest.Id);
        _alerts.RemoveFirst();
        return oldest;
    }

    public void Replace(AlertInfo alert) => _entriesById[alert.Id].Value = alert;

    public void ReplaceAll(Func<AlertInfo, AlertInfo> replace)
    {
        foreach (var entry in _entriesById.Values)
        {
            entry.Value = replace(entry.Value);
        }
    }
}
