using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>History for the singleton. For the fleet at an instant each seed reads its own nodes, all at the same time.</summary>
/// <param name="history">Reads any node, by way of its stand-in.</param>
internal sealed class ShardedHistory(INodeHistory history, ActorSystem system) : INodeHistory
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    public IAsyncEnumerable<HistoryAnswer> ReadAsync(HistoryQuery query, CancellationToken cancel = default) =>
        history.ReadAsync(query, cancel);

    public Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, Func<NodeHistoryReader, T?> read, CancellationToken cancel = default)
        where T : class => history.EachAsync(nodeIds, fromMs, toMs, read, cancel);

    public async Task<IReadOnlyDictionary<string, NodeAtInstant>> AtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancel = default)
    {
        var seeds = Cluster.Get(system).State;
        var wanted = new InstantWanted { TimeMs = timeMs, NodeIds = { nodeIds } };
        var asks = seeds.Members.Except(seeds.Unreachable)
            .Where(seed => seed.Status is MemberStatus.Up or MemberStatus.Leaving)
            .Select(seed => system.ActorSelection(seed.Address + LocalNodes.Path).Ask<object>(wanted, Patience, cancel));
        var found = new Dictionary<string, NodeAtInstant>(StringComparer.Ordinal);
        foreach (var answer in await Task.WhenAll(asks).ConfigureAwait(false))
        {
            foreach (var node in (answer as InstantSeen ?? throw new QueryRefusedException((QueryRefused)answer)).Nodes)
            {
                found[node.NodeId] = new NodeAtInstant(node.Vitals, node.CpuTrail.ToByteArray());
            }
        }

        // Nodes that were on their way from one seed to another.
        foreach (var (id, node) in await history.AtAsync([.. nodeIds.Except(found.Keys)], timeMs, cancel).ConfigureAwait(false))
        {
            found[id] = node;
        }

        return found;
    }
}
