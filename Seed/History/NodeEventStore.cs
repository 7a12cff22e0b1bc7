using System.Buffers.Binary;
using System.Data.Common;
using System.Security.Cryptography;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.History;

/// <summary>
/// Stores the events that agents record. <see cref="ArchiveWriter"/> deletes them when they expire or their node is removed. Instances are
/// thread-safe. Methods throw <see cref="DbException"/> if the database is unavailable.
/// </summary>
internal sealed class NodeEventStore(HistoryDatabase database) : IDisposable
{
    public const int MaxEventsPerNode = 20_000;

    public static readonly ImmutableArray<ChangeEventKind> Kinds =
    [
        ChangeEventKind.Reboot, ChangeEventKind.Package, ChangeEventKind.Unit, ChangeEventKind.Container, ChangeEventKind.Job,
        ChangeEventKind.JobFailure,
    ];

    private const int NodesPerQuery = 500;

    private readonly ArchiveWriter _writer = new(database);

    /// <summary>Timers run at the same time on all nodes, which must not occupy a thread and a connection each.</summary>
    private readonly SemaphoreSlim _ingestion = new(1);

    /// <summary>Returns the agent's sequence number up to which its events are stored, or 0 if there are none.</summary>
    public Task<long> GetLastSequenceAsync(string nodeId) => IngestAsync(() =>
    {
        using var connection = database.Open();
        database.EnsureArchiveSchema(connection);
        using var command = ArchiveWriter.CreateCommand(connection, "SELECT MAX(sequence) FROM node_event WHERE node_id = @a", nodeId);
        return command.ExecuteScalar() as long? ?? 0;
    });

    /// <summary>Adds the events that are not stored yet, and returns their number.</summary>
    /// <param name="trim">Whether to delete the node's oldest events beyond <see cref="MaxEventsPerNode"/>.</param>
    public Task<int> AppendAsync(string nodeId, IReadOnlyList<ChangeEvent> events, long sequence, bool trim) => IngestAsync(() =>
    {
        var count = 0;
        _writer.ExecuteInTransaction(connection =>
        {
            count = events.Sum(change => ArchiveWriter.ExecuteNonQuery(
                connection,
                "INSERT INTO node_event(node_id, time_ms, hash, kind, sequence, data) VALUES (@a, @b, @c, @d, @e, @f) "
                    + "ON CONFLICT DO NOTHING",
                nodeId,
                change.TimeMs,
                BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(change.Text))),
                (int)change.Kind,
                sequence,
                change.ToByteArray()));
            if (trim)
            {
                ArchiveWriter.ExecuteNonQuery(
                    connection,
                    "DELETE FROM node_event WHERE node_id = @a AND time_ms <= "
                        + $"(SELECT time_ms FROM node_event WHERE node_id = @a ORDER BY time_ms DESC LIMIT 1 OFFSET {MaxEventsPerNode})",
                    nodeId);
            }
        });
        return count;
    });

    /// <summary>Returns the newest events of a kind in a time range, newest first. Blocks the calling thread.</summary>
    /// <param name="nodeIds">The nodes to read, or null for all.</param>
    /// <param name="toMs">The exclusive end of the range.</param>
    public List<(string NodeId, ChangeEvent Event)> Read(
        IReadOnlyCollection<string>? nodeIds, ChangeEventKind kind, long fromMs, long toMs, int limit)
    {
        using var connection = database.Open();
        if (!database.EnsureArchiveSchema(connection))
        {
            return [];
        }

        var rows = new List<(string NodeId, ChangeEvent Event)>();
        foreach (var batch in nodeIds?.Chunk(NodesPerQuery) ?? [[]])
        {
            var nodeFilter = nodeIds is null ? "" : $"AND node_id IN ({string.Join(", ", batch.Select((_, i) => $"@p{i + 3}"))})";
            using var command = ControlDatabase.CreateCommand(
                connection,
                $"SELECT node_id, data FROM node_event WHERE kind = @p0 AND time_ms >= @p1 AND time_ms < @p2 {nodeFilter} "
                    + $"ORDER BY time_ms DESC, node_id, hash LIMIT {limit}",
                [(int)kind, fromMs, toMs, .. batch]);
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                rows.Add((reader.GetString(0), ChangeEvent.Parser.ParseFrom((byte[])reader[1])));
            }
        }

        return [.. rows.OrderByDescending(row => row.Event.TimeMs).Take(limit)];
    }

    public void Dispose() => _ingestion.Dispose();

    private async Task<T> IngestAsync<T>(Func<T> access)
    {
        await _ingestion.WaitAsync().ConfigureAwait(false);
        try
        {
            return await Task.Run(access).ConfigureAwait(false);
        }
        finally
        {
            _ingestion.Release();
        }
    }
}
