namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>Finds the current state of a node, regardless of the seed that it is connected to.</summary>
internal sealed class NodeLookup(ICanTell router)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>Returns null if the node is unknown or retired.</summary>
    /// <exception cref="AskTimeoutException">The state is unavailable, for example while the seed is starting.</exception>
    public async Task<NodeDetail?> FindAsync(string nameOrId) =>
        await router.Ask<object>(new NodeQuery { Node = nameOrId }, Timeout).ConfigureAwait(false) switch
        {
            NodeDetail { Node.Status.RetiredMs: > 0 } => null,
            NodeDetail node => node,
            QueryRefused { Reason: QueryRefusal.UnknownNode } => null,
            var response => throw new AskTimeoutException($"the state of node {nameOrId} is unavailable: {response}"),
        };
}
