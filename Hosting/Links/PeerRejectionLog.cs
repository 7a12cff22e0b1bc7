namespace ClusterMonitor.Hosting.Links;

/// <summary>Logs peer rejections, writing each distinct message at most once per minute.</summary>
/// <param name="nowMs">A monotonic clock, in milliseconds.</param>
internal sealed class PeerRejectionLog(Func<long> nowMs, Action<string> write)
{
    /// <summary>The period during which duplicate messages are suppressed.</summary>
    public const int SuppressionPeriodMs = 60_000;

    /// <summary>
    /// The maximum number of distinct messages per minute. The limit prevents connections from many addresses from flooding the log.
    /// </summary>
    public const int MaxDistinctLines = 500;

    private readonly Dictionary<string, long> _lastWrittenMs = [];

    public void Add(string line)
    {
        lock (_lastWrittenMs)
        {
            var now = nowMs();
            if (_lastWrittenMs.TryGetValue(line, out var last) && now - last < SuppressionPeriodMs)
            {
                return;
            }

            if (_lastWrittenMs.Count >= MaxDistinctLines)
            {
                foreach (var (expired, _) in _lastWrittenMs.Where(w => now - w.Value >= SuppressionPeriodMs).ToList())
                {
                    _lastWrittenMs.Remove(expired);
                }

                if (_lastWrittenMs.Count >= MaxDistinctLines)
                {
                    return;
                }
            }

            _lastWrittenMs[line] = now;
        }

        write(line);
    }
}
