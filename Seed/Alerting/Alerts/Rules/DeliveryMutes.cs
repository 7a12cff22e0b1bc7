namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds the quiet hours and routes that withhold notifications at a given time.</summary>
internal static class DeliveryMutes
{
    private const string RouteChange = "when rerouted";

    public static IEnumerable<MuteListEntry> Find(RuleSet rules, long nowMs) =>
        FindQuietHours(rules, nowMs).Concat(FindUnrouted(rules, nowMs));

    private static IEnumerable<MuteListEntry> FindQuietHours(RuleSet rules, long nowMs) =>
        from receiver in rules.QuietHoursByReceiver
        from period in receiver.Value.Times
        let window = period.Hours.GetWindowAt(nowMs)
        where window.HasValue
        select new MuteListEntry
        {
            Kind = MuteKinds.QuietHours,
            TargetType = "receiver",
            Target = receiver.Key,
            Subject = $"receiver {receiver.Key}",
            Reason = period.BypassSeverity > Severity.Critical
                ? "all alerts are deferred"
                : $"alerts below {period.BypassSeverity.ToName()} are deferred",
            UntilMs = window.GetValueOrDefault().ToMs,
        };

    private static IEnumerable<MuteListEntry> FindUnrouted(RuleSet rules, long nowMs)
    {
        foreach (var route in rules.WithActiveRoutes(nowMs).Routes.Where(r => !r.IsDefault && !r.Continue && r.Steps[0].Receivers.IsEmpty))
        {
            var endMs = Math.Min(route.Schedule?.EndsMs ?? long.MaxValue, route.Schedule?.Hours?.GetWindowAt(nowMs)?.ToMs ?? long.MaxValue);
            yield return CreateUnrouted(route.Name, $"route {route.Name}", "the route has no receiver", endMs == long.MaxValue ? 0 : endMs);
        }

        if (rules.HasSchedules && new OnCallCalendar(rules, nowMs).Shifts is [{ IsGap: true } current, ..] shifts)
        {
            yield return CreateUnrouted("", "on-call gap", $"notified now: {current.Receivers}", shifts.Find(s => !s.IsGap)?.FromMs ?? 0);
        }
    }

    private static MuteListEntry CreateUnrouted(string route, string subject, string reason, long untilMs) => new()
    {
        Kind = MuteKinds.NotRouted,
        TargetType = "route",
        Target = route,
        Subject = subject,
        Reason = reason,
        UntilMs = untilMs,
        EndCondition = untilMs == 0 ? RouteChange : "",
    };
}
