namespace ClusterMonitor.NodeAgent.Buffering;

/// <param name="SamplesPerBlock">The number of samples at which a block is sealed, unless all seeds request longer blocks.</param>
/// <param name="MaxBytes">The maximum total size of blocks and schemas. 16 MiB holds one day of 120 metrics at 1 s.</param>
/// <param name="DownsampleBlockCount">The number of blocks of that length that are merged in one downsampling pass.</param>
/// <param name="DownsampleFactor">The number of samples averaged into one.</param>
internal sealed record OutboxLimits(
    int SamplesPerBlock = BlockLength.DefaultSeconds,
    long MaxBytes = 16L * 1024 * 1024,
    int DownsampleBlockCount = 36,
    int DownsampleFactor = 10)
{
    /// <summary>The agent's default limits, which retain at least one day of samples regardless of the number of metrics.</summary>
    public static OutboxLimits OneDayRetention { get; } = new() { MinRetention = TimeSpan.FromDays(1) };

    /// <summary>
    /// The minimum retention period. Within this period, aggregates are downsampled further before any samples are dropped.
    /// </summary>
    public TimeSpan MinRetention { get; init; }
}

/// <param name="DownsampledSamples">The number of samples removed by downsampling before any seed received them.</param>
/// <param name="DroppedSamples">The number of samples dropped before any seed received them.</param>
/// <param name="LastSequence">The sequence number of the newest sealed block, or 0 if there is none.</param>
/// <param name="OldestSequence">The sequence number of the oldest retained block, or 0 if there is none.</param>
/// <param name="AckedSequence">The highest sequence number acknowledged by all seeds.</param>
internal readonly record struct OutboxCounters(
    int Blocks,
    long Bytes,
    long DownsampledSamples,
    long DroppedSamples,
    long LastSequence,
    long OldestSequence,
    long AckedSequence,
    long SealedBytes);

/// <summary>
/// A sealed block of samples. <see cref="PrecedingDroppedSamples"/> is the number of samples dropped between the previous block and this
/// one.
/// </summary>
internal sealed record OutboxBlock(
    long Sequence,
    long FirstMs,
    long LastMs,
    int Samples,
    CompactSchema Schema,
    byte[] Bytes,
    bool IsDownsampled,
    long PrecedingDroppedSamples)
{
    // Approximate per-entry overhead of the array header, the record fields and the list slot.
    private const int OverheadBytes = 160;

    /// <summary>Gets the memory of the schema if this is the first block that uses it.</summary>
    public long SchemaBytes { get; init; }

    public long MemoryBytes => Bytes.Length + SchemaBytes + OverheadBytes;
}

/// <summary>A snapshot of a flushed outbox, from which another process can resume with the same incarnation.</summary>
/// <param name="Cursors">The delivery position of each seed.</param>
internal sealed record OutboxState(
    long LastSequence,
    IReadOnlyList<OutboxCursorState> Cursors,
    long DownsampledSamples,
    long DroppedSamples,
    IReadOnlyList<OutboxBlock> Blocks);

/// <summary>
/// Buffers samples in sealed blocks until every seed has committed them, across actor system restarts and reconnects. Blocks are numbered
/// consecutively from 1 per incarnation, and each seed reads them through its own <see cref="OutboxCursor"/>. When the outbox is full, the
/// oldest blocks are downsampled to 10 s averages, then downsampled further until one day fits, and older blocks are dropped. All losses
/// are counted.
/// </summary>
/// <remarks>This type is thread-safe because the sampler adds samples while the uplinks send blocks.</remarks>
internal sealed class Outbox(OutboxLimits limits)
{
    private readonly Dictionary<string, OutboxCursor> _cursors = new(StringComparer.Ordinal);
    private readonly List<Sample> _pendingSamples = [];
    private MetricSchema _pendingSchema = MetricSchema.Empty;
    private CompactSchema? _lastSealedSchema;
    private OutboxReclaimer? _reclaimer;
    private long _memoryBytes;
    private long _lastSequence;
    private long _sealedBytes;

    /// <summary>Gets the callback that logs a message each time the level of data loss increases.</summary>
    public Action<string> Log { get; init; } = _ => { };

    public Outbox(OutboxLimits limits, OutboxState state)
        : this(limits)
    {
        _lastSequence = state.LastSequence;
        _reclaimer = new(limits, Blocks, _cursors.Values)
        {
            DownsampledSamples = state.DownsampledSamples,
            DroppedSamples = state.DroppedSamples,
        };
        foreach (var cursor in state.Cursors)
        {
            _cursors.Add(cursor.Seed, new OutboxCursor(this, cursor));
        }

        foreach (var block in state.Blocks)
        {
            Blocks.Add(block);
            _memoryBytes += block.MemoryBytes;
            _sealedBytes += block.Bytes.Length;
        }
    }

    /// <summary>Gets or sets the offset in seconds at which long blocks end, so that those of a fleet do not arrive together.</summary>
    public uint BlockPhase { get; set; }

    /// <summary>Guards all state of the outbox and its cursors.</summary>
    internal Lock SyncRoot { get; } = new();

    internal List<OutboxBlock> Blocks { get; } = [];

    public OutboxCounters Counters
    {
        get
        {
            lock (SyncRoot)
            {
                var oldest = Blocks.Count == 0 ? 0 : Blocks[0].Sequence;
                return new OutboxCounters(
                    Blocks.Count,
                    _memoryBytes,
                    Reclaimer.DownsampledSamples,
                    Reclaimer.DroppedSamples,
                    _lastSequence,
                    oldest,
                    MinAckedSequence,
                    _sealedBytes);
            }
        }
    }

    public bool IsDeliveringToAllSeeds
    {
        get
        {
            lock (SyncRoot)
            {
                return _cursors.Count > 0 && _cursors.Values.All(c => c.IsDelivering);
            }
        }
    }

    private OutboxReclaimer Reclaimer => _reclaimer ??= new(limits, Blocks, _cursors.Values);

    private long MinAckedSequence => _cursors.Count == 0 ? 0 : _cursors.Values.Min(c => c.AckedSequence);

    /// <summary>Returns the cursor for a seed. Once a cursor exists, blocks are retained until that seed acknowledges them.</summary>
    public OutboxCursor GetOrCreateCursor(string seed)
    {
        lock (SyncRoot)
        {
            return _cursors.TryGetValue(seed, out var cursor)
                ? cursor
                : _cursors[seed] = new OutboxCursor(this, new OutboxCursorState(seed, 0, 0));
        }
    }

    /// <summary>Removes the cursors of all seeds except the given seeds and the in-process seed.</summary>
    public void RetainCursors(IReadOnlyCollection<string> seeds)
    {
        lock (SyncRoot)
        {
            foreach (var removedSeed in _cursors.Keys.Where(k => k.Length > 0).Except(seeds, StringComparer.Ordinal).ToList())
            {
                _cursors.Remove(removedSeed);
            }

            RemoveAckedBlocks();
        }
    }

    /// <summary>Returns the number of buffered samples, including those of the pending block, and the time of the oldest one.</summary>
    public (long Samples, long FirstMs) GetBacklog()
    {
        lock (SyncRoot)
        {
            var firstPendingMs = _pendingSamples.Count > 0 ? _pendingSamples[0].TimeMs : 0;
            var samples = Blocks.Sum(block => (long)block.Samples) + _pendingSamples.Count;
            return (samples, Blocks is [var first, ..] ? first.FirstMs : firstPendingMs);
        }
    }

    /// <summary>Seals any pending samples and returns the complete outbox state.</summary>
    public OutboxState CreateSnapshot()
    {
        Flush();
        lock (SyncRoot)
        {
            return new OutboxState(
                _lastSequence,
                [.. _cursors.Values.Select(c => c.State)],
                Reclaimer.DownsampledSamples,
                Reclaimer.DroppedSamples,
                [.. Blocks]);
        }
    }

    /// <summary>
    /// Adds a sample. The pending block is sealed when it is full, when the schema changes, or when the clock jumps in either direction.
    /// Sealing on a clock jump prevents a block's time range from covering the samples of another block.
    /// </summary>
    /// <returns>True if a block was sealed.</returns>
    public bool Add(MetricSchema schema, Sample sample)
    {
        lock (SyncRoot)
        {
            var hasSealed = false;
            if (_pendingSamples.Count > 0
                && (schema.Hash != _pendingSchema.Hash || sample.TimeMs <= _pendingSamples[^1].TimeMs
                    || sample.TimeMs - _pendingSamples[^1].TimeMs > limits.SamplesPerBlock * 1000L))
            {
                SealPendingBlock();
                hasSealed = true;
            }

            _pendingSchema = schema;
            _pendingSamples.Add(sample);
            if (!IsPendingBlockComplete())
            {
                return hasSealed;
            }

            SealPendingBlock();
            return true;
        }
    }

    /// <summary>Seals the pending block even if it is not full. Called during shutdown.</summary>
    /// <returns>True if there were pending samples.</returns>
    public bool Flush()
    {
        lock (SyncRoot)
        {
            if (_pendingSamples.Count == 0)
            {
                return false;
            }

            SealPendingBlock();
            return true;
        }
    }

    /// <summary>Returns the index of the first block with a higher sequence number.</summary>
    internal int FindIndexAfter(long sequence)
    {
        int low = 0, high = Blocks.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = Blocks[middle].Sequence > sequence ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    internal void RemoveAckedBlocks()
    {
        var acked = FindIndexAfter(MinAckedSequence);
        _memoryBytes -= Blocks.Take(acked).Sum(b => b.MemoryBytes);
        Blocks.RemoveRange(0, acked);
        if (Blocks.Count == 0)
        {
            Reclaimer.ResetLossLevel();
        }
    }

    private bool IsPendingBlockComplete()
    {
        var announcedSeconds = _cursors.Count == 0 ? 0 : _cursors.Values.Min(c => c.BlockSeconds);
        var seconds = BlockLength.GetSeconds(announcedSeconds, _pendingSchema.Count);
        var isLong = seconds > BlockLength.DefaultSeconds;
        var length = isLong ? seconds : limits.SamplesPerBlock;
        var lastMs = _pendingSamples[^1].TimeMs;
        return _pendingSamples.Count >= length
            || lastMs - _pendingSamples[0].TimeMs >= (length - 1) * 1000L
            || (isLong && ((lastMs / 1000) + BlockPhase) % length == 0);
    }

    private void SealPendingBlock()
    {
        var bytes = SampleBlock.Encode(_pendingSchema, _pendingSamples);
        var isDownsampled = _pendingSamples.TrueForAll(s => (s.Flags & SampleFlags.Thinned) != 0);
        var schema = _lastSealedSchema?.Derive(_pendingSchema) ?? new CompactSchema(_pendingSchema);
        var block = new OutboxBlock(
            ++_lastSequence,
            _pendingSamples[0].TimeMs,
            _pendingSamples[^1].TimeMs,
            _pendingSamples.Count,
            schema,
            bytes,
            isDownsampled,
            0)
        {
            SchemaBytes = schema == _lastSealedSchema ? 0 : schema.MemoryBytes,
        };
        _lastSealedSchema = schema;
        _pendingSamples.Clear();
        Blocks.Add(block);
        _memoryBytes += block.MemoryBytes;
        _sealedBytes += bytes.Length;
        _memoryBytes = Reclaimer.Reclaim(_memoryBytes, Log);
    }
}
