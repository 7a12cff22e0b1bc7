namespace ClusterMonitor.Seed.Alerting.Alerts.State;

internal sealed partial class AlertsState
{
    public long LatestTimeMs => _openAlerts.Values.Concat(ResolvedAlerts).Select(GetLatestTimeMs).DefaultIfEmpty().Max();

    private static long GetLatestTimeMs(AlertInfo alert) =>
        Math.Max(Math.Max(alert.FiredMs, alert.UpdatedMs), Math.Max(alert.ResolvedMs, alert.Acknowledged?.TimeMs ?? 0));

    private static AlertInfo Correct(AlertInfo alert, ClockCorrection correction)
    {
        if (GetLatestTimeMs(alert) <= correction.TimeMs)
        {
            return alert;
        }

        // Clone because subscribers still reference the previous instance.
        var corrected = alert.Clone();
        corrected.FiredMs = correction.Apply(alert.FiredMs);
        corrected.SinceMs = Math.Min(correction.Apply(alert.SinceMs), corrected.FiredMs);
        corrected.UpdatedMs = correction.Apply(alert.UpdatedMs);
        corrected.ResolvedMs = alert.ResolvedMs == 0 ? 0 : Math.Max(correction.Apply(alert.ResolvedMs), corrected.FiredMs);
        if (corrected.Acknowledged is { } acknowledged)
        {
            acknowledged.TimeMs = correction.Apply(acknowledged.TimeMs);
        }

        return corrected;
    }

    private void Correct(ClockCorrection correction)
    {
        foreach (var alert in _openAlerts.Values.ToList())
        {
            _openAlerts[alert.Id] = Correct(alert, correction);
        }

        _resolvedAlerts.ReplaceAll(alert => Correct(alert, correction));
        Notifications.Correct(correction);

        // A remediation in the future would count toward its rule's limit until then.
        for (var i = 0; i < _auditLog.Count; i++)
        {
            if (IsRemediation(_auditLog[i]))
            {
                _auditLog[i] = _auditLog[i].Clone();
                _auditLog[i].Attribution.TimeMs = correction.Apply(_auditLog[i].Attribution.TimeMs);
            }
        }

        _flapDetector.Correct(correction);
    }
}
