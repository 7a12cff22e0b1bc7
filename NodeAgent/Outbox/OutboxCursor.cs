using Google.Protobuf;

namespace ClusterMonitor.NodeAgent;

/// <summary>One thing to send: a block, or word that all between two blocks is gone.</summary>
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
            Block = UnsafeByteOperations.UnsafeWrap(block.Bytes), // nobody changes a sealed block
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

/// <summary>How far a seed is with the blocks of an outbox.</summary>
/// <param name="Acked">It has all up to this one.</param>
/// <param name="EverSent">The highest that was ever sent to it.</param>
internal readonly record struct OutboxCursorState(string Seed, long Acked, long EverSent);

/// <summary>
/// Sends the blocks of an <see cref="Outbox"/> to one seed: in order, at most a window ahead of the acks, and again from the first unacked
/// one whenever a session starts.
/// </summary>
internal sealed class OutboxCursor(Outbox outbox, OutboxCursorState state)
{
    private long _acked = state.Acked;
    private long _everSent = state.EverSent;
    private long _sent = state.Acked;
    private int _window;

    public long AckedSequence => Volatile.Read(ref _acked);

    public OutboxCursorState State => new(state.Seed, _acked, _everSent);

    public bool HasInFlight
    {
        get
        {
            lock (outbox.Gate)
            {
                return InFlight > 0;
            }
        }
    }

    private int InFlight => outbox.After(_sent) - outbox.After(_acked);

    /// <summary>The seed has accepted: sending starts after its last committed block.</summary>
    /// <param name="acked">The last committed block of this incarnation; 0 when there is none.</param>
    /// <param name="window">Number of blocks that may be ahead of the acks; 0: the seed can take none now, and will ask for a hello when it
    /// can.</param>
    public void BeginSession(long acked, int window)
    {
        lock (outbox.Gate)
        {
            _acked = _sent = Math.Clamp(acked, 0, _everSent);
            _window = Math.Max(0, window);
            outbox.DropAcked();
        }
    }

    public void EndSession()
    {
        lock (outbox.Gate)
        {
            _window = 0;
        }
    }

    /// <summary>The seed has committed everything up to and including this sequence.</summary>
    public void Acked(long sequence)
    {
        lock (outbox.Gate)
        {
            // A block that was not sent can't have been committed, whatever the ack claims.
            _acked = Math.Max(_acked, Math.Min(sequence, _sent));
            outbox.DropAcked();
        }
    }

    /// <summary>The next thing to send, in order; false when there is nothing, the window is full, or there is no session.</summary>
    public bool TryNext(out OutboxItem item)
    {
        lock (outbox.Gate)
        {
            item = default;
            var next = outbox.After(_sent);
            if (next == outbox.Blocks.Count || next - outbox.After(_acked) >= _window)
            {
                return false;
            }

            var block = outbox.Blocks[next];
            if (block.Sequence > _sent + 1)
            {
                item = new OutboxItem(null, _sent, block.Sequence - 1, block.ShedBefore);
                _sent = block.Sequence - 1;
            }
            else
            {
                _sent = block.Sequence;
                item = new OutboxItem(block, 0, 0, 0);
            }

            _everSent = Math.Max(_everSent, _sent);
            return true;
        }
    }

    /// <summary>The seed may have it or not: it was sent and is not acked.</summary>
    internal bool IsInDoubt(long sequence) => sequence > _acked && sequence <= _everSent;
}
