namespace ClusterMonitor.Seed.Alerts.Life;

/// <summary>
/// Mutes alerts that match, for a time. It ends when either clock has reached the end: setting one back makes no silence longer. Pure.
/// </summary>
internal sealed class Silence
{
    private readonly long _untilMonoMs;

    public Silence(SilenceInfo info, ClockReading now)
    {
        Info = info;
        _untilMonoMs = now.MonoMs + Math.Clamp(info.UntilMs - now.WallMs, 0, Math.Max(0, info.UntilMs - info.FromMs));
    }

    public SilenceInfo Info { get; }

    /// <summary>
    /// The same with times that match a wall clock that was set back; null when they match. Without that, a restart, which knows only the
    /// wall clock, would make it longer.
    /// </summary>
    public SilenceInfo? Reset(ClockReading now)
    {
        var early = Info.UntilMs - (now.WallMs + _untilMonoMs - now.MonoMs);
        if (early < 1000)
        {
            return null;
        }

        var reset = Info.Clone();
        reset.FromMs -= early;
        reset.UntilMs -= early;
        return reset;
    }

    public static string Say(SilenceInfo info) => string.Join(
        ", ",
        new[] { info.AlertId, info.Rule.Length > 0 ? $"rule {info.Rule}" : "", info.Node.Length > 0 ? $"node {info.Node}" : "" }
            .Where(part => part.Length > 0)
            .Concat(info.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}={l.Value}")));

    public bool IsOver(ClockReading now) => now.WallMs >= Info.UntilMs || now.MonoMs >= _untilMonoMs;

    public bool Fits(AlertInfo alert) =>
        (Info.AlertId.Length == 0 || Info.AlertId == alert.Id)
        && (Info.Rule.Length == 0 || NamePattern.Matches(Info.Rule, alert.Rule))
        && (Info.Node.Length == 0 || NamePattern.MatchesHost(Info.Node, alert.Node))
        && Info.Labels.All(l => l.Key == "node"
            ? NamePattern.MatchesHost(l.Value, alert.Node)
            : NamePattern.Matches(l.Value, AlertFields.Of(alert, l.Key)));
}
