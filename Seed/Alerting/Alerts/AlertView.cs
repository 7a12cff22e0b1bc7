using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>A view of the alerts and mutes within a scope. References to out-of-scope resources are removed.</summary>
internal sealed class AlertView(AlertSuppressions suppressions, ScopeMatcher scope)
{
    public IEnumerable<AlertInfo> OpenAlerts => suppressions.State.OpenAlerts.Values.Where(scope.ContainsAlert).Select(ToView);

    public IEnumerable<AlertInfo> PendingAlerts =>
        suppressions.PendingAlerts.Select(p => p.Alert).Where(scope.ContainsAlert).Select(RemoveHiddenReferences);

    public IEnumerable<MuteInfo> Mutes => suppressions.ListMutes().Where(ContainsMute);

    public IEnumerable<OperatorEvent> AuditEntries => scope.IsUnlimited
        ? suppressions.State.AuditLog
        : suppressions.State.AuditLog.Where(e => e.Action is { } action ? ContainsAction(action) : ContainsAlert(e.AlertId));

    /// <summary>Returns the alerts that were resolved at or after a time, newest first.</summary>
    public IEnumerable<AlertInfo> GetRecentlyResolved(long sinceMs) =>
        suppressions.State.ResolvedAlerts.Reverse().TakeWhile(a => a.ResolvedMs >= sinceMs).Where(scope.ContainsAlert);

    /// <summary>Searches the redacted text, because a match would otherwise reveal the name of a node outside the scope.</summary>
    public IEnumerable<AlertInfo> Filter(IEnumerable<AlertInfo> alerts, AlertFilter filter, bool ignoreJobOutput)
    {
        return alerts.Where(alert => filter.Matches(alert, Redact));

        string Redact(string text)
        {
            var visible = ignoreJobOutput ? JobOutputRedactor.Redact(text) : text;
            return scope.IsUnlimited ? visible : ReasonRedactor.Redact(visible, scope);
        }
    }

    public AlertInfo ToView(AlertInfo alert) => RemoveHiddenReferences(suppressions.ToView(alert));

    private bool ContainsAlert(string id) => suppressions.State.Find(id) is { } alert && scope.ContainsAlert(alert);

    private bool ContainsAction(ActionRecord action) =>
        scope.ContainsNode(action.NodeId) && (action.Alert.Length == 0 || ContainsAlert(action.Alert));

    /// <summary>
    /// Determines whether a mute is visible. The mute must target a single visible alert, node or check, because a pattern could also
    /// match resources outside the scope.
    /// </summary>
    private bool ContainsMute(MuteInfo mute) => mute switch
    {
        _ when scope.IsUnlimited => true,
        { Subject: { } subject } => scope.ContainsAlert(subject),
        { AlertId.Length: > 0 } => ContainsAlert(mute.AlertId),
        _ => (scope.ContainsNodeName(mute.Node) || scope.ContainsCheck(mute.Node))
            && !mute.Labels.Keys.Any(key => key == "node" || ScopeMatcher.IsReferenceAttribute(key)),
    };

    private AlertInfo RemoveHiddenReferences(AlertInfo alert)
    {
        if (scope.IsUnlimited)
        {
            return alert;
        }

        // If the mute is outside the scope, hide its ID but still report when it expires.
        var hasVisibleMute = suppressions.State.Mutes.TryGetValue(alert.MuteId, out var mute) && ContainsMute(mute.Info);
        var copy = new AlertInfo(alert)
        {
            Cause = ContainsAlert(alert.Cause) ? alert.Cause : "",
            MachineId = scope.ContainsNode(alert.MachineId) ? alert.MachineId : "",
            Evidence = alert.Evidence is not null && scope.ContainsNode(ChangesQueries.ForAlert(alert).Node) ? alert.Evidence : null,
            SuppressionReason = DelayReasons.Redact(alert.SuppressionReason),
            MuteId = hasVisibleMute ? alert.MuteId : "",
        };
        foreach (var suppression in copy.Suppressions)
        {
            suppression.Reason = DelayReasons.Redact(suppression.Reason);
        }

        copy.Actions.Clear();
        copy.Actions.Add(alert.Actions.Where(ContainsAction));
        copy.DelayReasons.Clear();
        IEnumerable<string> delayReasons = alert.DelayReasons;
        if (copy.Cause != alert.Cause && AlertListState.IsOpen(alert.State) && alert.Deliveries.Count == 0)
        {
            // Without its cause, nothing else explains why the alert has no notification.
            delayReasons = delayReasons.Append(DelayReasons.FormatInhibition(alert.Cause));
        }

        copy.DelayReasons.Add(delayReasons.Select(DelayReasons.Redact).Distinct());
        foreach (var delivery in DeliveryFormatter.GetAll(copy))
        {
            delivery.Recipients.Clear();
            delivery.Error = "";
        }

        return copy;
    }
}
