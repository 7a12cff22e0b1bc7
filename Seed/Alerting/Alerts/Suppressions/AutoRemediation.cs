using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>
/// Decides when a rule runs its remediation. The action runs once per alert. Notifications are delayed until the action has finished and
/// the configured wait time has elapsed. Decisions depend only on replicated state, so an action is not repeated after a failover.
/// </summary>
internal static class AutoRemediation
{
    /// <summary>The maximum time after an alert fires during which a remediation can start.</summary>
    private const long MaxAlertAgeMs = 60_000;

    /// <summary>The maximum time that notifications wait for a running remediation.</summary>
    private const long RemediationTimeoutMs = 10 * 60_000;

    /// <summary>Returns the milliseconds for which notifications should wait for the alert's remediation, or 0 for no wait.</summary>
    public static long GetRemainingWaitMs(AlertInfo alert, AlertSuppressions suppressions, ClockReading now) =>
        suppressions.Rules.Find(alert.Rule)?.Remediation is not { } config
            || FindRemediation(alert, config, suppressions) is not { } remediation ? 0
        : remediation.EndedMs == 0 ? GetRemainingMs(remediation.Attribution.TimeMs, RemediationTimeoutMs, now)
        : remediation.ExitCode == 0 ? GetRemainingMs(remediation.EndedMs, config.WaitMs, now)
        : 0;

    /// <summary>Returns the remediation actions that are due, with their start time set to the current time.</summary>
    /// <param name="getNodeName">Returns the node name for a node ID, or null if unknown.</param>
    public static IReadOnlyList<ActionRecord> CreateActions(
        AlertSuppressions suppressions, Func<string, string?> getNodeName, ClockReading now) =>
        [
            .. GetDueActions(suppressions, getNodeName, now).DistinctBy(a => (a.NodeId, a.Verb, StopActionTracker.Normalize(a.Target))),
        ];

    private static IEnumerable<ActionRecord> GetDueActions(
        AlertSuppressions suppressions, Func<string, string?> getNodeName, ClockReading now) =>
            from alert in suppressions.State.OpenAlerts.Values
            let config = suppressions.Rules.Find(alert.Rule)?.Remediation
            where config is not null && IsRecentlyFired(alert, now) && suppressions.ShouldNotify(alert)
                && FindRemediation(alert, config, suppressions) is null
            let nodeId = GetHostNodeId(alert)
            let name = getNodeName(nodeId)
            where name is not null && !IsRateLimited(alert, config, suppressions.State, now)
                && FindOperatorStop(alert, config, suppressions.State) is null
            select new ActionRecord
            {
                Id = GetActionId(alert),
                Attribution = new Attribution { User = AlertsState.RuleUserPrefix + alert.Rule, TimeMs = now.WallMs },
                NodeId = nodeId,
                Node = name,
                Verb = config.ActionName,
                Target = config.Target,
                Alert = alert.Id,
            };

    /// <summary>Returns the reason why remediation failed or was skipped, or null if there is none.</summary>
    public static string? GetNote(AlertInfo alert, AlertSuppressions suppressions, ClockReading now)
    {
        var state = suppressions.State;
        if (alert.State != AlertState.Firing || suppressions.Rules.Find(alert.Rule)?.Remediation is not { } config
            || GetRemainingWaitMs(alert, suppressions, now) > 0)
        {
            return null;
        }

        return FindRemediation(alert, config, suppressions) switch
        {
            { EndedMs: 0 } action => $"{action.Verb} of {action.Target} failed: timed out",
            { ExitCode: 0 } action => $"{action.Verb} of {action.Target} did not resolve the alert",
            { } action => $"{action.Verb} of {action.Target} failed: {action.Outcome}",
            null when IsRecentlyFired(alert, now) && FindOperatorStop(alert, config, state) is { } stop =>
                $"{config.ActionName} of {config.Target} skipped: stopped by {stop.Attribution.User}",
            null when IsRecentlyFired(alert, now) && IsRateLimited(alert, config, state, now) =>
                $"{config.ActionName} of {config.Target} skipped: limit of {config.MaxAttemptsPerHour} per hour reached",
            null => null,
        };
    }

    /// <summary>
    /// Finds the rule's action for this alert, or an equivalent action or reboot that was still taking effect when the alert fired.
    /// Repeating the action would interrupt a service that is starting.
    /// </summary>
    private static ActionRecord? FindRemediation(AlertInfo alert, RemediationConfig config, AlertSuppressions suppressions)
    {
        if (suppressions.State.FindRemediation(alert.Id) is { } ruleAction)
        {
            return ruleAction;
        }

        // A remediation is considered complete once its alert resolves. A subsequent failure triggers a new remediation, subject to the
        // hourly limit.
        if (FindLastAction(alert, config, suppressions.State) is { } last && IsEquivalent(last.Verb) && IsRecent(last)
            && !HasResolvedAlert(last))
        {
            return last;
        }

        var bootedMs = suppressions.BootTimes.GetValueOrDefault(GetHostNodeId(alert));
        var boot = new ActionRecord { Verb = "reboot", Target = "the node", Attribution = new() { TimeMs = bootedMs }, EndedMs = bootedMs };
        return bootedMs > 0 && IsEquivalent("start") && IsRecent(boot) ? boot : null;

        bool IsEquivalent(string command) =>
            command == config.ActionName || (command is "start" or "restart" && config.ActionName is "start" or "restart");

        bool HasResolvedAlert(ActionRecord action) =>
            action.Attribution.User.StartsWith(AlertsState.RuleUserPrefix, StringComparison.Ordinal)
            && suppressions.State.Find(action.Alert) is { ResolvedMs: > 0 } remediatedAlert && remediatedAlert.ResolvedMs <= alert.FiredMs;

        bool IsRecent(ActionRecord action) => action.Attribution.TimeMs < alert.FiredMs + MaxAlertAgeMs
            && alert.FiredMs < (action.EndedMs == 0 ? action.Attribution.TimeMs + RemediationTimeoutMs : action.EndedMs + config.WaitMs);
    }

    /// <summary>Returns the latest successful or running action on the rule's target.</summary>
    private static ActionRecord? FindLastAction(AlertInfo alert, RemediationConfig config, AlertsState state) =>
        state.AuditLog.Select(d => d.Action)
            .LastOrDefault(a => a is { ExitCode: 0 } && a.NodeId == GetHostNodeId(alert) && config.MatchesTarget(a.Target))
            ?? state.EvictedStopActions.Find(GetHostNodeId(alert), config.Target);

    private static bool IsRecentlyFired(AlertInfo alert, ClockReading now) => GetRemainingMs(alert.FiredMs, MaxAlertAgeMs, now) > 0;

    private static bool IsRateLimited(AlertInfo alert, RemediationConfig config, AlertsState state, ClockReading now) =>
        state.CountRemediationsSince(alert.Rule, GetHostNodeId(alert), now.WallMs - TimeSpan.MillisecondsPerHour)
        >= config.MaxAttemptsPerHour;

    /// <summary>
    /// Returns the operator's stop action that blocks remediation until the target is started again, or null if there is none.
    /// </summary>
    private static ActionRecord? FindOperatorStop(AlertInfo alert, RemediationConfig config, AlertsState state) =>
        FindLastAction(alert, config, state) is { Verb: "stop" } stop && config.ActionName != "stop" ? stop : null;

    private static string GetHostNodeId(AlertInfo alert) => alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId;

    /// <summary>
    /// Derives a deterministic action ID from the alert, so that the agent can detect duplicate requests from different seeds.
    /// </summary>
    private static ulong GetActionId(AlertInfo alert) =>
        ((ulong)alert.FiredMs << 20) | (ulong.Parse(alert.Id.AsSpan(1), CultureInfo.InvariantCulture) & 0xFFFFF);

    /// <summary>
    /// Returns the milliseconds remaining in a period, or 0 if the period has ended or the clock was set back to before its start.
    /// </summary>
    private static long GetRemainingMs(long fromMs, long durationMs, ClockReading now) =>
        now.WallMs < fromMs ? 0 : Math.Max(0, fromMs + durationMs - now.WallMs);
}
