namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds the rules, receivers, routes and mutes that prevent notifications from being sent.</summary>
internal static class NotificationWarnings
{
    public const string Prefix = "nobody will be notified";

    private static readonly string[] AvailabilityRules = ["node-unreachable", Rule.CheckDownRuleName, "node-left"];

    /// <summary>Returns the warnings, most important first. <see cref="OnCallCalendar"/> finds those that depend on the time.</summary>
    public static List<NotificationWarning> Find(RuleSet rules)
    {
        if (rules.Receivers.IsEmpty)
        {
            return rules.PausedReceivers.Count switch
            {
                0 => [Create(NotificationWarningKind.NoReceivers, $"{Prefix}: no receivers are configured")],
                1 => [Create(NotificationWarningKind.ReceiversPaused, $"{Prefix}: {DescribePaused([.. rules.PausedReceivers])}")],
                _ => [Create(NotificationWarningKind.ReceiversPaused, $"{Prefix}: all receivers are paused")],
            };
        }

        // No alert reaches the routes after a catch-all route. A route that names no receivers at all drops alerts intentionally.
        var reachableCount = rules.Routes.TakeWhile(route => !route.IsCatchAll).Count() + 1;
        var paused =
            from route in rules.Routes.Take(reachableCount)
            let receivers = route.Steps[0].Receivers
            where !receivers.IsEmpty && receivers.All(rules.PausedReceivers.Contains)
            let escalates = route.Steps.Any(step => !step.Receivers.All(rules.PausedReceivers.Contains))
            select Create(
                NotificationWarningKind.RoutePaused,
                $"{Prefix} by route {route.Name}{(escalates ? " until it escalates" : "")}: {DescribePaused(receivers)}");
        var ignored =
            from route in rules.Routes.Take(reachableCount)
            where route.IgnoresEscalation
            select Create(NotificationWarningKind.EscalationIgnored, $"{Prefix} by route {route.Name}: escalation needs receivers");
        return RouteCoverageAnalyzer.DescribeUnroutedAlerts(rules).FirstOrDefault() is { } alerts
            ? [.. paused, .. ignored, Create(NotificationWarningKind.NoRoute, $"{Prefix} of {alerts}")]
            : [.. paused, .. ignored];
    }

    /// <summary>Returns a warning for each active mute that matches all alerts.</summary>
    public static IEnumerable<NotificationWarning> Find(IEnumerable<MuteInfo> mutes, long nowMs) =>
        from mute in mutes
        where mute is { AlertId: "", Rule: "" or "*", Node: "" or "*", Labels.Count: 0 }
            && mute.FromMs <= nowMs && nowMs < mute.UntilMs
        select Create(NotificationWarningKind.Muted, $"{Prefix}: mute {mute.Id} matches all alerts");

    /// <summary>Returns a warning for each paused default rule that reports outages.</summary>
    public static IEnumerable<NotificationWarning> FindPausedRules(RuleSet rules) =>
        from name in AvailabilityRules
        where rules.IsPaused(name)
        select Create(NotificationWarningKind.RulePaused, $"rule {name} is paused: outages may be missed");

    private static string DescribePaused(ImmutableArray<string> receivers) =>
        receivers is [var name] ? $"receiver {name} is paused" : $"receivers {string.Join(", ", receivers)} are paused";

    private static NotificationWarning Create(NotificationWarningKind kind, string text) => new() { Kind = kind, Text = text };
}
