namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Finds the receivers and routes that prevent notifications from being sent.</summary>
internal static class NotificationWarnings
{
    private const string Prefix = "nobody will be notified";

    /// <summary>Returns the warnings, most important first.</summary>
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

        // A route without receivers drops alerts intentionally.
        var paused =
            from route in rules.Routes
            let receivers = route.Steps[0].Receivers
            where !receivers.IsEmpty && receivers.All(rules.PausedReceivers.Contains)
            let escalates = route.Steps.Any(step => !step.Receivers.All(rules.PausedReceivers.Contains))
            select Create(
                NotificationWarningKind.RoutePaused,
                $"{Prefix} by route {route.Name}{(escalates ? " until it escalates" : "")}: {DescribePaused(receivers)}");
        return RouteCoverageAnalyzer.DescribeUnroutedAlerts(rules) is { } alerts
            ? [.. paused, Create(NotificationWarningKind.NoRoute, $"{Prefix} of {alerts}")]
            : [.. paused];
    }

    private static string DescribePaused(ImmutableArray<string> receivers) =>
        receivers is [var name] ? $"receiver {name} is paused" : $"receivers {string.Join(", ", receivers)} are paused";

    private static NotificationWarning Create(NotificationWarningKind kind, string text) => new() { Kind = kind, Text = text };
}
