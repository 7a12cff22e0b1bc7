using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

/// <summary>Presents all samples of a node as its live tail, so that the real scanner reads them without a database.</summary>
internal sealed class SampleListHistory(Func<string, List<LiveSampleEntry>> getSamples, long nowMs) : INodeHistory
{
    public IAsyncEnumerable<HistoryResponse> ReadAsync(HistoryQuery query, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds,
        long fromMs,
        long toMs,
        Func<NodeHistoryReader, T?> read,
        CancellationToken cancellationToken = default)
        where T : class
    {
        using var session = new FakeHistorySession([]);
        return Task.FromResult<IReadOnlyDictionary<string, T>>(
            nodeIds.ToDictionary(id => id, id => read(new NodeHistoryReader(session, CreateContext(id), text => Assert.Fail(text)))!));
    }

    private HistoryContext CreateContext(string id)
    {
        var samples = getSamples(id);
        var schemas = SchemaLog.Create(samples.Select(entry => entry.Schema));
        return new HistoryContext(id, id, schemas, samples.Count > 0 ? samples[^1].Schema : null, [], samples)
        {
            OldestTimestampMs = samples.Count > 0 ? samples[0].TimeMs : long.MaxValue,
            NewestTimestampMs = samples.Count > 0 ? samples[^1].TimeMs : long.MinValue,
            NowMs = nowMs,
        };
    }
}
