using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Web.Endpoints;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Maps the endpoints for the status page editor. The pages themselves are config entries.</summary>
internal sealed class StatusPageEndpoints(StatusPageService? service)
{
    public void Map(ApiRoutes routes)
    {
        routes.Get(Permission.Read, "/status-pages", "List the published status pages with their state and warnings", ListAsync);
        routes.Get(
            Permission.Read,
            "/status-pages/preview",
            "Preview the state of a status page component. Returns a warning if no check or node matches",
            PreviewAsync,
            ("check", "Name of a check"),
            ("node", "Name of a node"),
            ("nodes", "Node filter, for example role=web"),
            ("min-up", "Number of nodes that must be up. Defaults to 1"));
    }

    private static async Task<ComponentPreviewDto> PreviewAsync(ApiRequest request)
    {
        var minUp = 1;
        if (request.GetQueryValue("min-up") is { Length: > 0 } text
            && (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out minUp) || minUp == 0))
        {
            throw new UsageError("min-up must be a positive integer");
        }

        var selector = new ComponentSource
        {
            Check = request.GetQueryValue("check"),
            Node = request.GetQueryValue("node"),
            Nodes = request.GetQueryValue("nodes"),
            MinUp = minUp,
        };
        if (new[] { selector.Check, selector.Node, selector.Nodes }.Count(value => value.Length > 0) != 1)
        {
            throw new UsageError("specify exactly one of check, node and nodes");
        }

        var response = await request.AskAsync<ComponentHistories>(new ComponentsQuery { Components = { selector } }).ConfigureAwait(false);
        return new ComponentPreviewDto(
            PublicStateNames.GetName(response.Components[0].GetCurrentState()), response.Unmatched.Values.FirstOrDefault());
    }

    /// <summary>
    /// Gets the page names through the request pipeline so that only callers who can read a page's definition see its warnings.
    /// </summary>
    private async Task<IEnumerable<StatusPageSummaryDto>> ListAsync(ApiRequest request)
    {
        var entries = await request.AskAsync<ConfigList>(new ListConfig { Kind = SharedKinds.StatusPages }).ConfigureAwait(false);
        return entries.Items.Select(entry => service?.GetSummary(entry.Name)).OfType<StatusPageSummaryDto>();
    }
}
