using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

internal static class ProcessEndpoints
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static void Map(ApiRoutes routes) => routes.Get(
        Permission.Read,
        "/processes",
        "List the top processes of all nodes. The warnings name the nodes whose processes are missing",
        ListAsync,
        ("node", "Node names or patterns, separated by commas"),
        ("user", "Filter by the account that runs the process"),
        ("sort", "Sort order: cpu, memory, read or write. Defaults to cpu"),
        ("limit", $"Number of processes to return, from 1 to {ProcessListMerger.MaxLimit}. Defaults to {ProcessListMerger.DefaultLimit}"),
        ("at", "A past time, for which only the top programs of each node are stored. Defaults to now"));

    private static async Task<ProcessListDto> ListAsync(ApiRequest request)
    {
        var query = new FleetProcessesQuery { Nodes = request.GetQueryValue("node"), User = request.GetQueryValue("user") };
        if (request.GetQueryValue("at") != "now")
        {
            query.TimeMs = request.PointInTimeMs ?? 0;
        }

        if (request.GetQueryValue("sort") is { Length: > 0 } sort)
        {
            query.Sort = ProcessListMerger.FindSortKey(sort) ?? throw new UsageError("\"sort\" must be cpu, memory, read or write");
        }

        if (request.GetQueryValue("limit") is { Length: > 0 } text)
        {
            if (!int.TryParse(text, CultureInfo.InvariantCulture, out var limit) || limit is < 1 or > ProcessListMerger.MaxLimit)
            {
                throw new UsageError($"\"limit\" must be between 1 and {ProcessListMerger.MaxLimit}");
            }

            query.Limit = limit;
        }

        return new ProcessListDto(await request.AskAsync<FleetProcessList>(query, Timeout).ConfigureAwait(false));
    }
}
