using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>incident</c>.</summary>
internal static class IncidentCommands
{
    public static void AddTo(ProgramCommand group)
    {
        AddOpen(group);
        ConfigureUpdate(group.AddCommand("update", "Add an update to an incident"), resolves: false);
        ConfigureUpdate(group.AddCommand("resolve", "Resolve an incident"), resolves: true);
        AddList<IncidentDto>(
            group,
            "List incidents from the last three months",
            "no incidents in the last three months",
            async run => await SendAsync(run, new ListIncidents()).ConfigureAwait(false),
            [Value("ID"), Status("STATE"), Value("FROM", 1), Value("UNTIL", 2), Text("TITLE"), Text("PAGES", 3)],
            (i, output) =>
                [$"{i.Id}", FormatState(i.State), FormatNearTime(i.From, output), FormatNearTime(i.To, output), i.Title, FormatPages(i)]);
    }

    private static void AddOpen(ProgramCommand group)
    {
        var command = group.AddCommand("open", "Create an incident and print its ID");
        var title = new Argument<string>("TITLE") { Description = "Single-line public title" };
        var text = new Option<string>("--text") { HelpName = "TEXT", Description = "Public description", Required = true };
        var components = new Option<string[]>("--component")
        {
            HelpName = "NAME",
            Description = "Affected status page component (repeatable)",
        };
        var pages = new Option<string[]>("--page")
        {
            HelpName = "NAME",
            Description = "Status page that shows the incident (repeatable) [default: the pages of its components, or all]",
        };
        var from = new Option<string>("--from")
        {
            HelpName = "TIME",
            Description = "Start time, such as now, 20:15 (most recent), 1h (ago), or 2030-01-15 22:00 for planned maintenance",
            DefaultValueFactory = _ => "now",
        };
        var durationOption = new Option<string?>("--for") { HelpName = "TIME", Description = "Maintenance duration, such as 30m or 2h" };
        var alert = new Option<string?>("--alert") { HelpName = "ID", Description = "Resolve the incident when this alert resolves" };
        command.Add(title, text, components, pages, from, durationOption, alert);
        command.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            if (!TimeParser.TryParse(arguments.GetValue(from)!, run.Context.Time, out var start))
            {
                throw new UsageError($"invalid value \"{arguments.GetValue(from)}\" for --from: must be {TimeParser.ExpectedFormat}");
            }

            if (!IncidentTimes.IsValidStart(start))
            {
                throw new UsageError($"invalid value \"{arguments.GetValue(from)}\" for --from: must be {IncidentTimes.ExpectedStart}");
            }

            var duration = TimeSpan.Zero;
            if (arguments.GetValue(durationOption) is { } durationText && !IncidentTimes.TryParseDuration(durationText, out duration))
            {
                throw new UsageError($"invalid value \"{durationText}\" for --for: must be {IncidentTimes.ExpectedDuration}");
            }

            if (IncidentTimes.GetMissingDateError(arguments.GetValue(from)!, start, duration, run.Context.Time.GetUtcNow()) is { } error)
            {
                throw new UsageError($"invalid value \"{arguments.GetValue(from)}\" for --from: {error}");
            }

            var request = new OpenIncident
            {
                Title = arguments.GetRequiredValue(title),
                Text = arguments.GetRequiredValue(text),
                Components = { arguments.GetValue(components) ?? [] },
                Pages = { arguments.GetValue(pages) ?? [] },
                Alert = arguments.GetValue(alert) ?? "",
                FromMs = start.ToUnixTimeMilliseconds(),
            };
            if (duration > TimeSpan.Zero)
            {
                request.UntilMs = (start + duration).ToUnixTimeMilliseconds();
            }

            var opened = (await SendAsync(run, request).ConfigureAwait(false))[0];
            return await run.PrintAsync($"{opened.Id}").ConfigureAwait(false);
        });
    }

    private static void ConfigureUpdate(ProgramCommand command, bool resolves)
    {
        var id = new Argument<int>("ID") { Description = "Incident ID, as shown by `clustermonitor incident list`" };
        var text = new Argument<string>("TEXT")
        {
            Description = resolves ? "Public resolution message" : "Public update text",
            Arity = resolves ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        };
        command.Add(id, text);
        command.SetHandler(async run =>
        {
            var request = new UpdateIncident
            {
                Id = run.Arguments.GetValue(id),
                Text = run.Arguments.GetValue(text) ?? "",
                Resolve = resolves,
            };
            var incident = (await SendAsync(run, request).ConfigureAwait(false))[0];
            var ending = incident.State == "canceled" ? "canceled" : "resolved";
            var outcome = resolves ? ending : "updated";
            return await run.PrintAsync($"{request.Id}  {incident.Title}  {outcome}").ConfigureAwait(false);
        });
    }

    private static async Task<List<IncidentDto>> SendAsync(CommandInvocation run, object request)
    {
        var response = await AskAsync<IncidentList>(run, request).ConfigureAwait(false);
        return [.. response.Incidents.Select(incident => IncidentDto.Create(incident, run.Context.Time.GetUtcNow()))];
    }

    private static string FormatPages(IncidentDto incident) => incident.Pages switch
    {
        null => "all",
        [] => "none",
        var pages => string.Join(',', pages),
    };

    private static string FormatState(string state) => state switch
    {
        "announced" => "scheduled",
        "over" => "resolved",
        _ => state,
    };
}
