namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>When the current value of a counter was measured.</summary>
/// <param name="Ms">Milliseconds on any clock. Only differences between readings of the same counter are used.</param>
/// <param name="IsPushed">The source decides when to report (a file or a socket), so a next reading may never come.</param>
internal readonly record struct ReadingTime(long Ms, bool IsPushed = false);

/// <summary>
/// A collector with counters that are read less often than once per tick. It keeps writing the last total, and the
/// <see cref="CollectorSet"/> adds a column with the rate between the last two readings (see <see cref="RateColumns"/>).
/// </summary>
/// <remarks>Column numbers are indexes into the collector's own descriptors.</remarks>
internal interface ISlowCounters
{
    /// <summary>Whether a counter column is slow. Called when the descriptors change.</summary>
    bool IsSlow(int column) => true;

    /// <summary>The time of a slow counter's current value. It must change with every reading, even if the value doesn't.</summary>
    ReadingTime ReadAt(int column);
}
