namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>
/// Shortens a long range on a new installation, whose data would not fill a single step. The result does not depend on the panels, because
/// clients request them in several parts and draw them on one time axis. Instances are thread-safe.
/// </summary>
/// <param name="readEvents">Returns an <see cref="EventsResponse"/>, or a refusal.</param>
internal sealed class BoardRangeFitter(Func<EventsQuery, Task<object>> readEvents)
{
    private const long MinRangeMs = TimeSpan.MillisecondsPerDay / 4;
    private const int Divisor = 10;

    /// <summary>The time of the oldest state change that has been found. Monitoring started at or before this time.</summary>
    private long _monitoredSinceMs = long.MaxValue;

    /// <summary>Returns the duration of the range, which is divided by ten for as long as it still covers all data.</summary>
    public async Task<long> FitAsync(long fromMs, long toMs)
    {
        var rangeMs = toMs - fromMs;
        while (fromMs >= 0 && rangeMs > MinRangeMs && await IsBeforeMonitoringAsync(toMs - (rangeMs / Divisor)).ConfigureAwait(false))
        {
            rangeMs /= Divisor;
        }

        return rangeMs;
    }

    private async Task<bool> IsBeforeMonitoringAsync(long timeMs)
    {
        if (Volatile.Read(ref _monitoredSinceMs) < timeMs
            || await readEvents(new EventsQuery { ToMs = timeMs, Limit = 1 }).ConfigureAwait(false) is not EventsResponse events)
        {
            return false;
        }

        if (events.Transitions is [var transition, ..])
        {
            Volatile.Write(ref _monitoredSinceMs, transition.TimeMs);
        }

        return events.Transitions.Count == 0;
    }
}
