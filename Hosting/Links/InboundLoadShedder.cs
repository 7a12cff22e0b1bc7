namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Decides which messages of one agent to drop while the seed is behind, before any time is spent on parsing them. Only live samples and
/// repeated handshakes are dropped. The history is not affected, because it comes from blocks. This type is not thread-safe.
/// </summary>
/// <param name="jitter">A number that differs between agents, so that their gaps do not end together.</param>
internal sealed class InboundLoadShedder(SeedBacklog backlog, int jitter)
{
    /// <summary>
    /// A gap is a period in which all live samples of the agent are dropped. It lasts from two to four times the current delay, and ends
    /// early when the seed is no longer busy.
    /// </summary>
    private const int MinGapFactor = 2;

    /// <summary>The largest delay that still lengthens a gap, which limits gaps to 20 s.</summary>
    private const long MaxScaledDelayMs = 5_000;

    /// <summary>
    /// The minimum interval between the deltas that are delivered after a gap. Deltas that have queued up are read within this time, so
    /// they cause only one request for a full sample.
    /// </summary>
    private const long ResyncIntervalMs = 1_000;

    /// <summary>An agent repeats an unanswered handshake every second until it learns that the seed is behind.</summary>
    internal const long MinHelloIntervalMs = 5_000;

    private long _gapEndMs = long.MinValue;
    private long _nextHelloMs = long.MinValue;

    /// <summary>
    /// The earliest time at which another delta is delivered. Set from the start of a gap until a full sample arrives; otherwise, null.
    /// </summary>
    private long? _nextResyncMs;

    /// <summary>The first sample after a handshake makes the node up, so no gap starts before it.</summary>
    private bool _hasFullSample;

    public bool ShouldDropSample()
    {
        var nowMs = backlog.Queue.NowMs;
        _nextHelloMs = long.MinValue;
        if (_nextResyncMs is null && _hasFullSample && backlog.CheckDelay() is > 0 and var delayMs)
        {
            var minGapMs = MinGapFactor * Math.Min(delayMs, MaxScaledDelayMs);
            _nextResyncMs = _gapEndMs = nowMs + minGapMs + ((uint)jitter % minGapMs);
        }

        if (nowMs < _gapEndMs && !backlog.Queue.IsBusy)
        {
            _nextResyncMs = _gapEndMs = nowMs;
        }

        return nowMs < _gapEndMs;
    }

    /// <summary>Called for a sample that is not in a gap. One delta is enough to make the aggregate request a full sample.</summary>
    public bool ShouldDropAfterGap(bool isDelta)
    {
        if (!isDelta)
        {
            _hasFullSample = true;
            _nextResyncMs = null;
        }

        if (_nextResyncMs is null)
        {
            return false;
        }

        var nowMs = backlog.Queue.NowMs;
        if (nowMs < _nextResyncMs)
        {
            return true;
        }

        _nextResyncMs = nowMs + ResyncIntervalMs;
        return false;
    }

    /// <summary>A handshake that follows a sample is never dropped, because it may carry new host information.</summary>
    public bool ShouldDropHello()
    {
        var nowMs = backlog.Queue.NowMs;
        if (nowMs < _nextHelloMs && backlog.Load.IsBehind)
        {
            return true;
        }

        _nextHelloMs = nowMs + MinHelloIntervalMs;
        _gapEndMs = long.MinValue;
        _hasFullSample = false;
        return false;
    }
}
