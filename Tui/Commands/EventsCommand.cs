using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class EventsCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("list", "List state changes, alerts, marks and what happened on nodes, in chronological order");
        var json = JsonLinesOutput.CreateOption();
        var rangeOptions = new TimeRangeOptions();
        var follow = new Option<bool>("--follow", "-f") { Description = "Follow new events" };
        command.Add([.. rangeOptions.All, json, follow]);
        var corrections = new Option<bool>("--corrections") { Description = "Include availability corrections in JSON output" };
        var operatorEvents = new Option<bool>("--operator-events")
        {
            Description = "Include acknowledgments, mutes, renames and node removals in JSON output",
        };
        var nodeEvents = new Option<bool>("--node-events")
        {
            Description = "Include marks, reboots, package changes, starts and stops in JSON output",
        };
        var all = new Option<bool>("--all")
        {
            Description = "Include intermediate states and routine events, which --json and --follow always do",
        };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "List only the events of this node" };
        command.Add([corrections, operatorEvents, nodeEvents, all, node]);
        command.SetHandler(async run =>
        {
            var (from, to) = rangeOptions.GetRange(run.Arguments, run.Context.Time);
            var isFollowing = run.Arguments.GetValue(follow);
            if (isFollowing && rangeOptions.HasEnd(run.Arguments))
            {
                throw new UsageError("--follow and --to are mutually exclusive");
            }

            await using var link = SeedLink.Open(run);
            var clock = new Clock(run.Context.Time);
            var isJson = run.Arguments.GetValue(json);
            var log = isFollowing ? new EventLog(deduplicate: !isJson) : new EventLog(int.MaxValue, deduplicate: !isJson);
            var nodeName = run.Arguments.GetValue(node) ?? "";
            var isSummary = !isJson && !isFollowing && !run.Arguments.GetValue(all) && nodeName.Length == 0;
            var query = new EventsQuery { FromMs = from, ToMs = isFollowing ? long.MaxValue : to, Node = nodeName };
            query.IncludeCorrections = !isJson || run.Arguments.GetValue(corrections);
            async Task<IReadOnlyList<EventLine>> ReadEventsAsync()
            {
                // An event that was recorded while the seed's clock was ahead must not hide the events after the correction.
                var maxFromMs = Math.Max(from, run.Context.Time.GetUtcNow().AddMinutes(-1).ToUnixTimeMilliseconds());
                var actionsQuery = log.CreateActionsQuery(from, query.ToMs);
                actionsQuery.FromMs = Math.Min(actionsQuery.FromMs, maxFromMs);
                actionsQuery.Node = nodeName;
                query.FromMs = Math.Min(query.FromMs, maxFromMs);
                var changes = await EventPager.ReadAllAsync(page => link.AskAsync<EventsResponse>(page), query).ConfigureAwait(false);
                var actions = await link.AskAsync<object>(actionsQuery).ConfigureAwait(false);
                if (actions is QueryRefused refused)
                {
                    run.Context.WriteError($"failed to load node actions: {refused.Text}");
                }

                if (changes.OmittedCorrections > 0 && !log.HasOmittedCorrections)
                {
                    run.Context.WriteError("warning: some corrections are not shown; use a shorter time range");
                }

                var commands = actions as AlertsResponse ?? new();
                List<EventLine> added = [.. log.Append(changes), .. log.Append(commands)];

                // By default, programs that read the JSON expect only states and actions.
                if (!isJson || run.Arguments.GetValue(operatorEvents))
                {
                    var hasWarned = log.HasOmittedCommands;
                    added.AddRange([.. log.AppendCommands(commands), .. log.AppendCommands(changes)]);
                    if (log.HasOmittedCommands && !hasWarned)
                    {
                        run.Context.WriteError("warning: older renames or removals are not shown; use `clustermonitor audit list`");
                    }
                }

                if (!isJson && actions is AlertsResponse)
                {
                    var alerts = log.CreateAlertsQuery(from, query.ToMs);
                    alerts.FromMs = Math.Min(alerts.FromMs, maxFromMs);
                    alerts.Node = nodeName;
                    var hasWarned = log.HasOmittedAlerts;
                    added.AddRange(log.AppendAlerts(alerts, await link.AskAsync<AlertsResponse>(alerts).ConfigureAwait(false)));
                    if (log.HasOmittedAlerts && !hasWarned)
                    {
                        run.Context.WriteError(
                            "warning: some alerts are not shown; use `clustermonitor alert list` with --since and --filter");
                    }
                }

                if (!isJson || run.Arguments.GetValue(nodeEvents))
                {
                    var selection = isSummary ? NodeEventSelection.Summary : NodeEventSelection.All;
                    var nodeQuery = new NodeEventsQuery { FromMs = from, ToMs = query.ToMs, Node = nodeName, Selection = selection };
                    added.AddRange(await ReadNodeEventsAsync(run, link, nodeQuery, log).ConfigureAwait(false));
                }

                return [.. added.OrderBy(l => l.TimeMs)];
            }

            if (!isFollowing)
            {
                var lines = await ReadEventsAsync().ConfigureAwait(false);
                if (isJson)
                {
                    JsonLinesOutput.Write(run, lines.Select(line => new EventDto(line)));
                }
                else
                {
                    var rows = run.Arguments.GetValue(all) ? lines : [.. Enumerable.Reverse(log.Summary)];
                    EventTableWriter.WriteTable(run.Output, rows, clock);
                }

                return ExitCodes.Success;
            }

            return await FollowModeRunner.RunAsync(run, async () =>
            {
                var newEvents = await ReadEventsAsync().ConfigureAwait(false);
                query.FromMs = log.Lines.Find(l => l.IsStateChange || l.IsRejected)?.TimeMs ?? query.FromMs;
                if (isJson)
                {
                    JsonLinesOutput.Write(run, newEvents.Select(line => new EventDto(line)));
                }
                else
                {
                    EventTableWriter.WriteStream(run.Output, newEvents, clock);
                }
            }).ConfigureAwait(false);
        });
    }

    private static async Task<IReadOnlyList<EventLine>> ReadNodeEventsAsync(
        CommandInvocation run, SeedLink link, NodeEventsQuery query, EventLog log)
    {
        var response = await link.AskAsync<object>(query).ConfigureAwait(false);
        if (response is not NodeEventList list)
        {
            // The filter can name a check, which has no node events.
            if (response is QueryRefused { Reason: not QueryRefusal.UnknownNode } refused)
            {
                run.Context.WriteError($"failed to load node events: {refused.Text}");
            }

            return [];
        }

        if (list.IsTruncated && !log.HasOmittedNodeEvents)
        {
            var hint = query.Selection == NodeEventSelection.Summary ? "add --all or --node" : "use a shorter time range";
            run.Context.WriteError($"older jobs, package changes, starts or stops are not shown; {hint}");
        }

        return log.SetNodeEvents(list);
    }
}
