namespace ClusterMonitor.Client;

/// <summary>Words for alerts and silences, the same on all screens.</summary>
internal static class AlertFormatter
{
    /// <summary>The name on the tab.</summary>
    public static string Of(AlertCategory shelf) => shelf.ToString().ToLowerInvariant();

    /// <summary>The number that a menu shows: critical alerts and warnings that nobody has acknowledged.</summary>
    public static int Firing(AlertCounts counts) => counts.Critical + counts.Warning;

    public static IEnumerable<string> Troubles(IEnumerable<ReceiverTrouble> receivers, string rulesProblem) =>
    [
        .. receivers.Select(r => $"{r.Receiver} can't be reached: {r.Error}"),
        .. rulesProblem.Length > 0 ? [$"the rules file is not used as it is: {rulesProblem}"] : Array.Empty<string>(),
    ];

    /// <summary><c>silence</c>, <c>maintenance</c>, <c>because of a17</c>: why it is muted; empty when it is not.</summary>
    public static string Quiet(AlertInfo alert) => alert switch
    {
        { SilencedUntilMs: > 0 } => $"silence {alert.SilenceId}",
        { Held: true } => "maintenance",
        { Cause.Length: > 0 } => $"because of {alert.Cause}",
        _ => "",
    };

    /// <summary>The subject of a silence: <c>rule=disk-full node=web-*</c>.</summary>
    public static string Of(SilenceInfo silence)
    {
        (string Key, string Value)[] parts =
        [
            ("alert", silence.AlertId),
            ("rule", silence.Rule),
            ("node", silence.Node),
            .. silence.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => (l.Key, l.Value)),
        ];
        return string.Join(' ', parts.Where(p => p.Value.Length > 0).Select(p => $"{p.Key}={p.Value}"));
    }
}
