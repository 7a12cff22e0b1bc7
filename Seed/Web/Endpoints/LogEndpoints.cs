using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that search and follow the logs of nodes.</summary>
internal static class LogEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.RunActions,
            "/logs",
            "Search node logs. Returns the newest matches, oldest first, and warnings about nodes that were not fully searched",
            request => AskAsync(request, ParseSearch(request)),
            ("text", "Literal, case-insensitive text. Defaults to all lines"),
            ("nodes", "Comma-separated name patterns and LABEL=PATTERN terms. Defaults to all nodes"),
            ("source", "Comma-separated units, kernel, journald, container:NAME or file:/PATH. Defaults to all allowed logs"),
            ("since", "Start of the time range, as an absolute time or a duration before now. Defaults to 1h before the end"),
            ("until", "End of the time range"),
            ("limit", "Maximum number of lines, from 1 to 2000. Defaults to 200"),
            ("follow", "If true, the response includes a cursor for /logs/follow"));
        routes.Get(
            Permission.RunActions,
            "/logs/follow",
            "Poll for new log lines in follow mode. The cursor expires after 30 seconds of inactivity",
            request => AskAsync(request, new LogPoll { Cursor = request.GetQueryValue("cursor") }),
            ("cursor", "The value of \"cursor\" from the previous response"));
    }

    private static LogSearch ParseSearch(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("1h");
        return new LogSearch
        {
            Text = request.GetQueryValue("text"),
            Nodes = { LogSearchSession.SplitList(string.Join(',', request.GetQueryValues("nodes"))) },
            Sources = { LogSearchSession.SplitList(string.Join(',', request.GetQueryValues("source"))) },
            FromMs = request.GetQueryValue("since").Length > 0 ? from : to - LogSearchSession.DefaultRangeMs,
            ToMs = to,
            Limit = request.GetQueryValue("limit") is not { Length: > 0 } text ? LogResultBuilder.DefaultLimit
                : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit
                : throw new UsageError($"\"limit\" must be between 1 and {LogResultBuilder.MaxLimit}"),
            Follow = request.GetQueryValue("follow") switch
            {
                "" or "false" => false,
                "true" when request.GetQueryValue("until").Length > 0 => throw new UsageError("\"follow\" cannot be used with \"until\""),
                "true" => true,
                _ => throw new UsageError("\"follow\" must be true or false"),
            },
        };
    }

    private static async Task<LogResultsDto> AskAsync(ApiRequest request, IMessage query) =>
        new(await request.AskAsync<LogResults>(query, LogSearchSession.RequestTimeout).ConfigureAwait(false));
}
