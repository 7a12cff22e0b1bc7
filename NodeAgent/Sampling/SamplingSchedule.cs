namespace ClusterMonitor.NodeAgent.Sampling;

/// <param name="MissedSeconds">The number of seconds skipped since the last sample.</param>
/// <param name="NextSampleTimeMs">The time of the next sample, in Unix milliseconds.</param>
internal readonly record struct SamplingStep(
    bool ShouldSample, long SampleTimeMs, SampleFlags Flags, long MissedSeconds, long NextSampleTimeMs);

/// <summary>
/// Aligns samples to wall-clock seconds. Missed samples are counted with the monotonic clock because the wall clock can jump.
/// </summary>
internal static class SamplingSchedule
{
    public const int LateThresholdMs = 100;

    // Timers can fire slightly early.
    private const int EarlyToleranceMs = 20;

    /// <param name="targetMs">The time the timer was scheduled for, in Unix milliseconds.</param>
    /// <param name="lastMs">The time of the last sample, or 0 if there is none.</param>
    /// <param name="elapsedSinceLast">The monotonic time elapsed since the last sample.</param>
    public static SamplingStep GetNextStep(long nowMs, long targetMs, long lastMs, TimeSpan elapsedSinceLast)
    {
        var latenessMs = nowMs - targetMs;
        if (latenessMs < -EarlyToleranceMs && latenessMs > -1000)
        {
            return new SamplingStep(false, 0, SampleFlags.None, 0, targetMs);
        }

        // A deviation of one second or more means that the clock changed or the process was suspended, so resynchronize with the current
        // time.
        var second = latenessMs is >= -EarlyToleranceMs and < 1000 ? targetMs : FloorToSecond(nowMs);
        var flags = nowMs - second > LateThresholdMs ? SampleFlags.Late : SampleFlags.None;
        var missed = lastMs == 0 ? 0 : Math.Max(0, (long)Math.Round(elapsedSinceLast.TotalSeconds) - 1);
        return new SamplingStep(true, second, flags, missed, second + 1000);
    }

    public static long FloorToSecond(long ms) => ms - (((ms % 1000) + 1000) % 1000);
}
