namespace ClusterMonitor.Seed.History.Archive;

/// <summary>Requests the IDs of all nodes from the registry. The reply is <see cref="NodeIdsResponse"/>.</summary>
internal sealed record GetNodeIds;

/// <summary>The IDs of all nodes that have an aggregate.</summary>
internal sealed record NodeIdsResponse(IReadOnlyList<string> Ids);

/// <summary>Published on the event stream to have all blocks of a node compacted next, including those of the current hour.</summary>
internal sealed record CompactionRequested(string NodeId);

/// <summary>Makes an aggregate save the snapshot that <see cref="GetCompactionLimit"/> would wait for. There is no reply.</summary>
internal sealed record PrepareCompaction(string NodeId, long BoundaryMs);

/// <summary>
/// Asks an aggregate how far its journal can be compacted. The aggregate replies with <see cref="CompactionLimit"/> once a snapshot covers
/// the requested blocks.
/// </summary>
/// <param name="BoundaryMs">The exclusive upper bound on the start time of the blocks to compact.</param>
internal sealed record GetCompactionLimit(string NodeId, long BoundaryMs);

/// <summary>The reply to <see cref="GetCompactionLimit"/>.</summary>
/// <param name="ToSequenceNr">The last sequence number that can be compacted, or 0 if there is nothing to compact.</param>
/// <param name="Schemas">The schemas of the node's blocks.</param>
internal sealed record CompactionLimit(string NodeId, long ToSequenceNr, SchemaLog Schemas)
{
    /// <summary>Gets a value indicating whether some requested blocks cannot be compacted because of a storage failure.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>Indicates that the node has been retired or removed, or is hosted on another seed.</summary>
internal sealed record NodeMoved(string NodeId);

/// <summary>Notifies an aggregate that blocks have been archived and can be deleted from its journal.</summary>
/// <param name="ToSequenceNr">The sequence number of the last archived block.</param>
/// <param name="BoundaryMs">The time before which all blocks are archived, or <see cref="long.MinValue"/> if more blocks remain.</param>
internal sealed record CompactionCompleted(string NodeId, long ToSequenceNr, long BoundaryMs);
