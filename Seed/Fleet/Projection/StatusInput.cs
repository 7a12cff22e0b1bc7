using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Fleet.Projection;

internal readonly record struct StatusInputNode(string Id, NodeIdentity Identity, NodeStatus Status)
{
    public bool IsUnavailable => Status.State is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;
}

/// <summary>The state from which a <see cref="StatusSummary"/> is computed.</summary>
/// <param name="Alerts">The open alerts, or null if they have not been loaded.</param>
internal sealed record StatusInput(IReadOnlyList<StatusInputNode> Nodes, IReadOnlyList<CheckState> Checks, IReadOnlyList<AlertInfo>? Alerts)
{
    public IReadOnlyList<NotificationWarning> Warnings { get; init; } = [];

    /// <summary>The version that agent versions are compared with, or empty to skip the comparison.</summary>
    public string SeedVersion { get; init; } = "";

    public bool IsHistorical { get; init; }

    /// <summary>Reconstructs the state at a past time. Mutes and inhibitions are ignored, because their history is not stored.</summary>
    /// <param name="alerts">The alerts that were open at that time, in their latest state.</param>
    public static StatusInput FromHistory(
        long timeMs, IEnumerable<FleetNode> nodes, IReadOnlyList<CheckState> checks, IEnumerable<AlertInfo>? alerts)
    {
        List<StatusInputNode> statuses = [.. nodes.Select(node => new StatusInputNode(node.NodeId, node.Identity, node.Status))];
        var inMaintenance = statuses.Where(node => node.Status.MaintenanceUntilMs > 0).Select(node => node.Id).ToHashSet();
        return new StatusInput(statuses, checks, alerts?.Select(Rewind).ToList()) { IsHistorical = true };

        AlertInfo Rewind(AlertInfo alert) => new(alert)
        {
            State = AlertState.Firing,
            Acknowledged = alert.Acknowledged?.TimeMs <= timeMs ? alert.Acknowledged : null,
            Held = inMaintenance.Contains(alert.NodeId) || inMaintenance.Contains(alert.MachineId),
            MutedUntilMs = 0,
            Cause = "",
            Text = alert.ResolvedMs == 0 ? alert.Text : DescribeResolved(alert),
        };

        static string DescribeResolved(AlertInfo alert)
        {
            var resolution = $"resolved after {Durations.Format(AlertFormatter.GetListedDurationMs(alert))}";
            return AlertFormatter.HasRecoveryText(alert)
                ? $"{alert.FiredText} ({resolution}: {alert.Text})"
                : $"{alert.Instance} {resolution}".TrimStart();
        }
    }

    /// <summary>Removes everything outside a scope. Names within stored reasons and alert texts must still be redacted.</summary>
    public StatusInput Restrict(ResolvedScope? scope)
    {
        if (scope is null)
        {
            return this;
        }

        var matcher = new ScopeMatcher(scope);
        var alerts = Alerts?.Where(matcher.ContainsAlert).ToList();
        var alertIds = (alerts ?? []).Select(alert => alert.Id).ToHashSet();
        return this with
        {
            Nodes = [.. Nodes.Where(node => matcher.ContainsNode(node.Id))],
            Checks =
            [
                .. Checks.Where(check => matcher.ContainsCheck(check.Name)).Select(check =>
                    check.ReasonParts.IsEmpty ? check : check with { Reason = CheckReason.Format(check.ReasonParts, matcher) }),
            ],

            // As in the alert list, a hidden alert does not inhibit a visible one.
            Alerts = alerts?.ConvertAll(a => a.Cause.Length == 0 || alertIds.Contains(a.Cause) ? a : new AlertInfo(a) { Cause = "" }),
            Warnings = [],
        };
    }
}
