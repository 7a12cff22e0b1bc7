using System.Runtime.Serialization;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>The span of time that a block covers.</summary>
internal readonly record struct BlockSpan(ulong Incarnation, long FirstMs, long LastMs)
{
    public static BlockSpan Of(BlockOffered block) => new(block.Incarnation, block.FirstMs, block.LastMs);
}

/// <summary>journal -> aggregate: the recovered state. It belongs to the receiver.</summary>
/// <param name="State">The state after all events.</param>
/// <param name="SequenceNr">Sequence number of the newest event.</param>
/// <param name="SavedTo">The snapshot covers all events up to this sequence number; 0 when there is none.</param>
/// <param name="Behind">The blocks that were written after the snapshot.</param>
internal sealed record NodeRecovered(NodeState State, long SequenceNr, long SavedTo, IReadOnlyList<BlockSpan> Behind);

/// <summary>journal -> aggregate: it could not keep or give what it should, and stops.</summary>
/// <param name="Writing">It failed at writing; else at reading.</param>
/// <param name="Why">In words for the operator.</param>
/// <param name="IsDamage">What it read is damaged, so that reading the same again can only fail again.</param>
internal sealed record BlockJournalFailed(bool Writing, string Why, bool IsDamage = false);

/// <summary>aggregate -> journal: write this event. Answered with <see cref="EventWritten"/>.</summary>
internal sealed record WriteEvent(IMessage Event);

/// <summary>
/// aggregate -> journal: write nothing, and answer with <see cref="EventWritten"/> when all events before this are committed.
/// </summary>
/// <param name="Message">Comes back in the answer.</param>
internal sealed record Barrier(IMessage Message);

/// <summary>journal -> aggregate: this event, and all before it, is committed.</summary>
/// <param name="Event">The event of <see cref="WriteEvent"/>, or the message of <see cref="Barrier"/>.</param>
/// <param name="SequenceNr">Of the newest event in the journal.</param>
internal sealed record EventWritten(IMessage Event, long SequenceNr);

/// <summary>
/// aggregate -> journal: save the state after all events so far. Answered with the snapshot store's result.
/// </summary>
internal sealed record SaveState(NodeSnapshot State);

/// <summary>aggregate -> journal: delete events up to this one.</summary>
internal sealed record DeleteTo(long SequenceNr);

/// <summary>
/// Reads and writes the journal of one node and nothing else. When that fails it stops, as every persistent actor does, while
/// <see cref="NodeAggregate"/> above it shows and answers on, and opens another one.
/// </summary>
internal sealed class BlockJournal : ReceivePersistentActor
{
    private readonly string _nodeId;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private bool _removing;

    /// <summary>Makes it; it recovers by itself.</summary>
    /// <param name="nodeId">The node's id; the journal's persistence id is made of it.</param>
    /// <param name="window">How many blocks an agent may send ahead of the acks.</param>
    /// <param name="recovery">What is read at the start: all, all without the snapshot, or nothing.</param>
    public BlockJournal(string nodeId, int window, SchemaPool schemas, TimeProvider clock, Recovery recovery)
    {
        _nodeId = nodeId;
        Recovery = recovery;
        Recovering(new NodeState(window, schemas), clock);
        Command<WriteEvent>(write => PersistAsync(write.Event, e => Context.Parent.Tell(new EventWritten(e, LastSequenceNr), Self)));
        Command<Barrier>(barrier => DeferAsync(barrier.Message, m => Context.Parent.Tell(new EventWritten(m, LastSequenceNr), Self)));
        Command<SaveState>(save => SaveSnapshot(save.State));
        Command<SaveSnapshotSuccess>(saved =>
        {
            DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
            Context.Parent.Tell(saved, Self);
        });
        Command<SaveSnapshotFailure>(failed => Context.Parent.Tell(failed, Self));
        Command<DeleteTo>(delete => DeleteMessages(delete.SequenceNr));
        Command<DeleteSnapshotsSuccess>(_ => { });
        Command<DeleteSnapshotsFailure>(failed => _log.Warning(
            "Old states of node {Node} could not be deleted: {Why}", _nodeId, DatabaseErrors.Explain(failed.Cause)));
        Command<DeleteMessagesSuccess>(_ => EndRemoval());
        Command<DeleteMessagesFailure>(failed =>
        {
            _log.Warning("Old history of node {Node} could not be deleted: {Why}", _nodeId, DatabaseErrors.Explain(failed.Cause));
            EndRemoval();
        });
        Command<NodeRemoved>(removed => DeferAsync(removed, _ =>
        {
            _removing = true;
            DeleteSnapshots(SnapshotSelectionCriteria.Latest);
            DeleteMessages(long.MaxValue);
        }));
    }

    /// <inheritdoc/>
    public override string PersistenceId => HistoryContext.PersistenceIdOf(_nodeId);

    /// <inheritdoc/>
    public override Recovery Recovery { get; }

    /// <inheritdoc/>
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Fail(cause, writing: true);

    /// <inheritdoc/>
    protected override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason, writing: false);

    private void Fail(Exception cause, bool writing) =>
        Context.Parent.Tell(new BlockJournalFailed(writing, DatabaseErrors.Explain(cause), IsDamage(cause)), Self);

    private static bool IsDamage(Exception cause) =>
        cause is InvalidDataException or SerializationException || (cause.InnerException is { } inner && IsDamage(inner));

    private void Recovering(NodeState state, TimeProvider clock)
    {
        List<BlockSpan>? behind = [];
        var savedTo = 0L;
        Recover<SnapshotOffer>(offer =>
        {
            state.Restore((NodeSnapshot)offer.Snapshot, clock.GetUtcNow().ToUnixTimeMilliseconds());
            savedTo = offer.Metadata.SequenceNr;
        });
        Recover<SchemaStored>(stored => state.Apply(stored));
        Recover<BlockStored>(stored =>
        {
            state.Apply(stored, LastSequenceNr);
            behind!.Add(BlockSpan.Of(stored.Offered));
        });
        Recover<RecoveryCompleted>(_ =>
        {
            Context.Parent.Tell(new NodeRecovered(state, LastSequenceNr, savedTo, behind!), Self);
            behind = null;
        });
    }

    private void EndRemoval()
    {
        if (_removing)
        {
            Context.Stop(Self);
        }
    }
}
