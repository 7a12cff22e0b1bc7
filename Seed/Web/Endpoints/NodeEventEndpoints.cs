using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the routes for stored events and marks.</summary>
internal static class NodeEventEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.Read,
            "/node-events",
            "List marks, reboots, package changes, and starts and stops of units, jobs and containers, newest first. Returns the latest "
                + "1,000 of each kind, and sets X-Truncated if there are more",
            ListAsync,
            ("since", "Start of the time range, as an absolute time or a duration before now"),
            ("until", "End of the time range"),
            ("node", "Filter by node"),
            ("show", "all (default), summary (fewer of each kind) or marks"));
        routes.PostCommand<MarkRequest>(
            Permission.AddEvents,
            "/events",
            "Add a mark, such as a deployment, for the nodes that match \"node\", or for all nodes",
            (_, body, user) => new AddMark { Text = body.Text ?? "", Nodes = { GetSelectors(body) }, User = user });
    }

    private static string[] GetSelectors(MarkRequest body) => body.Node is null ? [] : [body.Node];

    private static async Task<IEnumerable<NodeEventDto>> ListAsync(ApiRequest request)
    {
        var (from, to) = request.GetTimeRange("24h");
        var selection = request.GetQueryValue("show") switch
        {
            "" or "all" => NodeEventSelection.All,
            "summary" => NodeEventSelection.Summary,
            "marks" => NodeEventSelection.Marks,
            _ => throw new UsageError("\"show\" must be all, summary or marks"),
        };
        var query = new NodeEventsQuery { FromMs = from, ToMs = to + 1, Node = request.GetQueryValue("node"), Selection = selection };
        var list = await request.AskAsync<NodeEventList>(query).ConfigureAwait(false);
        if (list.IsTruncated)
        {
            request.SetTruncated();
        }

        return list.Events.Select(item => new NodeEventDto(item));
    }
}
