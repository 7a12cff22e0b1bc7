using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes alerts as human-readable tables.</summary>
internal static class AlertTableWriter
{
    private const int MaxIdsPerError = 5;

    /// <summary>Gets the columns that <see cref="FormatRow"/> fills.</summary>
    public static IReadOnlyList<OutputColumn> Columns { get; } =
    [
        Value("ID"), Status("SEVERITY"), Value("STATE"), Value("SINCE", 1), Value("NODE"), Value("RULE", 2),
        Text("SUMMARY") with { MinTextWidth = 36 },
    ];

    public static void WriteTable(
        CommandOutput output, IReadOnlyList<AlertInfo> alerts, AlertsFrame? currentFrame, Clock clock, bool isFiltered = false)
    {
        if (alerts.Count > 0)
        {
            output.WriteTable(Columns, alerts.Select(alert => FormatRow(output, alert, clock)));
        }

        var errors = GetDeliveryErrors(alerts, currentFrame?.ReceiverErrors ?? []);
        foreach (var line in errors.Concat(currentFrame is null ? [] : GetFooterLines(currentFrame, clock)).Concat(GetEvidence(alerts)))
        {
            output.WriteNote(line);
        }

        if (alerts.Count == 0 && isFiltered)
        {
            output.WriteLine("no alerts match the filter");
        }
        else if (alerts.Count == 0)
        {
            output.WriteLine(currentFrame is null ? "no alerts in this time range" : "no active alerts");
        }
    }

    /// <summary>A terminal gets a state of one word, and a summary that starts with the cause.</summary>
    public static string[] FormatRow(CommandOutput output, AlertInfo alert, Clock clock)
    {
        var (status, summary) = (FormatStatus(alert), FormatSummary(alert, clock));
        if (output.Width is not null)
        {
            var isDetailInStatus = alert is { State: AlertState.Resolved, Ended.Length: > 0 }
                or { State: not AlertState.Resolved, Acknowledged: not null };
            summary = AlertFormatter.RemoveSubject(summary, alert.Node) + (isDetailInStatus ? $"; {status}" : "");
            status = status.Split(' ', ':')[0];
        }

        var since = clock.FormatLongTime(alert.SinceMs, new char[Quantity.BufferSize]).ToString();
        return [alert.Id, alert.Severity.ToName(), status, since, alert.Node, alert.Rule, summary];
    }

    public static void WriteWarnings(CommandOutput output, IEnumerable<NotificationWarning> warnings)
    {
        foreach (var warning in warnings)
        {
            output.WriteWarning(warning.Text);
        }
    }

    private static string FormatSummary(AlertInfo alert, Clock clock)
    {
        var text = AlertFormatter.HasRecoveryText(alert) ? $"{alert.FiredText}; resolved: {alert.Text}" : alert.Text;
        if (alert.FormerNode.Length > 0)
        {
            text += $" (formerly {alert.FormerNode})";
        }

        if (alert is { State: AlertState.Resolved, Acknowledged: { } acknowledgment })
        {
            text += $"; acknowledged by {acknowledgment.User}";
        }

        if (alert.Suppressions.Count > 0)
        {
            text += $"; {AlertFormatter.FormatSuppressions(alert, clock)}";
        }

        if (alert.DelayReasons.Count > 0)
        {
            text += $"; delayed while {DeliveryFormatter.FormatDelayReason(alert)}";
        }

        if (alert is { State: AlertState.Resolved, Deliveries.Count: 0 })
        {
            text += $"; {AlertFormatter.FormatReceivers(alert)}";
        }

        var outcomes = DeliveryFormatter.OrderByUrgency(alert).Select(d => DeliveryFormatter.FormatOutcome(alert, d, clock)).ToList();
        return outcomes.Count > 0 ? $"{text} [{string.Join("; ", outcomes)}]" : text;
    }

    private static IEnumerable<string> GetEvidence(IEnumerable<AlertInfo> alerts) =>
        from alert in alerts
        where alert.Evidence is not null
        select $"when {alert.Id} fired: {string.Join(" | ", AlertFormatter.GetEvidence(alert))}";

    /// <summary>Lists each error once, because errors are long and many alerts share them.</summary>
    /// <param name="receiverErrors">The receiver errors that the footer already shows.</param>
    private static IEnumerable<string> GetDeliveryErrors(IEnumerable<AlertInfo> alerts, IEnumerable<ReceiverError> receiverErrors)
    {
        var idsByError =
            from alert in alerts
            from delivery in DeliveryFormatter.GetAll(alert)
            where delivery.Error.Length > 0 && !receiverErrors.Any(t => t.Receiver == delivery.Receiver && t.Error == delivery.Error)
            group alert.Id by (DeliveryFormatter.FormatTarget(alert, delivery), DeliveryFormatter.FormatState(delivery), delivery.Error);
        foreach (var ids in idsByError)
        {
            var (target, state, error) = ids.Key;
            var omitted = ids.Count() > MaxIdsPerError ? $" and {ids.Count() - MaxIdsPerError} more" : "";
            yield return $"{string.Join(", ", ids.Take(MaxIdsPerError))}{omitted} to {target}: {state}: {error}";
        }
    }

    private static string FormatStatus(AlertInfo alert) => alert switch
    {
        { State: AlertState.Resolved, Ended.Length: > 0 } => $"resolved: {alert.Ended}",
        { Acknowledged: { } acknowledgment } => $"acknowledged by {acknowledgment.User}",
        _ when AlertFormatter.FormatMuteReason(alert) is { Length: > 0 } muteReason => muteReason,
        _ => alert.State.ToName(),
    };

    private static IEnumerable<string> GetFooterLines(AlertsFrame currentFrame, Clock clock)
    {
        foreach (var mute in currentFrame.Mutes)
        {
            var reason = mute.Set?.Reason.Length > 0 ? $": {mute.Set.Reason}" : "";
            var until = FormatTime(mute.UntilMs, clock);
            yield return $"muted {AlertFormatter.Format(mute)} (ID {mute.Id}) until {until} by {mute.Set?.User}{reason}";
        }

        foreach (var receiverError in currentFrame.ReceiverErrors)
        {
            yield return $"receiver {receiverError.Receiver} failing since {FormatTime(receiverError.SinceMs, clock)}: "
                + $"{receiverError.Error}";
        }

        if (currentFrame.RulesProblem.Length > 0)
        {
            yield return $"failed to load the rules file: {currentFrame.RulesProblem}";
        }
    }

    private static string FormatTime(long ms, Clock clock) => clock.FormatShortTime(ms, new char[Quantity.BufferSize]).ToString();
}
