namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>The evidence of recent alerts. Its size is limited, so that any list of alerts fits in a frame.</summary>
internal sealed class AlertEvidenceLog(Func<string, bool> isOpen)
{
    public const int MaxBytes = 384 * 1024;

    private readonly OrderedDictionary<string, AlertEvidence> _evidenceByAlertId = new(StringComparer.Ordinal);
    private int _bytes;

    /// <summary>Gets all entries, oldest first.</summary>
    public IEnumerable<AlertEvidence> All => _evidenceByAlertId.Values;

    public AlertEvidence? Find(string alertId) => _evidenceByAlertId.GetValueOrDefault(alertId);

    /// <summary>Adds or replaces the evidence of an alert. The evidence of resolved alerts is removed first to make room.</summary>
    public void Set(AlertEvidence evidence)
    {
        Remove(evidence.AlertId);
        _evidenceByAlertId.Add(evidence.AlertId, evidence);
        _bytes += evidence.CalculateSize();
        while (_bytes > MaxBytes)
        {
            Remove(_evidenceByAlertId.Keys.FirstOrDefault(id => !isOpen(id)) ?? _evidenceByAlertId.GetAt(0).Key);
        }
    }

    public void Remove(string alertId)
    {
        if (_evidenceByAlertId.Remove(alertId, out var evidence))
        {
            _bytes -= evidence.CalculateSize();
        }
    }
}
