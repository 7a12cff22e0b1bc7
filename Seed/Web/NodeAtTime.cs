using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>A node as it was: its state by the ledger, its numbers by the history. Processes are known of now alone.</summary>
internal static class NodeAtTime
{
    /// <exception cref="BadHttpRequestException">The node is unknown, or was then.</exception>
    public static async Task<NodeDetail> ReadAsync(IActorRef door, string name, long atMs, CancellationToken gone)
    {
        var detail = await door.AskAsync<NodeDetail>(new NodeQuery { Node = name }, gone).ConfigureAwait(false);
        var past = await door.AskAsync<FleetAt>(new FleetAtQuery { TimeMs = atMs }, gone).ConfigureAwait(false);
        var node = past.Nodes.FirstOrDefault(n => n.NodeId == detail.Node.NodeId)
            ?? throw new BadHttpRequestException("this node was not known then", StatusCodes.Status404NotFound);
        var metrics = HistoryRequests.Metrics(detail.Metrics);
        var answers = new List<object>();
        foreach (var part in metrics.Chunk(HistoryRequests.MostSeries))
        {
            answers.Add(await door.AskAsync<object>(HistoryRequests.Values(detail.Node.NodeId, part, atMs), gone).ConfigureAwait(false));
        }

        var then = HistoryRequests.Detail(metrics, answers);
        then.Node = node;
        then.TimeMs = atMs;
        then.FirstSeenMs = detail.FirstSeenMs;
        then.Outages.Add(detail.Outages
            .Where(o => o.FromMs <= atMs)
            .Select(o => new OutageSpan { FromMs = o.FromMs, ToMs = Math.Min(o.ToMs, atMs), Reason = o.Reason }));
        return then;
    }
}
