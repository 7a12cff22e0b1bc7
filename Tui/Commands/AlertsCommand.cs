namespace ClusterMonitor.Tui.Commands;

internal static class AlertsCommand
{
    public static void AddTo(ProgramCommand parent, string name)
    {
        var command = parent.AddCommand(name, "List active alerts by severity, or past alerts with --since or --from");
        var json = JsonLinesOutput.CreateOption();
        var rangeOptions = new TimeRangeOptions();
        command.Add([.. rangeOptions.All, json]);
        command.SetHandler(async run =>
        {
            var time = run.Context.Time;
            (long FromMs, long ToMs)? range = rangeOptions.IsSpecified(run.Arguments) ? rangeOptions.GetRange(run.Arguments, time) : null;
            await using var link = SeedLink.Open(run);
            var (alerts, currentFrame) = await QueryAlertsAsync(link, range).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, alerts.Select(alert => new AlertDto(alert)));
            }
            else
            {
                AlertTableWriter.WriteTable(run.Context, alerts, currentFrame, new Clock(time));
            }

            AlertTableWriter.WriteWarnings(run.Context, currentFrame?.Warnings ?? []);
            return ExitCodes.Success;
        });
    }

    private static async Task<(IReadOnlyList<AlertInfo> Alerts, AlertsFrame? Now)> QueryAlertsAsync(
        SeedLink link, (long FromMs, long ToMs)? range)
    {
        if (range is var (from, to))
        {
            var history = await link.AskAsync<AlertsAnswer>(new AlertsQuery { FromMs = from, ToMs = to }).ConfigureAwait(false);
            return ([.. history.Alerts], null);
        }

        var currentFrame = await link.AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false);
        return ([.. currentFrame.Alerts
            .Where(a => a.State != AlertState.Resolved)
            .OrderByDescending(a => a.Severity)
            .ThenByDescending(a => a.FiredMs)], currentFrame);
    }
}
