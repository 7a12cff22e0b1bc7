namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>archivist -> nodes: who is there? Answered with <see cref="NodeIds"/>.</summary>
internal sealed record GetNodeIds;

/// <summary>All nodes with an aggregate.</summary>
internal sealed record NodeIds(IReadOnlyList<string> Ids);

/// <summary>
/// archivist -> aggregate, through the registry: how far may your journal be compacted? Answered with <see cref="CompactionLimit"/>, once a
/// snapshot covers everything up to there.
/// </summary>
/// <param name="BoundaryMs">Blocks that start before this are wanted.</param>
internal sealed record GetCompactionLimit(string NodeId, long BoundaryMs);

/// <summary>aggregate -> archivist: how far its journal may be compacted.</summary>
/// <param name="ToSequenceNr">Up to here; 0 = there is nothing to compact now.</param>
/// <param name="Schemas">Of its blocks, by hash.</param>
internal sealed record CompactionLimit(string NodeId, long ToSequenceNr, IReadOnlyDictionary<ulong, MetricSchema> Schemas);

/// <summary>nodes -> archivist: this node is on another seed, whose archivist compacts it.</summary>
internal sealed record NodeMoved(string NodeId);

/// <summary>archivist -> aggregate: blocks up to this number are in the archive, the journal may delete them.</summary>
/// <param name="ToSequenceNr">The last of them.</param>
/// <param name="BoundaryMs">Everything that starts before this is archived; nothing more to compact until a late block comes.
/// <see cref="long.MinValue"/>: there is more.</param>
internal sealed record Compacted(string NodeId, long ToSequenceNr, long BoundaryMs);
