using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Tests.Reports;

internal sealed class NoHistory : INodeHistory
{
    public async IAsyncEnumerable<HistoryAnswer> ReadAsync(
        HistoryQuery query, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        await Task.CompletedTask;
        yield break;
    }

    public Task<IReadOnlyDictionary<string, NodeAtInstant>> AtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancel = default) =>
        Task.FromResult<IReadOnlyDictionary<string, NodeAtInstant>>(new Dictionary<string, NodeAtInstant>());

    public Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, Func<NodeHistoryReader, T?> read, CancellationToken cancel = default)
        where T : class => Task.FromResult<IReadOnlyDictionary<string, T>>(new Dictionary<string, T>());
}
