using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

internal sealed class EmptyNodeHistory : INodeHistory
{
    public async IAsyncEnumerable<HistoryResponse> ReadAsync(
        HistoryQuery query, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await Task.CompletedTask;
        yield break;
    }

    public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default) =>
        Task.FromResult<IReadOnlyDictionary<string, HistoricalNodeSummary>>(new Dictionary<string, HistoricalNodeSummary>());

    public Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds,
        long fromMs,
        long toMs,
        Func<NodeHistoryReader, T?> read,
        CancellationToken cancellationToken = default)
        where T : class => Task.FromResult<IReadOnlyDictionary<string, T>>(new Dictionary<string, T>());
}
