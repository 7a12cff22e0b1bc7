using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Reconstructs the state, metrics and top processes of a node at a point in time.</summary>
internal static class HistoricalNodeReader
{
    /// <exception cref="BadHttpRequestException">The node is unknown or did not exist at the requested time.</exception>
    public static async Task<NodeDetail> ReadAsync(
        IActorRef router, Caller caller, string name, long atMs, CancellationToken cancellationToken)
    {
        var detail = await AskAsync<NodeDetail>(new NodeQuery { Node = name }).ConfigureAwait(false);
        var snapshot = await AskAsync<FleetAt>(new FleetAtQuery { TimeMs = atMs }).ConfigureAwait(false);
        var node = snapshot.Nodes.FirstOrDefault(n => n.NodeId == detail.Node.NodeId)
            ?? throw new BadHttpRequestException("node not found at the requested time", StatusCodes.Status404NotFound);
        var metrics = NodeHistoryQueries.SelectMetrics(detail.Metrics);
        var responses = new List<object>();
        foreach (var batch in metrics.Chunk(NodeHistoryQueries.MaxSeriesPerQuery))
        {
            responses.Add(
                await AskAsync<object>(NodeHistoryQueries.CreateValuesQuery(detail.Node.NodeId, batch, atMs)).ConfigureAwait(false));
        }

        var result = NodeHistoryQueries.CreateNodeDetail(metrics, responses);
        result.Node = node;
        result.TimeMs = atMs;
        result.FirstSeenMs = detail.FirstSeenMs;
        result.Outages.Add(detail.Outages
            .Where(o => o.FromMs <= atMs)
            .Select(o => new OutageSpan { FromMs = o.FromMs, ToMs = Math.Min(o.ToMs, atMs), Reason = o.Reason }));

        // The query is rejected if no processes are stored for that time, for example during an outage.
        var processesQuery = new ProcessesQuery { Node = detail.Node.NodeId, TimeMs = atMs };
        if (await AskAsync<object>(processesQuery).ConfigureAwait(false) is ProcessList list)
        {
            result.Processes.Add(ProcessEntries.From(list));
        }

        return result;

        Task<T> AskAsync<T>(IMessage query) => router.AskAsync<T>(new CallerRequest(caller, query), cancellationToken);
    }
}
