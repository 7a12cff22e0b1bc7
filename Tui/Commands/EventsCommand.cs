using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class EventsCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("events", "Lists changes of state and actions on machines, oldest first");
        var json = JsonLines.Option();
        var span = new TimeSpanOptions();
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep printing new events" };
        verb.Add([.. span.All, json, follow]);
        verb.OnRun(async run =>
        {
            var (from, to) = span.Read(run.Arguments, run.Context.Time);
            var follows = run.Arguments.GetValue(follow);
            if (follows && span.HasEnd(run.Arguments))
            {
                throw new UsageError("--follow and --to exclude each other");
            }

            await using var link = SeedLink.Open(run);
            var log = new EventLog();
            var clock = new Clock(run.Context.Time);
            var isJson = run.Arguments.GetValue(json);
            var query = new EventsQuery { FromMs = from, ToMs = follows ? long.MaxValue : to };
            async Task<IReadOnlyList<EventLine>> ReadAsync()
            {
                var changes = await EventPages.ReadAllAsync(page => link.AskAsync<EventsAnswer>(page), query).ConfigureAwait(false);
                var actions = await link.AskAsync<object>(log.AskForActions(from, query.ToMs)).ConfigureAwait(false);
                if (actions is QueryRefused refused)
                {
                    run.Context.Complain($"actions on machines are missing: {refused.Text}");
                }

                return [.. log.Take(changes).Concat(log.Take(actions as AlertsAnswer ?? new())).OrderBy(l => l.TimeMs)];
            }

            if (!follows)
            {
                var lines = await ReadAsync().ConfigureAwait(false);
                if (isJson)
                {
                    JsonLines.Write(run, lines.Select(line => new EventDto(line)));
                }
                else
                {
                    ReportTables.WriteEvents(run.Context, lines, clock);
                }

                return ExitCodes.Done;
            }

            return await FollowOption.RunAsync(run, async () =>
            {
                var news = await ReadAsync().ConfigureAwait(false);
                query.FromMs = log.Lines.Find(l => l.Action is null)?.TimeMs ?? query.FromMs;
                if (isJson)
                {
                    JsonLines.Write(run, news.Select(line => new EventDto(line)));
                }
                else
                {
                    ReportTables.WriteNews(run.Context, news, clock);
                }
            }).ConfigureAwait(false);
        });
    }
}
