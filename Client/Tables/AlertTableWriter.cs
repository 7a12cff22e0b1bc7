using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes alerts as human-readable tables.</summary>
internal static class AlertTableWriter
{
    private const int MaxIdsPerError = 5;

    public static void WriteTable(
        ProgramContext context, IReadOnlyList<AlertInfo> alerts, AlertsFrame? currentFrame, Clock clock, bool isFiltered = false)
    {
        var buffer = new char[Quantity.BufferSize];
        if (alerts.Count > 0)
        {
            var rows = alerts.Select(a => new[]
            {
                a.Id,
                a.Severity.Word(),
                FormatStatus(a),
                clock.FormatLongTime(a.SinceMs, buffer).ToString(),
                a.Node,
                a.Rule,
                FormatSummary(a, clock),
            }).ToList();
            ReportTableWriter.Write(context, ["ID", "SEVERITY", "STATE", "SINCE", "NODE", "RULE", "SUMMARY"], rows);
        }

        var errors = GetDeliveryErrors(alerts, currentFrame?.Troubles ?? []);
        var evidence = GetEvidence(alerts);
        foreach (var line in evidence.Concat(errors).Concat(currentFrame is null ? [] : GetFooterLines(currentFrame, clock)))
        {
            context.Out.WriteLine(ControlCharEscaper.Escape(line));
        }

        if (alerts.Count == 0 && isFiltered)
        {
            context.Out.WriteLine("no alerts match the filter");
        }
        else if (alerts.Count == 0)
        {
            context.Out.WriteLine(currentFrame is null ? "no alerts in this time range" : "no active alerts");
        }
    }

    /// <summary>Writes to standard error, so that the warnings do not affect programs that parse the output.</summary>
    public static void WriteWarnings(ProgramContext context, IEnumerable<NotificationWarning> warnings)
    {
        foreach (var warning in warnings)
        {
            context.WriteError($"warning: {warning.Text}");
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
            text += $"; acknowledged by {acknowledgment.Who}";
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
    /// <param name="troubles">The receiver errors that the footer already shows.</param>
    private static IEnumerable<string> GetDeliveryErrors(IEnumerable<AlertInfo> alerts, IEnumerable<ReceiverTrouble> troubles)
    {
        var idsByError =
            from alert in alerts
            from delivery in DeliveryFormatter.GetAll(alert)
            where delivery.Error.Length > 0 && !troubles.Any(t => t.Receiver == delivery.Receiver && t.Error == delivery.Error)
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
        { Acknowledged: { } acknowledgment } => $"acknowledged by {acknowledgment.Who}",
        _ when AlertFormatter.FormatMuteReason(alert) is { Length: > 0 } muteReason => muteReason,
        _ => alert.State.Word(),
    };

    private static IEnumerable<string> GetFooterLines(AlertsFrame currentFrame, Clock clock)
    {
        foreach (var silence in currentFrame.Silences)
        {
            var reason = silence.Set?.Why.Length > 0 ? $": {silence.Set.Why}" : "";
            var until = FormatTime(silence.UntilMs, clock);
            yield return $"muted {AlertFormatter.Format(silence)} (ID {silence.Id}) until {until} by {silence.Set?.Who}{reason}";
        }

        foreach (var receiverError in currentFrame.Troubles)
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
