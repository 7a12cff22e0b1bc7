using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class StatusCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("status", "Prints the fleet, now or at a time of the past");
        var json = new Option<bool>("--json") { Description = "As one JSON object" };
        var at = new Option<string>("--at") { Description = $"Show the past: {TimeParser.Hint}", HelpName = "TIME" };
        var follow = new Option<bool>("--follow", "-f") { Description = "With --json: again each second, an object per line" };
        verb.Add(json, at, follow);
        verb.OnRun(async run =>
        {
            var then = run.Arguments.GetValue(at) is { } text and not "now"
                ? TimeSpanOptions.Moment("--at", text, run.Context.Time)
                : (DateTimeOffset?)null;
            var follows = run.Arguments.GetValue(follow);
            if (follows && (then is not null || !run.Arguments.GetValue(json)))
            {
                throw new UsageError("--follow needs --json and no --at; people follow the fleet with Tui alone");
            }

            await using var link = SeedLink.Open(run);
            if (follows)
            {
                return await FollowAsync(run, link).ConfigureAwait(false);
            }

            var clock = new Clock(run.Context.Time);
            var fleet = then is { } moment
                ? await PastAsync(link, moment, clock).ConfigureAwait(false)
                : await NowAsync(link, clock).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                WriteJson(run, fleet);
            }
            else
            {
                ReportTables.WriteStatus(run.Context, fleet, clock);
            }

            return ExitCodes.Done;
        });
    }

    private static async Task<FleetState> NowAsync(SeedLink link, Clock clock)
    {
        var fleet = new FleetState();
        await link.ReadAsync(fleet, members: true).ConfigureAwait(false);
        clock.SeedSaid(fleet.TimeMs);
        return fleet;
    }

    private static Task<int> FollowAsync(ProgramRun run, SeedLink link)
    {
        var fleet = new FleetState();
        return FollowOption.RunAsync(run, async () =>
        {
            if (!await link.ReadAsync(fleet).ConfigureAwait(false))
            {
                fleet = new FleetState();
                await link.ReadAsync(fleet).ConfigureAwait(false);
            }

            WriteJson(run, fleet);
        });
    }

    private static void WriteJson(ProgramRun run, FleetState fleet) => run.Context.Out.WriteLine(Json.Text(new FleetDto(fleet)));

    private static async Task<FleetState> PastAsync(SeedLink link, DateTimeOffset moment, Clock clock)
    {
        var query = new FleetAtQuery { TimeMs = moment.ToUnixTimeMilliseconds(), Parts = true };
        var answer = await link.AskAsync<FleetAt>(query, Patience).ConfigureAwait(false);
        while (answer.More.Length > 0)
        {
            query.After = answer.More;
            var part = await link.AskAsync<FleetAt>(query, Patience).ConfigureAwait(false);
            answer.Nodes.Add(part.Nodes);
            answer.More = part.More;
        }

        clock.SeedSaid(answer.NowMs);
        clock.LookedAtMs = answer.TimeMs;
        return FleetState.Of(answer);
    }
}
