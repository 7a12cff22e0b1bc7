using ClusterMonitor.NodeAgent.Profile;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Buffering;

/// <summary>An item to send: either a block or a notice that a range of blocks was abandoned.</summary>
internal readonly record struct OutboxItem(OutboxBlock? Block, long AbandonedAfter, long AbandonedUpTo, long AbandonedSamples)
{
    public IMessage ToMessage(AgentProfile agent) => Block is { } block
        ? new BlockOffered
        {
            NodeId = agent.NodeId,
            Incarnation = agent.Incarnation,
            Sequence = block.Sequence,
            FirstMs = block.FirstMs,
            LastMs = block.LastMs,
            Samples = block.Samples,
            SchemaHash = block.Schema.Hash,
            Block = UnsafeByteOperations.UnsafeWrap(block.Bytes), // Sealed blocks are immutable, so the bytes do not need to be copied.
        }
        : new BlocksAbandoned
        {
            NodeId = agent.NodeId,
            Incarnation = agent.Incarnation,
            UpToSequence = AbandonedUpTo,
            Samples = AbandonedSamples,
            AfterSequence = AbandonedAfter,
        };
}

/// <summary>The delivery position of one seed in the outbox.</summary>
/// <param name="AckedSequence">The highest sequence number acknowledged by the seed.</param>
/// <param name="MaxSentSequence">The highest sequence number ever sent to the seed.</param>
internal readonly record struct OutboxCursorState(string Seed, long AckedSequence, long MaxSentSequence);

/// <summary>
/// Delivers the blocks of an <see cref="Outbox"/> to one seed in order, using a sliding window. Each session resumes from the first
/// unacknowledged block.
/// </summary>
internal sealed class OutboxCursor(Outbox outbox, OutboxCursorState state)
{
    private long _ackedSequence = state.AckedSequence;
    private long _maxSentSequence = state.MaxSentSequence;
    private long _sentSequence = state.AckedSequence;
    private int _windowSize;

    public long AckedSequence => Volatile.Read(ref _ackedSequence);

    /// <summary>Gets or sets the block length that the seed announced in its last handshake, or 0 if it announced none.</summary>
    public int BlockSeconds { get; set; }

    public OutboxCursorState State => new(state.Seed, _ackedSequence, _maxSentSequence);

    public bool IsDelivering => _windowSize > 0;

    public bool HasInFlight
    {
        get
        {
            lock (outbox.SyncRoot)
            {
                return InFlightCount > 0;
            }
        }
    }

    private int InFlightCount => outbox.FindIndexAfter(_sentSequence) - outbox.FindIndexAfter(_ackedSequence);

    /// <summary>
    /// Returns true if the seed has committed a sequence number that is still to be sent, because the host was restored from a snapshot.
    /// </summary>
    public bool IsRolledBack(long acked)
    {
        lock (outbox.SyncRoot)
        {
            // A seed also acknowledges the blocks that were discarded without being sent to it.
            var oldest = outbox.Blocks is [var first, ..] ? first.Sequence : outbox.Counters.LastSequence + 1;
            return acked > _maxSentSequence && acked >= oldest;
        }
    }

    /// <summary>Starts sending after the last block that the seed has committed.</summary>
    /// <param name="acked">The last committed sequence number of this incarnation, or 0 if there is none.</param>
    /// <param name="windowSize">
    /// The maximum number of unacknowledged blocks. 0 pauses sending until the seed requests a new handshake.
    /// </param>
    public void BeginSession(long acked, int windowSize)
    {
        lock (outbox.SyncRoot)
        {
            _ackedSequence = _sentSequence = Math.Clamp(acked, 0, _maxSentSequence);
            _windowSize = Math.Max(0, windowSize);
            outbox.RemoveAckedBlocks();
        }
    }

    public void EndSession()
    {
        lock (outbox.SyncRoot)
        {
            _windowSize = 0;
        }
    }

    /// <summary>Records that the seed has committed all blocks up to and including this sequence number.</summary>
    public void Acknowledge(long sequence)
    {
        lock (outbox.SyncRoot)
        {
            // Ignore acknowledgments for blocks that have not been sent.
            _ackedSequence = Math.Max(_ackedSequence, Math.Min(sequence, _sentSequence));
            outbox.RemoveAckedBlocks();
        }
    }

    /// <summary>Gets the next item to send. Returns false if no item is pending, the window is full, or no session is active.</summary>
    public bool TryGetNext(out OutboxItem item)
    {
        lock (outbox.SyncRoot)
        {
            item = default;
            var next = outbox.FindIndexAfter(_sentSequence);
            if (next == outbox.Blocks.Count || next - outbox.FindIndexAfter(_ackedSequence) >= _windowSize)
            {
                return false;
            }

            var block = outbox.Blocks[next];
            if (block.Sequence > _sentSequence + 1)
            {
                item = new OutboxItem(null, _sentSequence, block.Sequence - 1, block.PrecedingDroppedSamples);
                _sentSequence = block.Sequence - 1;
            }
            else
            {
                _sentSequence = block.Sequence;
                item = new OutboxItem(block, 0, 0, 0);
            }

            _maxSentSequence = Math.Max(_maxSentSequence, _sentSequence);
            return true;
        }
    }

    /// <summary>Returns true if the block was sent but not acknowledged, so the seed may or may not have committed it.</summary>
    internal bool IsInDoubt(long sequence) => sequence > _ackedSequence && sequence <= _maxSentSequence;
}
