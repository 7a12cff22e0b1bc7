namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The result of adjtimex(2).</summary>
internal readonly record struct ClockStatus(bool IsSynchronized, long OffsetUs, long MaxErrorUs, long EstimatedErrorUs)
{
    // TIME_ERROR and STA_NANO in linux/timex.h.
    private const int TimeError = 5;
    private const long NanosecondResolution = 0x2000;

    /// <summary>Gets the kernel's time, from the time.tv_sec field.</summary>
    public long UnixSeconds { get; init; }

    /// <summary>Returns the kernel's time, or null if it is not known to be synchronized.</summary>
    public static DateTimeOffset? GetSynchronizedTime() =>
        OperatingSystem.IsLinux() && NativeMethods.GetClockStatus() is { IsSynchronized: true } status
            ? DateTimeOffset.FromUnixTimeSeconds(status.UnixSeconds)
            : null;

    /// <param name="state">The return value of adjtimex.</param>
    /// <param name="fields">The first six fields of a struct timex: modes, offset, freq, maxerror, esterror and status.</param>
    public static ClockStatus FromTimex(int state, ReadOnlySpan<long> fields) =>
        new(state != TimeError, (fields[5] & NanosecondResolution) == 0 ? fields[1] : fields[1] / 1000, fields[3], fields[4]);
}

/// <summary>
/// Collects the clock state that the NTP daemon reports to the kernel. Sandboxes can deny adjtimex even for reading, which is not an error.
/// </summary>
internal sealed class TimexCollector() : LowFrequencyCollector("timex", 30)
{
    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        if (NativeMethods.GetClockStatus() is { } clock)
        {
            readings.AddGauge("system.linux.clock.synchronized", "1", 0, clock.IsSynchronized ? 1 : 0);
            readings.AddGauge("system.linux.clock.offset", "s", -6, clock.OffsetUs);
            readings.AddGauge("system.linux.clock.max_error", "s", -6, clock.MaxErrorUs);
            readings.AddGauge("system.linux.clock.estimated_error", "s", -6, clock.EstimatedErrorUs);
        }
    }
}
