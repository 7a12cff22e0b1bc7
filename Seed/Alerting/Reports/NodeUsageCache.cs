using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Keeps the usage of each node for the most recently requested ranges that have ended.</summary>
internal sealed class NodeUsageCache(INodeHistory history)
{
    private readonly NodeResultCache<(long FromMs, long ToMs), NodeUsage> _cache = new();

    /// <summary>Returns the usage by node ID, without the nodes whose history is unavailable.</summary>
    /// <param name="isOngoing">Whether the range ends now, so that it will not be requested again.</param>
    public Task<IReadOnlyDictionary<string, NodeUsage>> ReadAsync(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, bool isOngoing)
    {
        var results = isOngoing ? null : _cache.GetResults((fromMs, toMs), NodeUsage.GetReadEndMs(toMs));
        return history.ReadManyAsync(
            nodeIds, long.MinValue, long.MaxValue, node => results?.GetOrRead(node.Context, () => Read(node)) ?? Read(node));

        NodeUsage Read(NodeHistoryReader node) => NodeUsage.FromHistory(node, fromMs, toMs, CancellationToken.None);
    }
}
