using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <param name="SequenceNr">Its number in the journal of its node.</param>
/// <param name="Stored">What; its bytes are valid until the next block is read.</param>
internal readonly record struct HotBlock(long SequenceNr, StoredBlock Stored);

/// <param name="StartMs">Start of its span.</param>
/// <param name="Data">The stored bytes; valid until the next row of its tier is read.</param>
internal readonly record struct ArchiveRow(long StartMs, ReadOnlyMemory<byte> Data);

/// <summary>Reads nodes' history straight from the database, without the actors.</summary>
internal interface INodeJournal
{
    /// <summary>Starts to read journal and archive as of one moment, whatever is written meanwhile.</summary>
    /// <exception cref="DbException">They are not available.</exception>
    IHistorySession Open();
}

/// <summary>Journal and archive as they were when it began. For one thread.</summary>
internal interface IHistorySession : IDisposable
{
    /// <summary>
    /// Blocks up to this number of a node's journal are in the archive; those still in the journal are not to be read there.
    /// </summary>
    long CompactedTo(string nodeId);

    /// <summary>The blocks of a node among these events, ascending.</summary>
    IEnumerable<HotBlock> Hot(string nodeId, IReadOnlyList<SequenceRange> ranges);

    /// <summary>Rows that start within [<paramref name="fromMs"/>, <paramref name="toMs"/>), ascending.</summary>
    IEnumerable<ArchiveRow> Rows(string nodeId, ArchiveTier tier, long fromMs, long toMs);

    /// <summary>The row of an hour with at least the chunks of [<paramref name="fromMs"/>, <paramref name="toMs"/>), or null.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    RawHour? Hour(string nodeId, ArchiveTier tier, long hourMs, long fromMs, long toMs) =>
        Rows(nodeId, tier, hourMs, hourMs + 1).Select(row => RawHour.ParseInPlace(row.Data, fromMs, toMs)).FirstOrDefault();

    /// <summary>A view of this session for the summaries of these nodes in this time only. It may fetch them all at once.</summary>
    IHistorySession Fetch(IReadOnlyList<HistoryContext> nodes, long fromMs, long toMs) => this;

    /// <summary>Begin of a node's first and last row of a tier, or null if it has none.</summary>
    (long First, long Last)? Span(string nodeId, ArchiveTier tier);

    /// <summary>A schema that rows name, or null.</summary>
    MetricSchema? Schema(ulong hash);

    /// <summary>All schemas that a node's rows name, newest first.</summary>
    IReadOnlyList<MetricSchema> Schemas(string nodeId);
}
