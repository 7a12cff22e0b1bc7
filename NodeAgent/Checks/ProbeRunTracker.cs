namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Remembers the recent changes in the outcome of one check, so that a seed learns of outages that it has missed.</summary>
internal sealed class ProbeRunTracker
{
    /// <summary>
    /// Enough for three outages and the successful runs that alternate with them. Every result includes all runs, so the limits are low.
    /// </summary>
    private const int MaxRuns = 6;

    private const long MaxAgeMs = 3_600_000;

    private readonly List<ProbeRun> _ended = [];
    private ProbeRun? _current;
    private long _lastProbeMs;

    public bool IsExpired(long nowMs) => Math.Abs(nowMs - _lastProbeMs) > MaxAgeMs;

    /// <summary>Records a result, and sets its <see cref="CheckResult.EndedRuns"/> to the runs that have recently ended.</summary>
    /// <param name="maxGapMs">The longest time between two probes for which the outcome in between is assumed to be known.</param>
    public void Record(CheckResult result, long maxGapMs)
    {
        if (result.TimeMs < _lastProbeMs || result.TimeMs - _lastProbeMs > maxGapMs)
        {
            _current = null;
        }

        if (_current?.Outcome != result.Outcome)
        {
            if (_current is { PreviousProbeMs: > 0 })
            {
                _current.ToMs = result.TimeMs;
                _ended.Add(_current);
            }

            var previousProbeMs = _current?.Outcome is CheckOutcome.Passed or CheckOutcome.Failed ? _lastProbeMs : 0;
            _current = new ProbeRun { Outcome = result.Outcome, PreviousProbeMs = previousProbeMs, FromMs = result.TimeMs };
        }

        _current!.Count++;
        _current.Reason = result.Outcome == CheckOutcome.Failed ? result.Reason : "";
        _lastProbeMs = result.TimeMs;
        _ended.RemoveAll(run => Math.Abs(result.TimeMs - run.ToMs) > MaxAgeMs);
        _ended.RemoveRange(0, Math.Max(0, _ended.Count - MaxRuns));
        result.EndedRuns.AddRange(_ended);
    }
}
