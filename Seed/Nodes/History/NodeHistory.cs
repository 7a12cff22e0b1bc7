using System.Collections.Concurrent;
using System.Data.Common;
using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>Asks each node's aggregate for its part of the history, and reads the rest from the database.</summary>
/// <param name="nodes">The registry, which finds the aggregate of a node.</param>
/// <param name="warn">Called for damaged blocks, from any thread.</param>
internal sealed class NodeHistory(ICanTell nodes, INodeJournal journal, Action<string> warn) : INodeHistory
{
    private const int SideBySide = 2;

    /// <summary>
    /// Nodes that one session reads at most: while it is open, the database can't use the space again of what is deleted.
    /// </summary>
    private const int MostOfSession = 64;

    private const int MostAsked = 1_024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly HistoryReader _reader = new(journal, warn);
    private readonly InstantReader _instants = new(warn);

    /// <summary>Returns what reads each of these nodes in this session.</summary>
    private delegate Func<HistoryContext, T?> ReaderOf<T>(IHistorySession session, HistoryContext[] nodes);

    /// <inheritdoc/>
    public async IAsyncEnumerable<HistoryAnswer> ReadAsync(HistoryQuery query, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        var context = await Context(new GetHistoryContext(query.Node, query.FromMs, query.ToMs), cancel).ConfigureAwait(false);
        await foreach (var part in _reader.Read(query, context, cancel).ConfigureAwait(false))
        {
            yield return part;
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, NodeAtInstant>> AtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancel = default)
    {
        var fromMs = timeMs - InstantReader.BeforeMs;
        var toMs = timeMs + 1;
        return EachAsync(nodeIds, fromMs, toMs, Reader, cancel);

        Func<HistoryContext, NodeAtInstant?> Reader(IHistorySession session, HistoryContext[] nodes)
        {
            var fetched = session.Fetch(nodes, fromMs, toMs);
            return node => _instants.Read(fetched, node, timeMs, cancel);
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, Func<NodeHistoryReader, T?> read, CancellationToken cancel = default)
        where T : class => EachAsync<T>(nodeIds, fromMs, toMs, (session, _) => node => read(new NodeHistoryReader(session, node, warn)), cancel);

    private async Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, ReaderOf<T> read, CancellationToken cancel)
        where T : class
    {
        var found = new ConcurrentDictionary<string, T>(StringComparer.Ordinal);

        // Asking all aggregates of a large fleet at once would keep the last ones waiting for longer than anybody waits.
        foreach (var ids in nodeIds.Chunk(MostAsked))
        {
            // The aggregates first, then the database: blocks stored in between are read twice, and returned once.
            var contexts = await Task.WhenAll(ids.Select(id => Known(new GetHistoryContext(id, fromMs, toMs), cancel))).ConfigureAwait(false);
            var known = contexts.OfType<HistoryContext>().ToArray();
            var parts = new ConcurrentQueue<HistoryContext[]>(
                known.Chunk(Math.Clamp((known.Length + SideBySide - 1) / SideBySide, 1, MostOfSession)));

            // Reading blocks its thread. On the pool it would hold up the actors, and with them the heartbeats of the seeds.
            var readers = Enumerable.Range(0, Math.Min(SideBySide, parts.Count)).Select(_ => DedicatedThread.Run(() => ReadAll(parts)));
            await Task.WhenAll(readers).ConfigureAwait(false);
        }

        return found;

        void ReadAll(ConcurrentQueue<HistoryContext[]> parts)
        {
            while (parts.TryDequeue(out var part))
            {
                Read(part, read, found, cancel);
            }
        }
    }

    /// <summary>One session for many nodes: opening it costs more than reading a node.</summary>
    private void Read<T>(HistoryContext[] contexts, ReaderOf<T> readerOf, ConcurrentDictionary<string, T> found, CancellationToken cancel)
        where T : class
    {
        try
        {
            using var session = journal.Open();
            var read = readerOf(session, contexts);
            foreach (var context in contexts)
            {
                cancel.ThrowIfCancellationRequested();
                if (read(context) is { } result)
                {
                    found[context.NodeId] = result;
                }
            }
        }
        catch (Exception e) when (e is DbException or InvalidProtocolBufferException or InvalidDataException)
        {
            throw new QueryRefusedException(new QueryRefused { Text = $"the history of the fleet can't be read: {e.Message}" });
        }
    }

    /// <summary>Null for a node that is unknown, or whose journal is not available.</summary>
    private async Task<HistoryContext?> Known(GetHistoryContext wanted, CancellationToken cancel)
    {
        try
        {
            return await Context(wanted, cancel).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QueryRefusedException or AskTimeoutException)
        {
            return null;
        }
    }

    private async Task<HistoryContext> Context(GetHistoryContext wanted, CancellationToken cancel) =>
        await nodes.Ask<object>(wanted, Patience, cancel).ConfigureAwait(false) switch
        {
            HistoryContext context => context,
            QueryRefused refused => throw new QueryRefusedException(refused),
            var other =>
                throw new QueryRefusedException(new QueryRefused
                {
                    Text = $"the history of {wanted.NodeId} can't be read: {other.GetType().Name}",
                }),
        };
}
