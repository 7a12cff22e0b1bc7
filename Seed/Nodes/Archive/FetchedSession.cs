using System.Data.Common;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>
/// The summaries of many nodes in a short time, fetched from PostgreSQL with three statements. Node by node it takes four round trips
/// each, and the whole hour's row. Anything else is read by the session below.
/// </summary>
internal sealed class FetchedSession(IHistorySession session, long fromMs, long toMs) : IHistorySession
{
    /// <summary>PostgreSQL stores a large value in pieces of 1,996 bytes, and reads only those that a substring needs.</summary>
    private const int StartBytes = 1_996;

    private const string BlocksSql =
        """
        SELECT w.node, j.sequence_number, j.message
        FROM unnest(@nodes, @journals, @firsts, @lasts) AS w(node, journal, first, last), LATERAL (
          SELECT sequence_number, message FROM journal
          WHERE persistence_id = w.journal AND sequence_number BETWEEN w.first AND w.last
            AND sequence_number > COALESCE((SELECT compacted_to FROM history_node WHERE node_id = w.node), 0)
            AND deleted = FALSE AND identifier = @serializer AND manifest = @manifest
          OFFSET 0) AS j
        """;

    // OFFSET 0 keeps the planner from joining: each node is one look-up in the index, whatever the statistics say.
    private const string StartsSql =
        """
        SELECT w.node, r.tier, r.start_ms, r.start
        FROM unnest(@nodes) AS w(node), LATERAL (
          SELECT tier, start_ms, CASE WHEN tier = 0 THEN substring(data FROM 1 FOR @bytes) END AS start FROM history_row
          WHERE node_id = w.node AND tier IN (0, 1) AND start_ms >= @from AND start_ms < @to
          OFFSET 0) AS r
        """;

    private const string ChunksSql =
        """
        SELECT w.place, (
          SELECT substring(data FROM w.skipped + 1 FOR w.length) FROM history_row WHERE node_id = w.node AND tier = 0 AND start_ms = w.hour)
        FROM unnest(@nodes, @hours, @offsets, @lengths) WITH ORDINALITY AS w(node, hour, skipped, length, place)
        """;

    private readonly Dictionary<string, List<HotBlock>> _blocks = new(StringComparer.Ordinal);

    /// <summary>The rows that exist. Null: it was not fetched.</summary>
    private readonly Dictionary<(string NodeId, ArchiveTier Tier, long HourMs), Part?> _rows = [];

    /// <summary>Runs a statement with these values.</summary>
    public delegate DbDataReader Query(string sql, params ReadOnlySpan<(string Name, object Value)> values);

    /// <param name="parse">Reads a block, given its journal, number and bytes; null: it is damaged.</param>
    public void Fetch(IReadOnlyList<HistoryContext> nodes, Query query, Func<string, long, ReadOnlyMemory<byte>, StoredBlock?> parse)
    {
        FetchBlocks(nodes, query, parse);
        var parts = FetchStarts(nodes, query);
        if (parts.Count == 0)
        {
            return;
        }

        using var reader = query(
            ChunksSql,
            ("@nodes", parts.Select(p => p.NodeId).ToArray()),
            ("@hours", parts.Select(p => p.HourMs).ToArray()),
            ("@offsets", parts.Select(p => p.Offset).ToArray()),
            ("@lengths", parts.Select(p => p.Length).ToArray()));
        while (reader.Read())
        {
            parts[(int)reader.GetInt64(0) - 1].Chunks = reader.GetFieldValue<byte[]>(1);
        }
    }

    public IEnumerable<HotBlock> Hot(string nodeId, IReadOnlyList<SequenceRange> ranges) =>
        _blocks[nodeId].Where(b => ranges.Any(r => r.From <= b.SequenceNr && b.SequenceNr <= r.To)).OrderBy(b => b.SequenceNr);

    public RawHour? Hour(string nodeId, ArchiveTier tier, long hourMs, long from, long to)
    {
        if (!_rows.TryGetValue((nodeId, tier, hourMs), out var part))
        {
            return null;
        }

        if (part is null || from < fromMs || to > toMs)
        {
            return session.Hour(nodeId, tier, hourMs, from, to);
        }

        var run = part.Head.Clone();
        run.MergeFrom(part.Chunks);
        return new RawHour { Runs = { run } };
    }

    public long CompactedTo(string nodeId) => session.CompactedTo(nodeId);

    public IEnumerable<ArchiveRow> Rows(string nodeId, ArchiveTier tier, long from, long to) => session.Rows(nodeId, tier, from, to);

    public (long First, long Last)? Span(string nodeId, ArchiveTier tier) => session.Span(nodeId, tier);

    public MetricSchema? Schema(ulong hash) => session.Schema(hash);

    public IReadOnlyList<MetricSchema> Schemas(string nodeId) => session.Schemas(nodeId);

    public void Dispose()
    {
        // The session below belongs to its opener.
    }

    private void FetchBlocks(IReadOnlyList<HistoryContext> nodes, Query query, Func<string, long, ReadOnlyMemory<byte>, StoredBlock?> parse)
    {
        foreach (var node in nodes)
        {
            _blocks[node.NodeId] = [];
        }

        var places = nodes.SelectMany(node => node.Places(fromMs, toMs), (node, range) => (node, range)).ToList();
        if (places.Count == 0)
        {
            return;
        }

        using var reader = query(
            BlocksSql,
            ("@nodes", places.Select(p => p.node.NodeId).ToArray()),
            ("@journals", places.Select(p => p.node.PersistenceId).ToArray()),
            ("@firsts", places.Select(p => p.range.From).ToArray()),
            ("@lasts", places.Select(p => p.range.To).ToArray()),
            ("@serializer", MonitorSerializer.SerializerIdentifier),
            ("@manifest", SqlHistory.BlockManifest));
        while (reader.Read())
        {
            var nodeId = reader.GetString(0);
            var sequenceNr = reader.GetInt64(1);
            if (parse(HistoryContext.PersistenceIdOf(nodeId), sequenceNr, reader.GetFieldValue<byte[]>(2)) is { } stored)
            {
                _blocks[nodeId].Add(new HotBlock(sequenceNr, stored));
            }
        }
    }

    private List<Part> FetchStarts(IReadOnlyList<HistoryContext> nodes, Query query)
    {
        using var reader = query(
            StartsSql,
            ("@nodes", nodes.Select(n => n.NodeId).ToArray()),
            ("@bytes", StartBytes),
            ("@from", ArchiveTimes.Floor(fromMs, ArchiveTimes.HourMs)),
            ("@to", toMs));
        while (reader.Read())
        {
            var nodeId = reader.GetString(0);
            var tier = (ArchiveTier)reader.GetInt32(1);
            var hourMs = reader.GetInt64(2);
            _rows[(nodeId, tier, hourMs)] =
                tier == ArchiveTier.Lead && RawHour.Locate(reader.GetFieldValue<byte[]>(3), fromMs, toMs) is var (head, offset, length)
                    ? new Part(nodeId, hourMs, head, offset, length)
                    : null;
        }

        return [.. _rows.Values.OfType<Part>()];
    }

    /// <summary>The wanted minutes of a row of the summary's columns.</summary>
    private sealed record Part(string NodeId, long HourMs, RawRun Head, int Offset, int Length)
    {
        public byte[] Chunks { get; set; } = [];
    }
}
