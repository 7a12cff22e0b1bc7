using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <summary>The progress of a retirement. The numeric values are persisted and must not change.</summary>
internal enum RetirementStage
{
    Saved = 0,
    CertificatesInvalidated = 1,
    Archived = 2,
}

/// <summary>
/// Stores the identity and availability history of retired nodes. A node that returns keeps its record, so the membership state takes
/// precedence. Instances are thread-safe, and all methods block.
/// </summary>
internal sealed class RetiredNodeStore(HistoryDatabase database)
{
    /// <summary>Limits how long a transaction blocks the journal writer.</summary>
    private const int NodesPerTransaction = 200;

    private const string InRange = "retired_ms >= @a AND first_ms <= @b ORDER BY retired_ms DESC";

    private readonly ArchiveWriter _writer = new(database);
    private long _version;

    /// <summary>Gets a number that changes whenever this instance adds or deletes a record.</summary>
    public long Version => Interlocked.Read(ref _version);

    public RetiredNode? FindById(string nodeId) => Read("node_id = @a", nodeId).FirstOrDefault();

    /// <summary>Finds a node by ID or name. If several nodes had the name, returns the most recently retired one.</summary>
    public RetiredNode? Find(string nameOrId)
    {
        // PostgreSQL rejects parameters that contain a null character.
        if (nameOrId.Contains('\0', StringComparison.Ordinal))
        {
            return null;
        }

        return FindById(nameOrId) ?? FindByName(nameOrId).FirstOrDefault() ?? FindByName(nameOrId.Split('~')[0])
            .FirstOrDefault(node => NodeLifecycle.GetUniqueName(node).Equals(nameOrId, StringComparison.OrdinalIgnoreCase));

        IEnumerable<RetiredNode> FindByName(string name) => Read("name = @a ORDER BY retired_ms DESC", name.ToLowerInvariant());
    }

    public NodeAvailability? FindAvailability(string nodeId) => ReadAvailabilities("node_id = @a", nodeId).FirstOrDefault().Availability;

    /// <summary>Streams the nodes that existed in a time range, newest first.</summary>
    public IEnumerable<RetiredNode> List(long fromMs = long.MinValue, long toMs = long.MaxValue) => Read(InRange, fromMs, toMs);

    /// <inheritdoc cref="List"/>
    public IEnumerable<(RetiredNode Node, NodeAvailability Availability)> ListAvailabilities(long fromMs, long toMs) =>
        ReadAvailabilities(InRange, fromMs, toMs);

    public List<RetiredNode> ListInStage(RetirementStage stage) => [.. Read("stage = @a", (int)stage)];

    /// <summary>Streams the archived nodes that were retired before the specified time.</summary>
    public IEnumerable<RetiredNode> ListRetiredBefore(long timeMs) =>
        Read("retired_ms < @a AND stage >= @b ORDER BY retired_ms", timeMs, (int)RetirementStage.Archived);

    /// <summary>Streams the archived nodes that have a row which starts before the cutoff.</summary>
    public IEnumerable<RetiredNode> ListWithExpiredRows(ArchiveTier tier, long cutoffMs) => Read(
        "stage = @a AND EXISTS (SELECT 1 FROM history_row h WHERE h.node_id = r.node_id AND tier = @b AND start_ms < @c)",
        (int)RetirementStage.Archived,
        (int)tier,
        cutoffMs);

    /// <summary>Returns the nodes whose certificates have been invalidated and whose journal has blocks that are not archived.</summary>
    public List<RetiredNode> ListUnarchived() =>
    [
        .. Read(
            "stage = @a AND EXISTS (SELECT 1 FROM journal WHERE persistence_id = @b || r.node_id AND manifest = @c AND deleted = FALSE "
                + "AND sequence_number > COALESCE((SELECT compacted_to FROM history_node h WHERE h.node_id = r.node_id), 0))",
            (int)RetirementStage.CertificatesInvalidated,
            HistoryContext.GetPersistenceId(""),
            SqlHistoryStore.BlockManifest),
    ];

    public void Save(IEnumerable<(RetiredNode Node, NodeAvailability Availability)> nodes)
    {
        ExecuteForEach(
            "INSERT INTO retired_node(node_id, name, first_ms, retired_ms, stage, summary, ledger) VALUES (@a, @b, @c, @d, 0, @e, @f) "
                + "ON CONFLICT(node_id) DO UPDATE SET name = @b, first_ms = @c, retired_ms = @d, stage = 0, summary = @e, ledger = @f",
            nodes.Select(record => GetValues(record.Node, record.Availability)));
        Interlocked.Increment(ref _version);

        static object[] GetValues(RetiredNode node, NodeAvailability availability) =>
            [node.NodeId, node.Name.ToLowerInvariant(), node.FirstSeenMs, node.RetiredMs, node.ToByteArray(), availability.ToByteArray()];
    }

    public void SetStage(IEnumerable<RetiredNode> nodes, RetirementStage stage) => ExecuteForEach(
        "UPDATE retired_node SET stage = @a WHERE node_id = @b", nodes.Select(node => new object[] { (int)stage, node.NodeId }));

    public void DeleteExpiredRows(string nodeId, ArchiveRetention retention, long nowMs) =>
        _writer.Write(NodeCompactor.CreateExpirationChange(nodeId, retention, nowMs));

    /// <summary>Deletes the archive, journal and record of a node. The record is deleted last, so that a failure is retried.</summary>
    public void Delete(string nodeId)
    {
        _writer.DeleteNode(nodeId);
        _writer.ExecuteInTransaction(connection =>
        {
            var persistenceId = HistoryContext.GetPersistenceId(nodeId);
            ArchiveWriter.ExecuteNonQuery(connection, "DELETE FROM journal WHERE persistence_id = @a", persistenceId);
            ArchiveWriter.ExecuteNonQuery(connection, "DELETE FROM snapshot WHERE persistence_id = @a", persistenceId);
            ArchiveWriter.ExecuteNonQuery(connection, "DELETE FROM retired_node WHERE node_id = @a", nodeId);
        });
        Interlocked.Increment(ref _version);
    }

    private void ExecuteForEach(string sql, IEnumerable<object[]> rows)
    {
        foreach (var batch in rows.Chunk(NodesPerTransaction))
        {
            _writer.ExecuteInTransaction(connection =>
            {
                foreach (var values in batch)
                {
                    ArchiveWriter.ExecuteNonQuery(connection, sql, values);
                }
            });
        }
    }

    private IEnumerable<RetiredNode> Read(string condition, params object[] values) =>
        ReadRows("summary", condition, values).Select(row => RetiredNode.Parser.ParseFrom((byte[])row[0]));

    private IEnumerable<(RetiredNode Node, NodeAvailability Availability)> ReadAvailabilities(string condition, params object[] values) =>
        ReadRows("summary, ledger", condition, values)
            .Select(row => (RetiredNode.Parser.ParseFrom((byte[])row[0]), NodeAvailability.Parser.ParseFrom((byte[])row[1])));

    private IEnumerable<System.Data.IDataRecord> ReadRows(string columns, string condition, object[] values)
    {
        using var connection = database.Open();
        if (!database.EnsureArchiveSchema(connection))
        {
            yield break;
        }

        using var command = ArchiveWriter.CreateCommand(connection, $"SELECT {columns} FROM retired_node r WHERE {condition}", values);
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            yield return reader;
        }
    }
}
