using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Formatting;

/// <summary>Formats alerts and mutes consistently across all views.</summary>
internal static class AlertFormatter
{
    public const string RebootMetric = "monitor.reboot.downtime";

    /// <summary>The source of the seed problem that reports a suspended or starved seed.</summary>
    public const string MonitoringGapSource = "monitoring gap";

    public const string NoData = "no data";

    public static string FormatState(AlertState state) => state == AlertState.Unknown ? NoData : state.ToName();

    /// <summary>Returns the tab title for a category.</summary>
    public static string Format(AlertCategory category) =>
        category == AlertCategory.Muted ? "muted" : category.ToString().ToLowerInvariant();

    /// <summary>Returns the number of unacknowledged critical and warning alerts, as displayed in menus.</summary>
    public static int CountFiring(AlertCounts counts) => counts.Critical + counts.Warning;

    public static int CountActive(IEnumerable<OmittedAlerts> groups) => groups.Where(g => g.State != AlertState.Resolved).Sum(g => g.Count);

    public static AlertCounts Count(IEnumerable<AlertInfo> alerts)
    {
        var counts = new AlertCounts();
        foreach (var alert in Fleet.AlertListState.WithoutSymptoms(alerts))
        {
            switch (alert)
            {
                case { State: AlertState.Resolved }:
                    break;
                case { State: AlertState.Pending }:
                    counts.Pending++;
                    break;
                case { Acknowledged: not null }:
                    counts.Acknowledged++;
                    break;
                case { MutedUntilMs: > 0 } or { Held: true } or { Cause.Length: > 0 }:
                    counts.Muted++;
                    break;
                case { State: AlertState.Unknown }:
                    counts.Unknown++;
                    break;
                case { Severity: Severity.Critical }:
                    counts.Critical++;
                    break;
                case { Severity: Severity.Warning }:
                    counts.Warning++;
                    break;
                default:
                    counts.Info++;
                    break;
            }
        }

        return counts;
    }

    /// <summary>Returns the text with which an alert fired. Release 0.2.0 did not keep it for resolved alerts.</summary>
    public static string GetFiredText(AlertInfo alert) => alert switch
    {
        { FiredText.Length: > 0 } => alert.FiredText,
        { State: AlertState.Resolved } => alert.Rule,
        _ => alert.Text,
    };

    /// <summary>Returns whether the alert has both a firing message and a recovery message.</summary>
    public static bool HasRecoveryText(AlertInfo alert) => alert is { State: AlertState.Resolved, FiredText.Length: > 0 };

    /// <summary>Returns the current message of an open alert, or the firing message of a resolved alert if available.</summary>
    public static string GetProblemText(AlertInfo alert) => HasRecoveryText(alert) ? alert.FiredText : alert.Text;

    /// <summary>Makes room for the cause in a row that already names the node.</summary>
    public static string RemoveSubject(string summary, string node) =>
        new[] { $"{node}: ", $"{node} is " }.FirstOrDefault(prefix => summary.StartsWith(prefix, StringComparison.Ordinal)) is { } subject
            ? summary[subject.Length..]
            : summary;

    /// <summary>Returns the time from the start of the condition until it cleared, or null for an open alert or a notice.</summary>
    public static long? GetDurationMs(AlertInfo alert) =>
        alert.ResolvedMs > 0 && !IsNotice(alert) ? Math.Max(0, alert.ResolvedMs - alert.ClearDelayMs - alert.SinceMs) : null;

    /// <summary>Returns the text of the event at which an alert fired or resolved, without the name of the node.</summary>
    public static string GetEventText(AlertInfo alert, bool isResolved)
    {
        var text = isResolved ? alert.Text : GetFiredText(alert);

        // A reason such as "node removed" does not identify the alert.
        if (isResolved && text.EndsWith($": {alert.Ended}", StringComparison.Ordinal))
        {
            text = $"{text} ({alert.Rule})";
        }

        if (text.StartsWith($"{alert.Node}: ", StringComparison.Ordinal))
        {
            text = text[(alert.Node.Length + 2)..];
        }

        // The time between the two events of an alert includes the wait for the recovery, so it is not the duration.
        return isResolved && alert.ClearDelayMs > 0 && GetDurationMs(alert) is { } durationMs
            ? $"lasted {Durations.Format(durationMs)}, ended {Durations.Format(alert.ClearDelayMs)} earlier: {text}"
            : text;
    }

    /// <summary>Returns the duration that lists show for a resolved alert. For a notice, this is how long it was open.</summary>
    public static long GetListedDurationMs(AlertInfo alert) => GetDurationMs(alert) ?? alert.ResolvedMs - alert.SinceMs;

    /// <summary>Returns what was found when the alert fired, with the top consumers first.</summary>
    public static IEnumerable<string> GetEvidence(AlertInfo alert) =>
        alert.Evidence is { } evidence ? evidence.DiskUsage.Concat(evidence.Consumers).Concat(evidence.Changes) : [];

    public static bool AreReceiversUnknown(AlertInfo alert) =>
        alert is { State: AlertState.Resolved, ReceiversRecorded: false, Notified.Count: 0, Deliveries.Count: 0 };

    /// <summary>Describes an alert without deliveries. Releases before 0.6.0 stored only the names of the receivers.</summary>
    public static string FormatReceivers(AlertInfo alert)
    {
        if (AreReceiversUnknown(alert))
        {
            return "receivers not recorded";
        }

        if (alert.SuppressionReason.Length > 0)
        {
            return $"not sent: {alert.SuppressionReason}";
        }

        return alert.Notified.Count > 0 ? $"notified {string.Join(", ", alert.Notified)}" : "no notifications sent";
    }

    public static IEnumerable<string> FormatErrors(IEnumerable<ReceiverError> receivers, string rulesError) =>
    [
        .. receivers.Select(r => $"receiver {r.Receiver} is failing: {r.Error}"),
        .. rulesError.Length > 0 ? [$"failed to load the rules file: {rulesError}"] : Array.Empty<string>(),
    ];

    /// <summary>
    /// Returns the reason an alert is muted (a mute, maintenance or an inhibiting alert), or an empty string if it is not muted.
    /// </summary>
    public static string FormatMuteReason(AlertInfo alert) => alert switch
    {
        { MutedUntilMs: > 0 } => $"muted (ID {alert.MuteId})",
        { Held: true } => "maintenance",
        { Cause.Length: > 0, State: not AlertState.Resolved } => $"inhibited by {alert.Cause}",
        _ => "",
    };

    /// <summary>Lists why an open alert is not being sent, as in <c>muted by ann (s3) until 18:46, inhibited by a2</c>.</summary>
    public static string FormatSuppressions(AlertInfo alert, Func<long, string> formatTime) => string.Join(
        ", ", alert.Suppressions.Select(cause => cause.UntilMs > 0 ? $"{cause.Reason} until {formatTime(cause.UntilMs)}" : cause.Reason));

    /// <inheritdoc cref="FormatSuppressions(AlertInfo, Func{long, string})"/>
    public static string FormatSuppressions(AlertInfo alert, Clock clock) =>
        FormatSuppressions(alert, timeMs => clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString());

    /// <summary>Returns the reason that lasts longest, in a form that fits in a column.</summary>
    public static string SummarizeSuppressions(AlertInfo alert, Clock clock) => alert.Suppressions switch
    {
        [{ UntilMs: > 0 } first, ..] => $"{(first.Kind == MuteKinds.Muted ? "muted" : first.Kind)} until "
            + clock.FormatShortTime(first.UntilMs, stackalloc char[Quantity.BufferSize]).ToString(),
        [var first, ..] => first.Reason,
        _ => FormatMuteReason(alert),
    };

    /// <summary>Describes what a mute of the alert covers, for example <c>filesystem-full on web-1 (mountpoint=/var)</c>.</summary>
    public static string FormatRuleAndSubject(AlertInfo alert)
    {
        var name = alert.CheckTitle.Length > 0 ? alert.CheckTitle : alert.Node;
        var text = name.Length > 0 ? $"{alert.Rule} on {name}" : alert.Rule;
        return alert.Instance.Length > 0 ? $"{text} ({alert.Instance})" : text;
    }

    /// <summary>Formats what a mute covers, for example <c>rule=disk-full node=web-*</c>.</summary>
    public static string Format(MuteInfo mute)
    {
        (string Key, string Value)[] parts =
        [
            ("alert", mute.Subject is null ? mute.AlertId : ""),
            ("rule", mute.Rule),
            ("node", mute.Node),
            .. mute.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => (l.Key, l.Value)),
        ];
        var matchers = string.Join(' ', parts.Where(p => p.Value.Length > 0).Select(p => $"{p.Key}={p.Value}"));
        return mute.Subject is { } subject ? $"{FormatRuleAndSubject(subject)} {matchers}".TrimEnd() : matchers;
    }

    /// <summary>A notice fires after its problem has ended, and states the duration in its text. It stays open for a fixed time.</summary>
    private static bool IsNotice(AlertInfo alert) =>
        alert.Metric == RebootMetric || alert.Attributes.GetValueOrDefault("source") == MonitoringGapSource;
}
