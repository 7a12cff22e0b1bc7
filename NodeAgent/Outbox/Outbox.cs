namespace ClusterMonitor.NodeAgent;

/// <param name="SamplesPerBlock">A block is sealed when it has so many.</param>
/// <param name="MaxBytes">Of sealed blocks; 16 MiB hold a day of seconds of 120 metrics.</param>
/// <param name="ThinBlocks">So many blocks are thinned into one at a time.</param>
/// <param name="ThinFactor">So many samples become one mean.</param>
internal sealed record OutboxLimits(int SamplesPerBlock = 10, long MaxBytes = 16L * 1024 * 1024, int ThinBlocks = 36, int ThinFactor = 10)
{
    /// <summary>The agent's promise: nothing younger than a day is lost, however many metrics its machine has.</summary>
    public static OutboxLimits ForADay { get; } = new() { Keep = TimeSpan.FromDays(1) };

    /// <summary>Means younger than this are thinned again before any is shed.</summary>
    public TimeSpan Keep { get; init; }
}

/// <param name="ThinnedSamples">Samples that became means before any seed had them.</param>
/// <param name="ShedSamples">Samples lost before any seed had them.</param>
/// <param name="LastSequence">The newest sealed block; 0 = none yet.</param>
/// <param name="OldestSequence">The oldest block in it; 0 = none.</param>
/// <param name="AckedSequence">Every seed has all blocks up to this one.</param>
internal readonly record struct OutboxCounters(
    int Blocks,
    long Bytes,
    long ThinnedSamples,
    long ShedSamples,
    long LastSequence,
    long OldestSequence,
    long AckedSequence,
    long SealedBytes);

/// <summary>A sealed block. <see cref="ShedBefore"/> counts the samples lost for good between the block before it and this one.</summary>
internal sealed record OutboxBlock(
    long Sequence,
    long FirstMs,
    long LastMs,
    int Samples,
    MetricSchema Schema,
    byte[] Bytes,
    bool Thinned,
    long ShedBefore)
{
    // Memory of an entry besides its bytes: fields of the array and of this object, and the slot in the list.
    private const int Overhead = 160;

    public long Cost => Bytes.Length + Overhead;
}

/// <summary>All of an outbox that has sealed what was open: what another process of the same incarnation needs to go on with it.</summary>
/// <param name="Lanes">How far each seed is.</param>
internal sealed record OutboxState(
    long LastSequence,
    IReadOnlyList<OutboxCursorState> Lanes,
    long ThinnedSamples,
    long ShedSamples,
    IReadOnlyList<OutboxBlock> Blocks);

/// <summary>
/// The durable lane's memory on the agent: samples are sealed into blocks, and blocks are kept until every seed has committed them.
/// It outlives actor systems and links. Blocks are numbered from 1, without holes, per start of the process; each seed gets them by an
/// <see cref="OutboxCursor"/> of its own.
/// When it is full, the oldest blocks become means of 10 s; when none is left to thin, means are thinned again until a day fits, and
/// older ones are shed. All of it is counted.
/// </summary>
/// <remarks>Safe for several threads: the sampler adds while the uplinks send.</remarks>
internal sealed class Outbox(OutboxLimits limits)
{
    private readonly Dictionary<string, OutboxCursor> _lanes = new(StringComparer.Ordinal);
    private readonly List<Sample> _open = [];
    private MetricSchema _openSchema = MetricSchema.Empty;
    private long _bytes;
    private long _lastSequence;
    private long _thinnedSamples;
    private long _shedSamples;
    private long _sealedBytes;
    private Loss _told;

    /// <summary>The steps that make room, from little to much loss.</summary>
    private enum Loss
    {
        None,
        Seconds,
        Means,
        Samples,
    }

    /// <summary>Takes a line for the log when it starts to give up detail.</summary>
    public Action<string> Note { get; init; } = _ => { };

    public Outbox(OutboxLimits limits, OutboxState from)
        : this(limits)
    {
        _lastSequence = from.LastSequence;
        _thinnedSamples = from.ThinnedSamples;
        _shedSamples = from.ShedSamples;
        foreach (var lane in from.Lanes)
        {
            _lanes.Add(lane.Seed, new OutboxCursor(this, lane));
        }

        foreach (var block in from.Blocks)
        {
            Blocks.Add(block);
            _bytes += block.Cost;
            _sealedBytes += block.Bytes.Length;
        }
    }

    /// <summary>Held while anything of it is read or changed, by its lanes as well.</summary>
    internal Lock Gate { get; } = new();

    internal List<OutboxBlock> Blocks { get; } = [];

    public OutboxCounters Counters
    {
        get
        {
            lock (Gate)
            {
                var oldest = Blocks.Count == 0 ? 0 : Blocks[0].Sequence;
                return new OutboxCounters(
                    Blocks.Count, _bytes, _thinnedSamples, _shedSamples, _lastSequence, oldest, AckedByAll, _sealedBytes);
            }
        }
    }

    private long AckedByAll => _lanes.Count == 0 ? 0 : _lanes.Values.Min(l => l.AckedSequence);

    /// <summary>The lane to a seed. From the first time on that it is asked for, blocks are kept for that seed too.</summary>
    public OutboxCursor To(string seed)
    {
        lock (Gate)
        {
            return _lanes.TryGetValue(seed, out var lane) ? lane : _lanes[seed] = new OutboxCursor(this, new OutboxCursorState(seed, 0, 0));
        }
    }

    /// <summary>Keeps blocks for these seeds and no others but the one in this process.</summary>
    public void KeepFor(IReadOnlyCollection<string> seeds)
    {
        lock (Gate)
        {
            foreach (var gone in _lanes.Keys.Where(k => k.Length > 0).Except(seeds, StringComparer.Ordinal).ToList())
            {
                _lanes.Remove(gone);
            }

            DropAcked();
        }
    }

    /// <summary>Seals what is open, and gives all of it.</summary>
    public OutboxState Save()
    {
        Flush();
        lock (Gate)
        {
            return new OutboxState(_lastSequence, [.. _lanes.Values.Select(l => l.State)], _thinnedSamples, _shedSamples, [.. Blocks]);
        }
    }

    /// <summary>
    /// Takes a sample. A full block is sealed; so is one whose schema is another, whose times would not ascend (the clock was set back), or
    /// would leap (set forth): a block's span must hold nothing that another block has.
    /// True when a block was sealed.
    /// </summary>
    public bool Add(MetricSchema schema, Sample sample)
    {
        lock (Gate)
        {
            var sealedOne = false;
            if (_open.Count > 0
                && (schema.Hash != _openSchema.Hash || sample.TimeMs <= _open[^1].TimeMs
                    || sample.TimeMs - _open[^1].TimeMs > limits.SamplesPerBlock * 1000L))
            {
                Seal();
                sealedOne = true;
            }

            _openSchema = schema.Hash == _openSchema.Hash ? _openSchema : Known(schema);
            _open.Add(sample);
            var age = sample.TimeMs - _open[0].TimeMs;
            if (_open.Count < limits.SamplesPerBlock && age < (limits.SamplesPerBlock - 1) * 1000L)
            {
                return sealedOne;
            }

            Seal();
            return true;
        }
    }

    /// <summary>Seals what is open, however little; for the end of the process. True when there was something.</summary>
    public bool Flush()
    {
        lock (Gate)
        {
            if (_open.Count == 0)
            {
                return false;
            }

            Seal();
            return true;
        }
    }

    /// <summary>The place of the first block behind this sequence.</summary>
    internal int After(long sequence)
    {
        int low = 0, high = Blocks.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = Blocks[middle].Sequence > sequence ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    internal void DropAcked()
    {
        var acked = After(AckedByAll);
        _bytes -= Blocks.Take(acked).Sum(b => b.Cost);
        Blocks.RemoveRange(0, acked);
        _told = Blocks.Count == 0 ? Loss.None : _told;
    }

    /// <summary>One object for each schema, however often columns come and go: blocks hold on to theirs.</summary>
    private MetricSchema Known(MetricSchema schema) => Blocks.FindLast(b => b.Schema.Hash == schema.Hash)?.Schema ?? schema;

    private void Seal()
    {
        var bytes = SampleBlock.Encode(_openSchema, _open);
        var thinned = _open.TrueForAll(s => (s.Flags & SampleFlags.Thinned) != 0);
        var block = new OutboxBlock(++_lastSequence, _open[0].TimeMs, _open[^1].TimeMs, _open.Count, _openSchema, bytes, thinned, 0);
        _open.Clear();
        Blocks.Add(block);
        _bytes += block.Cost;
        _sealedBytes += bytes.Length;
        while (_bytes > limits.MaxBytes && MakeRoom() is var loss and not Loss.None)
        {
            if (loss > _told)
            {
                _told = loss;
                Note($"{_bytes >> 20} MiB of samples wait for a seed; {Words(loss)}");
            }
        }
    }

    private Loss MakeRoom()
    {
        var isYoung = Blocks[^1].LastMs - Blocks[0].FirstMs < limits.Keep.TotalMilliseconds;
        return ThinOldest(whole: isYoung) ? Loss.Seconds
            : isYoung && ThinAgain() ? Loss.Means
            : ThinOldest(whole: false) ? Loss.Seconds
            : ShedOldest() ? Loss.Samples
            : Loss.None;
    }

    private static string Words(Loss loss) => loss switch
    {
        Loss.Seconds => "the oldest seconds become means of 10 s",
        Loss.Means => "the oldest means are kept at longer intervals, so that a day fits",
        _ => "the oldest are deleted",
    };

    /// <summary>A seed that was sent it may have committed it, and would then hold both it and its means.</summary>
    private bool IsInDoubt(OutboxBlock block) => _lanes.Values.Any(l => l.IsInDoubt(block.Sequence));

    /// <summary>Whether some seed has it: then nothing is lost if another one never gets it as it was.</summary>
    private bool IsSafe(OutboxBlock block) => _lanes.Values.Any(l => l.AckedSequence >= block.Sequence);

    /// <summary>
    /// End of the blocks that may become one with the first. The newest block stays as it is; clocks that were set back end a run, as they
    /// end a block, and so does what a seed has.
    /// </summary>
    private int EndOfRun(int first, int most, bool isThinned)
    {
        var end = first;
        while (end < Blocks.Count - 1 && end - first < most && Blocks[end].Thinned == isThinned && !IsInDoubt(Blocks[end])
            && (end == first || (Blocks[end].FirstMs > Blocks[end - 1].LastMs
                && !_lanes.Values.Any(l => l.AckedSequence == Blocks[end - 1].Sequence))))
        {
            end++;
        }

        return end;
    }

    /// <param name="whole">Only as many blocks as make a full one: a block of few samples takes much room.</param>
    private bool ThinOldest(bool whole)
    {
        var first = Blocks.FindIndex(b => !b.Thinned && !IsInDoubt(b));
        var end = first < 0 ? first : EndOfRun(first, limits.ThinBlocks, isThinned: false);
        if (end == first || (whole && end == Blocks.Count - 1 && end - first < limits.ThinBlocks))
        {
            return false;
        }

        Merge(first, end, (schema, samples) => Downsampler.Thin(schema, samples, limits.ThinFactor));
        return true;
    }

    /// <summary>Thins the means that are closest together, the oldest of them first.</summary>
    private bool ThinAgain()
    {
        var best = (First: -1, Step: double.MaxValue);
        for (var first = 0; first < Blocks.Count - 1; first++)
        {
            var end = EndOfRun(first, Downsampler.Again, isThinned: true);
            var step = Step(Blocks[first]);
            if (end - first == Downsampler.Again && step < best.Step / 2 && step * 2 > Step(Blocks[end - 1]))
            {
                best = (first, step);
            }
        }

        if (best.First < 0)
        {
            return false;
        }

        Merge(best.First, best.First + Downsampler.Again, Downsampler.ThinAgain);
        return true;

        static double Step(OutboxBlock block) => (double)(block.LastMs - block.FirstMs + 1) / block.Samples;
    }

    private void Merge(int first, int end, Func<MetricSchema, IReadOnlyList<Sample>, List<Sample>> thin)
    {
        var run = Blocks[first..end];
        var schema = Known(Downsampler.Join([.. run.Select(b => b.Schema)]));
        var last = run[^1];
        var samples = run.SelectMany(b => Downsampler.As(schema, b.Schema, SampleBlock.Open(b.Bytes).ReadSamples())).ToList();
        var kept = thin(schema, samples);
        var merged = new OutboxBlock(
            last.Sequence, kept[0].TimeMs, last.LastMs, kept.Count, schema, SampleBlock.Encode(schema, kept), true,
            run.Sum(b => b.ShedBefore));
        _thinnedSamples += IsSafe(last) ? 0 : samples.Count - kept.Count;
        _bytes += merged.Cost - run.Sum(b => b.Cost);
        Blocks.RemoveRange(first, run.Count);
        Blocks.Insert(first, merged);
    }

    private bool ShedOldest()
    {
        // The block just sealed is never shed: one that is larger than the limit still has its chance.
        if (Blocks.Count <= 1)
        {
            return false;
        }

        var first = Blocks[0];
        var heir = Blocks[1];
        _shedSamples += IsSafe(first) ? 0 : first.Samples;
        _bytes -= first.Cost;
        Blocks[1] = heir with { ShedBefore = heir.ShedBefore + first.Samples + first.ShedBefore };
        Blocks.RemoveAt(0);
        return true;
    }
}
