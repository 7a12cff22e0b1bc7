using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Answers for the door which processes a machine has, or which were its busiest at a second of the past.</summary>
internal sealed class ProcessQueryHandler : ReceiveActor
{
    /// <summary>An agent that is asked for the first time looks twice, half a second apart.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    public ProcessQueryHandler(IActorRef nodes, INodeHistory? history) => Receive<ProcessesQuery>(query =>
    {
        var answer = query.TimeMs == 0 ? LiveAsync(nodes, query.Node) : PastAsync(history, query);
        answer.PipeTo(Sender, Self, failure: e => new QueryRefused { Text = $"the processes can't be read: {e.Message}" });
    });

    private static async Task<IMessage> LiveAsync(IActorRef nodes, string nodeId)
    {
        try
        {
            var asked = new AgentRequest(nodeId, ask => new ProcessesWanted { Ask = ask });
            return await nodes.Ask<IMessage>(asked, Patience).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "its agent did not answer; agents of older versions can't" };
        }
    }

    private static async Task<IMessage> PastAsync(INodeHistory? history, ProcessesQuery query)
    {
        var found = history is null
            ? null
            : await history.EachAsync(
                [query.Node], query.TimeMs - InstantReader.FreshMs, query.TimeMs + 1,
                past => past.ProcessesAt(query.TimeMs, CancellationToken.None)).ConfigureAwait(false);
        return found?.Values.FirstOrDefault() as IMessage ?? new QueryRefused { Text = "of that second no processes are kept" };
    }
}
