using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Queries;

/// <summary>Provides the nodes, cache, limits and thread for PromQL queries. Instances are thread-safe.</summary>
internal sealed class QueryRunner(ICanTell membership, INodeHistory history, RetiredNodeStore? retiredNodes, TimeProvider clock)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private const long MaxCacheBytes = 128 << 20;

    /// <summary>Listing a large fleet costs more than reading one series, and the panels of a dashboard query together.</summary>
    private static readonly TimeSpan NodeListLifetime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan NodeListTimeout = TimeSpan.FromSeconds(5);

    private NodeList? _nodes;

    public static PromQLLimits Limits => PromQLLimits.ForMemory(SeedMemory.HeapBytes);

    public SeriesCache Cache { get; } = new(() => Math.Min(MaxCacheBytes, SeedMemory.HeapBytes / 16), clock);

    /// <summary>Runs a query on its own thread, so that it cannot starve the actors. The caller must hold a query slot.</summary>
    /// <param name="scope">The nodes and checks that the caller may see, or null for all.</param>
    public async Task<T> RunAsync<T>(ResolvedScope? scope, Func<HistoryQuerier, QueryContext, T> query, CancellationToken cancellationToken)
    {
        var querier = new HistoryQuerier(history, await GetNodesAsync(cancellationToken).ConfigureAwait(false), scope, Cache)
        {
            ListRetiredNodes = (fromMs, toMs) => retiredNodes?.List(fromMs, toMs) ?? [],
        };
        return await QueryThreads.Run(() => query(querier, new QueryContext(Limits, cancellationToken))).ConfigureAwait(false);
    }

    /// <summary>Evaluates an expression on the calling thread. After an await, the evaluation would continue on the thread pool.</summary>
    public static QueryResult Evaluate(PromQLQuery query, QueryRange range, ISeriesQuerier querier, QueryContext context) =>
        query.Evaluate(range, querier.SelectAsync(query.GetSelectors(range), context).GetAwaiter().GetResult(), context);

    private async Task<IReadOnlyList<SeriesTarget>> GetNodesAsync(CancellationToken cancellationToken)
    {
        if (_nodes is { } cached && clock.GetElapsedTime(cached.Timestamp) < NodeListLifetime)
        {
            return cached.Targets;
        }

        var timestamp = clock.GetTimestamp();
        var query = new FleetStatusQuery(clock.GetUtcNow().ToUnixTimeMilliseconds());
        var fleet = await membership.Ask<object>(query, NodeListTimeout, cancellationToken).ConfigureAwait(false) as FleetStatus
            ?? throw new QueryRefusedException(
                new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "failed to read the node list; see the seed log" });
        List<SeriesTarget> targets =
        [
            .. fleet.Nodes
                .Select(node => SeriesTarget.ForNode(
                    node, fleet.Shutdowns.GetValueOrDefault(node.NodeId, []), fleet.Departures.GetValueOrDefault(node.NodeId)))
                .OrderBy(target => target.Name, StringComparer.Ordinal),
        ];
        _nodes = new NodeList(timestamp, targets);
        return targets;
    }

    private sealed record NodeList(long Timestamp, IReadOnlyList<SeriesTarget> Targets);
}
