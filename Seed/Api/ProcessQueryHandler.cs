using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Returns the current processes of a node, or its busiest processes at a past point in time.</summary>
internal sealed class ProcessQueryHandler : ReceiveActor
{
    /// <summary>The timeout must be long enough for the first request, for which the agent takes two samples 500 ms apart.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    public ProcessQueryHandler(IActorRef nodes, INodeHistory history) => Receive<ProcessesQuery>(query =>
    {
        var response = query.TimeMs == 0 ? QueryAgentAsync(nodes, query.Node) : QueryHistoryAsync(history, query);
        response.PipeTo(Sender, Self, failure: e => new QueryRefused { Text = $"failed to read processes: {e.Message}" });
    });

    private static async Task<IMessage> QueryAgentAsync(IActorRef nodes, string nodeId)
    {
        try
        {
            var request = new AgentRequest(nodeId, requestId => new ProcessesRequest { RequestId = requestId });
            return await nodes.Ask<IMessage>(request, RequestTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "the agent did not respond" };
        }
    }

    private static async Task<IMessage> QueryHistoryAsync(INodeHistory history, ProcessesQuery query)
    {
        var results = await history.ReadManyAsync(
            [query.Node], query.TimeMs - PointInTimeReader.MaxSampleAgeMs, query.TimeMs + 1,
            reader => reader.GetProcessesAt(query.TimeMs, CancellationToken.None)).ConfigureAwait(false);
        return results.Values.FirstOrDefault() as IMessage
            ?? new QueryRefused { Text = "no process data is stored for the requested time" };
    }
}
