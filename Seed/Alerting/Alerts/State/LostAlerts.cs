namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Detects a leader with an outdated alert state, such as a restored seed that was started before its standby.</summary>
internal static class LostAlerts
{
    public static readonly TimeSpan WarningLifetime = TimeSpan.FromHours(1);

    /// <summary>Describes the alerts that a follower loses by adopting the leader's state, or returns an empty string.</summary>
    public static string Describe(AlertsState follower, AlertsState leader, string leaderName)
    {
        // Each leader assigns its own IDs, so alerts are matched by their subject.
        var known = leader.OpenAlerts.Values.Concat(leader.ResolvedAlerts).ToLookup(GetKey);
        var lastEndsMs = known.ToDictionary(alerts => alerts.Key, alerts => alerts.Max(GetEndMs));
        var expiredUntilMs = leader.ResolvedAlerts.Count >= AlertsState.MaxResolvedAlerts ? leader.ResolvedAlerts.First().ResolvedMs : 0;
        var lost = follower.OpenAlerts.Values.Concat(follower.ResolvedAlerts.Reverse())
            .Where(alert => alert.FiredMs > Math.Max(expiredUntilMs, lastEndsMs.GetValueOrDefault(GetKey(alert))))
            .Select(alert => $"{AlertFormatter.GetProblemText(alert)} ({(alert.State == AlertState.Resolved ? "resolved" : "open")})")
            .ToList();
        return lost.Count == 0
            ? ""
            : $"seed {leaderName} became the leader with an outdated alert history, so these alerts and any recent mutes were lost: "
                + SeedProblem.Summarize(lost);
    }

    private static AlertKey GetKey(AlertInfo alert) => new(alert.Rule, alert.NodeId, alert.Instance);

    private static long GetEndMs(AlertInfo alert) => alert.State == AlertState.Resolved ? alert.ResolvedMs : long.MaxValue;
}
