using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Returns the current processes of a node, or its busiest processes at a past point in time.</summary>
internal sealed class ProcessQueryHandler : ReceiveActor
{
    public const string NoDataText = "no process data is stored for the requested time";

    /// <summary>The timeout must be long enough for the first request, for which the agent takes two samples 500 ms apart.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    public ProcessQueryHandler(IActorRef nodes, INodeHistory history) => Receive<ProcessesQuery>(query =>
    {
        var response = query.TimeMs == 0 ? QueryAgentAsync(nodes, query.Node) : QueryHistoryAsync(history, query);
        response.PipeTo(Sender, Self, failure: e => new QueryRefused { Text = $"failed to read processes: {e.Message}" });
    });

    /// <returns><see cref="ProcessList"/> or <see cref="QueryRefused"/>.</returns>
    public static async Task<IMessage> QueryAgentAsync(IActorRef nodes, string nodeId)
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

    /// <summary>Returns the stored top processes by node ID. Nodes without a sample at that time are omitted.</summary>
    public static Task<IReadOnlyDictionary<string, ProcessList>> ReadStoredAsync(
        INodeHistory history, IReadOnlyCollection<string> nodeIds, long timeMs) => history.ReadManyAsync(
            nodeIds, timeMs - PointInTimeReader.MaxSampleAgeMs, timeMs + 1, node => node.GetProcessesAt(timeMs, CancellationToken.None));

    private static async Task<IMessage> QueryHistoryAsync(INodeHistory history, ProcessesQuery query)
    {
        var results = await ReadStoredAsync(history, [query.Node], query.TimeMs).ConfigureAwait(false);
        return results.Values.FirstOrDefault() as IMessage ?? new QueryRefused { Text = NoDataText };
    }
}
