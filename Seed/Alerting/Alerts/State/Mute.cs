namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// Mutes matching alerts for a limited time. The mute expires by the wall clock or the monotonic clock, whichever comes first, so
/// setting the clock back cannot extend it.
/// </summary>
internal sealed class Mute
{
    private readonly long _untilMonotonicMs;

    public Mute(MuteInfo info, ClockReading now)
    {
        Info = info;
        _untilMonotonicMs = now.MonotonicMs + Math.Clamp(info.UntilMs - now.RetentionTimeMs, 0, Math.Max(0, info.UntilMs - info.FromMs));
    }

    public MuteInfo Info { get; }

    /// <summary>
    /// Returns a copy with corrected times if the wall clock was set back, or null otherwise. Without the correction, a restart would
    /// extend the mute because only wall-clock times are persisted.
    /// </summary>
    public MuteInfo? AdjustForClockChange(ClockReading now)
    {
        var driftMs = Info.UntilMs - (now.WallMs + _untilMonotonicMs - now.MonotonicMs);
        if (driftMs < 1000)
        {
            return null;
        }

        var adjusted = Info.Clone();
        adjusted.FromMs -= driftMs;
        adjusted.UntilMs -= driftMs;
        return adjusted;
    }

    public static string Describe(MuteInfo info) => string.Join(
        ", ",
        new[]
            {
                info.Subject is { } subject ? AlertFormatter.FormatRuleAndSubject(subject) : info.AlertId,
                info.Rule.Length > 0 ? $"rule {info.Rule}" : "",
                info.Node.Length > 0 ? $"node {info.Node}" : "",
            }
            .Where(part => part.Length > 0)
            .Concat(info.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}={l.Value}")));

    public bool IsExpired(ClockReading now) => now.WallMs >= Info.UntilMs || now.MonotonicMs >= _untilMonotonicMs;

    /// <summary>An expired mute is kept while the clock may be ahead, so that it applies again after a correction.</summary>
    public bool CanDelete(ClockReading now) => now.RetentionTimeMs >= Info.UntilMs || now.MonotonicMs >= _untilMonotonicMs;

    public bool Matches(AlertInfo alert) =>
        MatchesSubject(alert)
        && (Info.Rule.Length == 0 || NamePattern.Matches(Info.Rule, alert.Rule))
        && (Info.Node.Length == 0 || NamePattern.MatchesHost(Info.Node, alert.Node))
        && Info.Labels.All(l => l.Key == "node"
            ? NamePattern.MatchesHost(l.Value, alert.Node)
            : NamePattern.Matches(l.Value, AlertFields.GetValue(alert, l.Key)));

    /// <summary>Returns the fields that identify an alert each time that it fires, and those that scopes and lists need.</summary>
    public static AlertInfo CreateSubject(AlertInfo alert) => new()
    {
        Rule = alert.Rule,
        NodeId = alert.NodeId,
        Instance = alert.Instance,
        Node = alert.Node,
        CheckTitle = alert.CheckTitle,
        Metric = alert.Metric,
        Attributes = { alert.Attributes },
    };

    public bool MatchesSubject(AlertInfo alert) => Info.Subject is { } subject
        ? AlertsState.GetKey(subject) == AlertsState.GetKey(alert)
        : Info.AlertId.Length == 0 || Info.AlertId == alert.Id;
}
