using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class StatusCommand
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(30);

    private static string PropertyNames => string.Join(", ", NodeProperty.All.Select(property => property.Key));

    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("list", "Show the current or past status of all nodes");
        var json = JsonLinesOutput.CreateOption();
        var at = new Option<string>("--at") { Description = $"Point in time to show, such as {TimeParser.Examples}", HelpName = "TIME" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Repeat the output every second (requires --json)" };
        var filter = new Option<string>("--filter")
        {
            HelpName = "FILTER",
            Description = "Select nodes as in the dashboard, such as 'role=db state:up !version:1.2'",
        };
        var columns = new Option<string>("--columns")
        {
            HelpName = "NAMES",
            Description = $"Show these columns instead of the metrics, separated by commas: {PropertyNames}",
        };
        columns.CompletionSources.Add([.. NodeProperty.All.Select(property => property.Key)]);
        command.Add(json, at, follow, filter, columns);
        command.SetHandler(async run =>
        {
            var requestedTime = run.Arguments.GetValue(at) is { } text and not "now"
                ? TimeRangeOptions.ParseTime("--at", text, run.Context.Time)
                : (DateTimeOffset?)null;
            var isFollowing = run.Arguments.GetValue(follow);
            if (isFollowing && (requestedTime is not null || !run.Arguments.GetValue(json)))
            {
                throw new UsageError("--follow requires --json and cannot be used with --at; run `clustermonitor` for an interactive view");
            }

            var properties = ParseColumns(run.Arguments.GetValue(columns));
            if (properties is not null && run.Arguments.GetValue(json))
            {
                throw new UsageError("--columns cannot be used with --json, which always includes these fields");
            }

            var nodes = NodeFilter.Parse(run.Arguments.GetValue(filter) ?? "");
            await using var link = SeedLink.Open(run);
            if (isFollowing)
            {
                return await FollowAsync(run, link, nodes).ConfigureAwait(false);
            }

            var clock = new Clock(run.Context.Time);
            var includeStatus = !run.Arguments.GetValue(json);
            var fleet = requestedTime is { } timestamp
                ? await GetFleetAtAsync(link, timestamp, includeStatus, clock).ConfigureAwait(false)
                : await GetCurrentFleetAsync(link, includeStatus, clock).ConfigureAwait(false);
            ValidateFilter(nodes, fleet);
            if (run.Arguments.GetValue(json))
            {
                WriteJson(run, fleet, nodes);
            }
            else if (properties is not null)
            {
                NodeTableWriter.WriteProperties(run.Output, fleet, nodes, properties);
            }
            else
            {
                NodeTableWriter.WriteStatus(run.Output, fleet, clock, nodes);
                AlertTableWriter.WriteWarnings(run.Output, fleet.Status?.Warnings ?? []);
                if (fleet.Seed.Warning.Length > 0)
                {
                    run.Output.WriteWarning(fleet.Seed.Warning);
                }
            }

            return ExitCodes.Success;
        });
    }

    private static List<NodeProperty>? ParseColumns(string? text) => text?.Split(',', StringSplitOptions.TrimEntries)
        .Select(name => NodeProperty.Find(name)
            ?? throw new UsageError($"--columns: unknown column \"{ControlCharEscaper.Escape(name)}\"; the columns are {PropertyNames}"))
        .Distinct()
        .ToList();

    private static async Task<FleetState> GetCurrentFleetAsync(SeedLink link, bool includeStatus, Clock clock)
    {
        var fleet = new FleetState { IncludesStatus = includeStatus };
        await link.UpdateFleetAsync(fleet, includeMembers: true).ConfigureAwait(false);
        clock.SyncWithSeed(fleet.TimeMs);
        return fleet;
    }

    private static Task<int> FollowAsync(CommandInvocation run, SeedLink link, NodeFilter nodes)
    {
        var fleet = new FleetState();
        var isValidated = false;
        return FollowModeRunner.RunAsync(run, async () =>
        {
            if (!await link.UpdateFleetAsync(fleet).ConfigureAwait(false))
            {
                fleet = new FleetState();
                await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
            }

            // A label that disappears later must not end the stream.
            if (!isValidated)
            {
                ValidateFilter(nodes, fleet);
                isValidated = true;
            }

            WriteJson(run, fleet, nodes);
        });
    }

    private static void ValidateFilter(NodeFilter filter, FleetState fleet)
    {
        if (filter.FindError(fleet.Rows) is { } error)
        {
            throw new UsageError($"invalid --filter: {error}");
        }
    }

    private static void WriteJson(CommandInvocation run, FleetState fleet, NodeFilter nodes) =>
        JsonLinesOutput.Write(run, new FleetDto(fleet, nodes).Nodes);

    private static async Task<FleetState> GetFleetAtAsync(SeedLink link, DateTimeOffset timestamp, bool includeStatus, Clock clock)
    {
        var query = new FleetAtQuery { TimeMs = timestamp.ToUnixTimeMilliseconds(), Parts = true, IncludeStatus = includeStatus };
        var response = await link.AskAsync<FleetAt>(query, QueryTimeout).ConfigureAwait(false);
        while (response.More.Length > 0)
        {
            query.After = response.More;
            var nextPage = await link.AskAsync<FleetAt>(query, QueryTimeout).ConfigureAwait(false);
            response.Nodes.Add(nextPage.Nodes);
            response.More = nextPage.More;
        }

        clock.SyncWithSeed(response.NowMs);
        clock.SelectedTimeMs = response.TimeMs;
        return FleetState.From(response);
    }
}
