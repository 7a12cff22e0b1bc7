using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Provides node history to the singleton. Point-in-time fleet queries fan out to all seeds in parallel, and each seed reads its own nodes.
/// </summary>
/// <param name="inner">Reads the history of any node through its proxy.</param>
internal sealed class ShardedHistory(INodeHistory inner, ActorSystem system) : INodeHistory
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(15);

    public IAsyncEnumerable<HistoryResponse> ReadAsync(HistoryQuery query, CancellationToken cancellationToken = default) =>
        inner.ReadAsync(query, cancellationToken);

    public Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds,
        long fromMs,
        long toMs,
        Func<NodeHistoryReader, T?> read,
        CancellationToken cancellationToken = default)
        where T : class => inner.ReadManyAsync(nodeIds, fromMs, toMs, read, cancellationToken);

    public async Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default)
    {
        var clusterState = Cluster.Get(system).State;
        var request = new InstantRequest { TimeMs = timeMs, NodeIds = { nodeIds } };
        var queries = clusterState.Members.Except(clusterState.Unreachable)
            .Where(seed => seed.Status is MemberStatus.Up or MemberStatus.Leaving)
            .Select(
                seed => system.ActorSelection(seed.Address + LocalNodeRegistry.Path).Ask<object>(request, QueryTimeout, cancellationToken));
        var results = new Dictionary<string, HistoricalNodeSummary>(StringComparer.Ordinal);
        foreach (var response in await Task.WhenAll(queries).ConfigureAwait(false))
        {
            foreach (var node in (response as InstantResponse ?? throw new QueryRefusedException((QueryRefused)response)).Nodes)
            {
                results[node.NodeId] = new HistoricalNodeSummary(node.Summary, node.CpuTrail.ToByteArray());
            }
        }

        // Fall back to individual reads for nodes that were moving between seeds.
        foreach (var (id, node) in await inner.ReadAtAsync([.. nodeIds.Except(results.Keys)], timeMs, cancellationToken)
            .ConfigureAwait(false))
        {
            results[id] = node;
        }

        return results;
    }
}
