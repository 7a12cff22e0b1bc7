using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>
/// Keeps an alert inhibited if it is already recovering when the inhibiting alert resolves. Extensions are not persisted, so a restart can
/// cause a redundant notification but cannot lose one.
/// </summary>
/// <param name="getRecoveryStartMs">Returns the monotonic time since which an alert has been recovering, or null if it is not.</param>
internal sealed class InhibitionExtender(AlertsState state, Func<AlertInfo, long?> getRecoveryStartMs)
{
    private readonly Dictionary<string, string> _sourcesByAlertId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string Source, long RecoveryStartMs)> _extensionsByAlertId = new(StringComparer.Ordinal);

    /// <summary>Returns the effective value of <see cref="Suppression.InhibitedBy"/>.</summary>
    /// <param name="source">The result of <see cref="Inhibitor.FindInhibitingAlert"/>.</param>
    public string Apply(AlertInfo alert, string source)
    {
        // A pending source is not recorded, because it may clear without any notification.
        if (state.OpenAlerts.ContainsKey(source))
        {
            _sourcesByAlertId[alert.Id] = source;
        }
        else if (_sourcesByAlertId.Remove(alert.Id, out var previous) && getRecoveryStartMs(alert) is { } startMs)
        {
            _extensionsByAlertId[alert.Id] = (previous, startMs);
        }

        return source.Length == 0 && _extensionsByAlertId.TryGetValue(alert.Id, out var extension) ? extension.Source : source;
    }

    /// <summary>Returns true if an extension has ended. Comparing start times detects a condition that returned between calls.</summary>
    public bool ExpireExtensions()
    {
        var count = _extensionsByAlertId.Count;
        foreach (var (id, extension) in _extensionsByAlertId)
        {
            if (!state.OpenAlerts.TryGetValue(id, out var alert) || getRecoveryStartMs(alert) != extension.RecoveryStartMs)
            {
                _extensionsByAlertId.Remove(id);
            }
        }

        return _extensionsByAlertId.Count < count;
    }

    public void RemoveResolvedAlerts()
    {
        foreach (var id in _sourcesByAlertId.Keys.Where(id => !state.OpenAlerts.ContainsKey(id)).ToList())
        {
            _sourcesByAlertId.Remove(id);
        }
    }
}
