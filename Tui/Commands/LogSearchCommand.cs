using System.CommandLine;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>clustermonitor log search</c>.</summary>
internal static class LogSearchCommand
{
    public static void AddTo(ProgramCommand group)
    {
        var command = group.AddCommand("search", "Search the allowed logs on each node and sort the results by timestamp");
        var text = new Argument<string?>("TEXT")
        {
            Description = "Literal, case-insensitive text [default: all lines]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var nodes = new Option<string[]>("--nodes")
        {
            HelpName = "PATTERN",
            Description = "Node name patterns or LABEL=PATTERN terms, separated by commas [default: all nodes]",
        };
        var sources = new Option<string[]>("--source")
        {
            HelpName = "SOURCE",
            Description = "Units, kernel, journald, container:NAME or file:/PATH, separated by commas [default: all allowed logs]",
        };
        var since = new Option<string>("--since")
        {
            HelpName = "TIME",
            Description = "Start of the time range, as a time or a duration before now [default: 1h before the end]",
        };
        var until = new Option<string>("--until") { HelpName = "TIME", Description = "End of the time range [default: now]" };
        var limit = new Option<int?>("--limit", "-n") { HelpName = "COUNT", Description = "Number of newest lines to show [default: 200]" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep printing new lines" };
        var json = JsonLinesOutput.CreateOption();
        command.Add(text, nodes, sources, since, until, limit, follow, json);
        command.SetHandler(run =>
        {
            var toMs = AuditCommands.ParseTimeMs(run, until, "now");
            var search = new LogSearch
            {
                Text = run.Arguments.GetValue(text) ?? "",
                Nodes = { (run.Arguments.GetValue(nodes) ?? []).SelectMany(LogSearchSession.SplitList) },
                Sources = { (run.Arguments.GetValue(sources) ?? []).SelectMany(LogSearchSession.SplitList) },
                FromMs = run.Arguments.GetValue(since) is { } start
                    ? AuditCommands.ParseTimeMs(run, since, start)
                    : toMs - LogSearchSession.DefaultRangeMs,
                ToMs = toMs,
                Limit = run.Arguments.GetValue(limit) ?? LogResultBuilder.DefaultLimit,
                Follow = run.Arguments.GetValue(follow),
                User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            };
            return search.Follow && run.Arguments.GetValue(until) is not null
                ? throw new UsageError("--follow cannot be used with --until")
                : RunAsync(run, new LogSearchSession(search), run.Arguments.GetValue(json));
        });
    }

    private static async Task<int> RunAsync(CommandInvocation run, LogSearchSession session, bool asJson)
    {
        await using var link = SeedLink.Open(run);
        while (session.NextMessage is { } request)
        {
            var added = session.HandleResponse(await SendAsync(link, request, run.Context.Time).ConfigureAwait(false));
            if (session.Error.Length > 0)
            {
                throw new UserError(session.Error);
            }

            foreach (var line in added.Lines.Select(line => new LogLineDto(line)))
            {
                await run.PrintAsync(asJson ? Json.Serialize(line) : Format(line)).ConfigureAwait(false);
            }

            foreach (var warning in added.Warnings)
            {
                run.Context.WriteError(LogSearchSession.Format(warning));
            }

            if (PipedOutputWriter.IsStandardOutputClosed())
            {
                return ExitCodes.Success;
            }
        }

        if (session.Search.Follow || session.Lines.Count == 0)
        {
            run.Context.WriteError(session.Search.Follow ? "no logs are available to follow" : session.Summary + session.NoMatchHint);
        }

        return session.Search.Follow || (session.Lines.Count == 0 && !session.IsComplete) ? ExitCodes.Failure : ExitCodes.Success;
    }

    private static async Task<object> SendAsync(SeedLink link, object request, TimeProvider time)
    {
        if (request is LogPoll)
        {
            await Task.Delay(LogSearchSession.PollInterval, time).ConfigureAwait(false);

            // Rejections are returned instead of thrown, because the session recovers from an expired cursor.
            return await link.AskAsync<object>(request, LogSearchSession.RequestTimeout).ConfigureAwait(false);
        }

        return await link.AskAsync<LogResults>(
            request,
            LogSearchSession.RequestTimeout,
            refusal => refusal.Reason == QueryRefusal.Unspecified ? new UsageError(refusal.Text) : null).ConfigureAwait(false);
    }

    private static string Format(LogLineDto line) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(line.TimeEstimated ? "~" : "")}{line.Time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {line.Node} {line.Source}: {line.Text}");
}
