namespace ClusterMonitor.Client;

/// <summary>Alerts for people.</summary>
internal static class AlertTables
{
    public static void WriteTable(ProgramContext context, IReadOnlyList<AlertInfo> alerts, AlertsFrame? now, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        if (alerts.Count > 0)
        {
            var rows = alerts.Select(a => new[]
            {
                a.Id,
                a.Severity.Word(),
                Standing(a),
                clock.Exact(a.FiredMs > 0 ? a.FiredMs : a.SinceMs, buffer).ToString(),
                a.Node,
                a.Rule,
                a.Text,
            }).ToList();
            ReportTables.Write(context, ["ID", "SEVERITY", "STATE", "SINCE", "NODE", "RULE", "WHAT"], rows);
        }

        foreach (var line in now is null ? [] : Remarks(now, clock))
        {
            context.Out.WriteLine(ControlCharEscaper.Escape(line));
        }

        if (alerts.Count == 0)
        {
            context.Out.WriteLine(now is null ? "nothing fired in that time" : "nothing is wrong");
        }
    }

    private static string Standing(AlertInfo alert) => alert switch
    {
        { State: AlertState.Resolved, Ended.Length: > 0 } => $"resolved: {alert.Ended}",
        { Acknowledged: { } word } => $"acknowledged by {word.Who}",
        _ when AlertFormatter.Quiet(alert) is { Length: > 0 } quiet => quiet,
        _ => alert.State.Word(),
    };

    private static IEnumerable<string> Remarks(AlertsFrame now, Clock clock)
    {
        foreach (var silence in now.Silences)
        {
            var why = silence.Set?.Why.Length > 0 ? $": {silence.Set.Why}" : "";
            var until = Moment(silence.UntilMs, clock);
            yield return $"silence {silence.Id} until {until}, {AlertFormatter.Of(silence)}, by {silence.Set?.Who}{why}";
        }

        foreach (var trouble in now.Troubles)
        {
            yield return $"receiver {trouble.Receiver} can't be reached since {Moment(trouble.SinceMs, clock)}: {trouble.Error}";
        }

        if (now.RulesProblem.Length > 0)
        {
            yield return $"the rules' file is not used as it is: {now.RulesProblem}";
        }
    }

    private static string Moment(long ms, Clock clock) => clock.Moment(ms, new char[Quantity.BufferSize]).ToString();
}
