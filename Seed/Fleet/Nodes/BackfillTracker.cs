namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Collects the periods that an agent's blocks cover after a loss of contact. They prove that its host kept running.</summary>
internal sealed class BackfillTracker
{
    private const long SampleIntervalMs = 1_000;
    private const long AverageIntervalMs = 10_000;

    /// <summary>Above this limit, the oldest periods are dropped, and any downtime recorded for them is not corrected.</summary>
    private const int MaxPeriods = 100;

    private readonly List<SampledPeriod> _periods = [];
    private bool _hasLostContact;
    private bool _isCollecting;

    /// <summary>
    /// The number of live samples still to collect. A link that stays open during an interruption delivers up to 7 s of delayed samples as
    /// live samples, in any number of blocks.
    /// </summary>
    private int _remainingLiveSamples;

    public void OnContactLost() => _hasLostContact = _isCollecting = true;

    /// <param name="liveCount">The number of the block's samples that have also arrived live since contact was lost.</param>
    /// <returns>The collected periods once the blocks have caught up with the live samples; otherwise, none.</returns>
    public IReadOnlyList<SampledPeriod> Add(BlockOffered block, int liveCount)
    {
        var isLive = liveCount >= block.Samples;
        if (isLive && !_isCollecting)
        {
            return [];
        }

        // The first block may have been full before the interruption.
        _remainingLiveSamples = _hasLostContact ? BlockLength.DefaultSeconds : Math.Max(0, _remainingLiveSamples - block.Samples);
        _hasLostContact = false;
        _isCollecting = !isLive || _remainingLiveSamples > 0;
        var samples = SampleBlock.Open(block.Block.Memory);
        for (var i = 0; i < samples.Count; i++)
        {
            Add(samples.Times[i], isAverage: samples.Flags[i].HasFlag(SampleFlags.Thinned));
        }

        if (liveCount == 0)
        {
            return [];
        }

        // The last period stays, because the next block continues it.
        SampledPeriod[] collected = [.. _periods];
        _periods.RemoveRange(0, _isCollecting ? _periods.Count - 1 : _periods.Count);
        return collected;
    }

    /// <summary>An average stands for all samples since the previous one. A gap that is too short to be an outage is ignored.</summary>
    private void Add(long timeMs, bool isAverage)
    {
        if (_periods is [.., var last] && timeMs >= last.FromMs && (isAverage || timeMs - last.ToMs < LinkFailureDetector.MaxIdleMs))
        {
            _periods[^1] = last with { ToMs = Math.Max(last.ToMs, timeMs + SampleIntervalMs) };
            return;
        }

        _periods.Add(new SampledPeriod(isAverage ? timeMs - AverageIntervalMs : timeMs, timeMs + SampleIntervalMs));
        if (_periods.Count > MaxPeriods)
        {
            _periods.RemoveAt(0);
        }
    }
}
