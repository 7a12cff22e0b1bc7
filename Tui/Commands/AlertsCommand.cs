using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class AlertsCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("list", "List active alerts by severity, or past alerts with --since or --from");
        var json = JsonLinesOutput.CreateOption();
        var rangeOptions = new TimeRangeOptions();
        var filterOption = new Option<string>("--filter") { HelpName = "WORDS", Description = "Words that each alert must contain" };
        command.Add([.. rangeOptions.All, filterOption, json]);
        command.SetHandler(async run =>
        {
            var time = run.Context.Time;
            (long FromMs, long ToMs)? range = rangeOptions.IsSpecified(run.Arguments) ? rangeOptions.GetRange(run.Arguments, time) : null;
            await using var link = SeedLink.Open(run);
            var search = run.Arguments.GetValue(filterOption) ?? "";
            var (alerts, omittedCount, currentFrame) = await QueryAlertsAsync(link, range, search).ConfigureAwait(false);
            if (alerts.Count == 0 && AlertFilter.FindError(search) is { } error)
            {
                throw new UsageError($"invalid --filter: {error}");
            }

            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, alerts.Select(alert => new AlertDto(alert)));
            }
            else
            {
                var rows = (currentFrame is null ? AlertListState.ForHistory(alerts) : AlertListState.WithoutSymptoms(alerts)).ToList();
                AlertTableWriter.WriteTable(run.Output, rows, currentFrame, new Clock(time), isFiltered: search.Length > 0);
            }

            if (omittedCount > 0)
            {
                var omitted = Quantity.FormatCount(omittedCount, "more alert");
                run.Output.WriteWarning($"{omitted} not shown; narrow the list with --filter");
            }

            AlertTableWriter.WriteWarnings(run.Output, currentFrame?.Warnings ?? []);
            return ExitCodes.Success;
        });
    }

    private static async Task<(List<AlertInfo> Alerts, int OmittedCount, AlertsFrame? Now)> QueryAlertsAsync(
        SeedLink link, (long FromMs, long ToMs)? range, string filter)
    {
        if (range is var (from, to))
        {
            var query = new AlertsQuery { FromMs = from, ToMs = to, Filter = filter };
            var history = await link.AskAsync<AlertsResponse>(query).ConfigureAwait(false);
            return ([.. history.Alerts], history.Omitted, null);
        }

        var currentFrame = await link.AskAsync<AlertsFrame>(new AlertsPull { Filter = filter }).ConfigureAwait(false);
        var active = currentFrame.Alerts.Where(a => a.State != AlertState.Resolved);
        return ([.. AlertListState.OrderByUrgency(active)], AlertFormatter.CountActive(currentFrame.Omitted), currentFrame);
    }
}
