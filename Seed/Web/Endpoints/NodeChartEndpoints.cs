using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.Charts;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoint that lists the charts for the node page.</summary>
internal static class NodeChartEndpoints
{
    public static void Map(ApiRoutes routes) => routes.Get(
        Permission.Read,
        "/nodes/{name}/charts",
        "List the charts for the series that a node reports",
        ListAsync,
        ("set", "The standard charts to include: overview, storage or network"),
        ("metric", "The selector of an additional chart. Can be repeated"));

    private static async Task<IEnumerable<NodeChartDto>> ListAsync(ApiRequest request)
    {
        var charts = new NodeChartBuilder(await request.AskAsync<NodeDetail>(new NodeQuery { Node = request.Name }).ConfigureAwait(false));
        var standard = request.GetQueryValue("set") switch
        {
            "" => [],
            "overview" => charts.GetOverviewCharts(),
            "storage" => charts.GetStorageCharts(),
            "network" => charts.GetNetworkCharts(),
            _ => throw new UsageError("\"set\" must be overview, storage or network"),
        };
        return [.. request.GetQueryValues("metric").Select(charts.GetAddedChart), .. standard];
    }
}
