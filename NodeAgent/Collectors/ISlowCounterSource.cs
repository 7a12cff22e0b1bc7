namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>The time at which the current value of a counter was measured.</summary>
/// <param name="TimestampMs">
/// A timestamp in milliseconds on any clock. Only differences between readings of the same counter are used.
/// </param>
/// <param name="IsPushed">True if the source pushes values through a file or socket, so the next reading may never arrive.</param>
/// <param name="Generation">Changes when the source restarts, which resets the counter even if its value has not decreased.</param>
/// <param name="StartTimestampMs">
/// The time of the last reading that did not contain the counter yet, or null if it is unknown. Client libraries expose a labeled counter
/// only after its first increment, so the counter was 0 at that time.
/// </param>
internal readonly record struct ReadingTime(long TimestampMs, bool IsPushed = false, int Generation = 0, long? StartTimestampMs = null);

/// <summary>
/// A collector with counters that are read less often than once per tick. The collector keeps writing the last total, and
/// <see cref="CollectorSet"/> adds a column with the rate between the last two readings (see <see cref="RateColumns"/>).
/// </summary>
/// <remarks>Column numbers are indexes into the collector's own descriptors.</remarks>
internal interface ISlowCounterSource
{
    /// <summary>Determines whether a counter column is slow. Called when the descriptors change.</summary>
    bool IsSlow(int column) => true;

    /// <summary>
    /// Returns the time of a slow counter's current value. The time must change with every reading, even if the value does not.
    /// </summary>
    ReadingTime GetReadingTime(int column);
}
