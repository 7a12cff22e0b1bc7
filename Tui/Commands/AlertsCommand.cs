using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class AlertsCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("alerts", "Lists alerts, worst first; with --since or --from, those of the past");
        var json = JsonLines.Option();
        var span = new TimeSpanOptions();
        verb.Add([.. span.All, json]);
        verb.OnRun(async run =>
        {
            var time = run.Context.Time;
            (long FromMs, long ToMs)? range = span.IsGiven(run.Arguments) ? span.Read(run.Arguments, time) : null;
            await using var link = SeedLink.Open(run);
            var (alerts, now) = await AskAsync(link, range).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLines.Write(run, alerts.Select(alert => new AlertDto(alert)));
            }
            else
            {
                AlertTables.WriteTable(run.Context, alerts, now, new Clock(time));
            }

            return ExitCodes.Done;
        });
    }

    private static async Task<(IReadOnlyList<AlertInfo> Alerts, AlertsFrame? Now)> AskAsync(SeedLink link, (long FromMs, long ToMs)? range)
    {
        if (range is var (from, to))
        {
            var was = await link.AskAsync<AlertsAnswer>(new AlertsQuery { FromMs = from, ToMs = to }).ConfigureAwait(false);
            return ([.. was.Alerts], null);
        }

        var now = await link.AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false);
        return ([.. now.Alerts
            .Where(a => a.State != AlertState.Resolved)
            .OrderByDescending(a => a.Severity)
            .ThenByDescending(a => a.FiredMs)], now);
    }
}
