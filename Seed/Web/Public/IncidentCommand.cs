using System.CommandLine;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary><c>Seed web incident</c>: manages public incidents. It changes the data folder; a running seed follows at once.</summary>
internal static class IncidentCommand
{
    public static void AddTo(ProgramCommand web)
    {
        var verb = web.Verb("incident", "Manages public incidents and maintenance");
        AddOpen(verb.Verb("open", "Opens an incident, and prints its number"));
        AddWord(verb.Verb("update", "Adds an update to an incident"), isEnd: false);
        AddWord(verb.Verb("end", "Ends an incident"), isEnd: true);
        verb.Verb("list", "Lists the incidents of the last three months").OnRun(ListAsync);
    }

    private static void AddOpen(ProgramCommand verb)
    {
        var title = new Argument<string>("TITLE") { Description = "Public title in one line" };
        var text = new Option<string>("--text") { HelpName = "TEXT", Description = "Public text about it", Required = true };
        var services = new Option<string[]>("--service")
        {
            HelpName = "NAME",
            Description = "An affected service of the page (may be repeated)",
        };
        var from = new Option<string>("--from")
        {
            HelpName = "TIME",
            Description = $"Start of the incident: {TimeParser.Hint}",
            DefaultValueFactory = _ => "now",
        };
        var length = new Option<string?>("--for") { HelpName = "TIME", Description = "Duration of a maintenance: 30m, 2h, …" };
        var alert = new Option<string?>("--alert") { HelpName = "ID", Description = "Ends when this alert ends" };
        verb.Add(title, text, services, from, length, alert);
        verb.OnRun(async run =>
        {
            var arguments = run.Arguments;
            var time = run.Context.Time;
            var page = new PageTime(time, Book(run).Read().Page?.Zone);
            if (!TimeParser.TryParse(arguments.GetValue(from)!, page, out var begin))
            {
                throw new UsageError($"--from is \"{arguments.GetValue(from)}\"; it must be {TimeParser.Hint}");
            }

            var lasts = TimeSpan.Zero;
            if (arguments.GetValue(length) is { } given && !HoconUnits.TryDuration(given, out lasts))
            {
                throw new UsageError($"--for is \"{given}\"; it must be a time such as 2h");
            }

            var now = time.GetUtcNow();
            var affected = PublicSettings.Known(arguments.GetValue(services) ?? [], Shown(run));
            DateTimeOffset? until = lasts > TimeSpan.Zero ? begin + lasts : null;
            var first = new IncidentUpdate(now, arguments.GetRequiredValue(text), Environment.UserName);
            var incident = new Incident(
                0, arguments.GetRequiredValue(title), affected, arguments.GetValue(alert) ?? "", begin, until, null, [first]);
            return await run.PrintAsync($"{Book(run).Update(book => book.Open(incident, now)).Id}").ConfigureAwait(false);
        });
    }

    private static void AddWord(ProgramCommand verb, bool isEnd)
    {
        var id = new Argument<int>("ID") { Description = "Number of the incident, from Seed web incident list" };
        var text = new Argument<string>("TEXT")
        {
            Description = "Public text",
            Arity = isEnd ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        };
        verb.Add(id, text);
        verb.OnRun(async run =>
        {
            var update = new IncidentUpdate(run.Context.Time.GetUtcNow(), run.Arguments.GetValue(text) ?? "", Environment.UserName);
            var number = run.Arguments.GetValue(id);
            var incident = Book(run).Update(book => isEnd ? book.End(number, update) : book.Update(number, update));
            return await run.PrintAsync($"{incident.Id}  {incident.Title}  {(isEnd ? "is over" : "is updated")}").ConfigureAwait(false);
        });
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        var now = run.Context.Time.GetUtcNow();
        foreach (var incident in Book(run).Read().Incidents)
        {
            var state = PublicStateNames.Of(incident.Phase(now));
            await run.PrintAsync($"{incident.Id}  {state}  {incident.From.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z  {incident.Title}")
                .ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    /// <summary>Services of the public page: by the settings, or else as the running seed noted them in its data folder.</summary>
    private static ImmutableArray<string> Shown(ProgramRun run) =>
        PublicSettings.From(run.Settings)?.Names
        ?? Book(run).Read().Page?.Services
        ?? throw new UserError(
            "there is no public page: monitor.seed.web.public.enabled switches it on. If the seed was started with --config FILE, give "
                + "that here too");

    private static JsonFileStore<StatusIncidents> Book(ProgramRun run) => StatusIncidents.In(WebCommand.Folder(run));

    /// <summary>Reads times as the page shows them.</summary>
    /// <param name="zone">Time zone of the seed; null or unknown here: that of this program.</param>
    private sealed class PageTime(TimeProvider time, string? zone) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } =
            zone is not null && TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var known) ? known : time.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();
    }
}
