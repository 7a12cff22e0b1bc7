using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.LastHour;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>Combines the recent data held by each node's aggregate with the history stored in the database.</summary>
/// <param name="nodes">The node registry, which routes requests to aggregates.</param>
/// <param name="logWarning">Invoked for each corrupt block. May be called from any thread.</param>
internal sealed class NodeHistory(ICanTell nodes, INodeJournal journal, Action<string> logWarning) : INodeHistory
{
    private const int MaxConcurrency = 2;

    /// <summary>
    /// Limits the duration of read transactions. The database cannot reuse the space of deleted rows while a read transaction is open.
    /// </summary>
    private const int MaxNodesPerSession = 64;

    private const int MaxConcurrentContextRequests = 1_024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly HistoryReader _reader = new(journal, logWarning);
    private readonly PointInTimeReader _pointInTimeReader = new(logWarning);

    /// <summary>Creates a function that reads any of the specified nodes from the session.</summary>
    private delegate Func<HistoryContext, Action<string>, T?> NodeReaderFactory<T>(IHistorySession session, HistoryContext[] nodes);

    public LastHourCache? LastHour { get; init; }

    /// <inheritdoc/>
    public async IAsyncEnumerable<HistoryResponse> ReadAsync(
        HistoryQuery query, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var context = await GetContextAsync(new GetHistoryContext(query.Node, long.MinValue, long.MaxValue), cancellationToken)
            .ConfigureAwait(false);
        await foreach (var chunk in _reader.StreamAsync(query, context, nodes, cancellationToken).ConfigureAwait(false))
        {
            yield return chunk;
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default)
    {
        var fromMs = timeMs - PointInTimeReader.LookbackMs;
        var toMs = timeMs + 1;
        return ReadManyAsync(nodeIds, fromMs, toMs, CreateReader, cancellationToken);

        Func<HistoryContext, Action<string>, HistoricalNodeSummary?> CreateReader(IHistorySession session, HistoryContext[] nodes)
        {
            var prefetched = session.Prefetch(nodes, fromMs, toMs);
            return (node, _) => _pointInTimeReader.Read(prefetched, node, timeMs, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds,
        long fromMs,
        long toMs,
        Func<NodeHistoryReader, T?> read,
        CancellationToken cancellationToken = default)
        where T : class => ReadManyAsync<T>(
            nodeIds, fromMs, toMs, (session, _) => (node, warn) => read(new NodeHistoryReader(session, node, warn)), cancellationToken);

    private async Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, NodeReaderFactory<T> read, CancellationToken cancellationToken)
        where T : class
    {
        var results = new ConcurrentDictionary<string, T>(StringComparer.Ordinal);

        // Query the aggregates in batches, because requests would time out in a large fleet if they were all sent at once.
        foreach (var ids in nodeIds.Chunk(MaxConcurrentContextRequests))
        {
            // Query the aggregates before the database. A block that is stored between the two queries is then read twice and deduplicated
            // instead of being missed.
            var contexts = await WaitAsync(Task.WhenAll(
                ids.Select(id => TryGetContextAsync(new GetHistoryContext(id, fromMs, toMs), cancellationToken)))).ConfigureAwait(false);
            var availableContexts = contexts.OfType<HistoryContext>().ToArray();
            var batches = new ConcurrentQueue<HistoryContext[]>(
                availableContexts.Chunk(
                    Math.Clamp((availableContexts.Length + MaxConcurrency - 1) / MaxConcurrency, 1, MaxNodesPerSession)));

            // Reads are blocking, so running them on the thread pool would starve the actors and delay seed heartbeats.
            var readers = Enumerable.Range(0, Math.Min(MaxConcurrency, batches.Count)).Reverse()
                .Select(i => i == 0 ? QueryThreads.RunInline(() => DrainBatches(batches)) : QueryThreads.Run(() => DrainBatches(batches)));
            await WaitAsync(Task.WhenAll(readers)).ConfigureAwait(false);
        }

        return results;

        // A query thread waits for the result anyway, so it stays on the work instead of handing it to other threads.
        static Task<TResult> WaitAsync<TResult>(Task<TResult> task) =>
            QueryThreads.IsCurrent ? Task.FromResult(task.GetAwaiter().GetResult()) : task;

        bool DrainBatches(ConcurrentQueue<HistoryContext[]> batches)
        {
            while (batches.TryDequeue(out var batch))
            {
                ReadBatch(batch, read, results, cancellationToken);
            }

            return true;
        }
    }

    /// <summary>Reads multiple nodes in one session. Opening a session is more expensive than reading one node's data.</summary>
    private void ReadBatch<T>(
        HistoryContext[] contexts,
        NodeReaderFactory<T> readerFactory,
        ConcurrentDictionary<string, T> results,
        CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            using var session = journal.Open();
            var read = readerFactory(session, contexts);
            foreach (var context in contexts)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (ReadFailure.Track(nodes, context.NodeId, session, logWarning, warn => read(context, warn)) is { } result)
                {
                    results[context.NodeId] = result;
                }
            }
        }
        catch (Exception e) when (ReadFailure.IsStorageError(e))
        {
            throw new QueryRefusedException(ReadFailure.ToRefusal("cannot read fleet history", e));
        }
    }

    /// <summary>Returns null if the node is unknown or its journal is unavailable.</summary>
    private async Task<HistoryContext?> TryGetContextAsync(GetHistoryContext request, CancellationToken cancellationToken)
    {
        try
        {
            return await GetContextAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QueryRefusedException or AskTimeoutException)
        {
            return null;
        }
    }

    private async Task<HistoryContext> GetContextAsync(GetHistoryContext request, CancellationToken cancellationToken) =>
        await nodes.Ask<object>(request, RequestTimeout, cancellationToken).ConfigureAwait(false) switch
        {
            // The cache needs all journal runs to detect late blocks.
            HistoryContext context when request is { FromMs: long.MinValue, ToMs: long.MaxValue } => context with { LastHour = LastHour },
            HistoryContext context => context,
            QueryRefused refused => throw new QueryRefusedException(refused),
            var other =>
                throw new QueryRefusedException(new QueryRefused
                {
                    Text = $"cannot read history for {request.NodeId}: unexpected response {other.GetType().Name}",
                }),
        };
}
