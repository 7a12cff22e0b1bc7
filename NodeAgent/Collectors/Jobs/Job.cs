namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>One run of a job. Times are in Unix milliseconds.</summary>
/// <param name="EndedMs">The end time, or 0 if the job is still running.</param>
internal sealed record JobRun(long StartedMs, long EndedMs, int ExitCode, string Output = "")
{
    public long DurationMs => EndedMs == 0 ? 0 : Math.Max(0, EndedMs - StartedMs);
}

/// <summary>Specifies the source of job reports. Each source has a separate job limit.</summary>
internal enum JobSource
{
    /// <summary>Runs are reported by <c>agent job</c> or another local program.</summary>
    Local,

    /// <summary>Runs are reported through the seed's HTTP API.</summary>
    Api,

    /// <summary>Runs are started by a systemd timer.</summary>
    Timer,
}

/// <summary>The state of a job's systemd timer. Times are in Unix milliseconds.</summary>
/// <param name="NextTriggerMs">The next trigger time, or 0 if none is scheduled.</param>
/// <param name="DueAtMs">The deadline for the next run to start, or 0 if no further run is expected.</param>
/// <param name="LastRun">The most recent run, or null if the job has not run since boot.</param>
internal sealed record TimerStatus(long NextTriggerMs, long DueAtMs, JobRun? LastRun)
{
    /// <summary>Gets a value indicating whether the timer is enabled but inactive.</summary>
    public bool IsStopped { get; init; }
}

/// <summary>An immutable snapshot of a job, its recent runs and the state derived from them.</summary>
internal sealed record Job(string Name, ImmutableArray<JobRun> Runs)
{
    private const int MaxRuns = 10;

    // A baseline requires several runs over several days, because many jobs do not run at night.
    private const int MinRunsForBaseline = 3;
    private const long LearningPeriodMs = 72 * 3_600_000;

    // The duration of shorter jobs varies too much for a comparison with the baseline to be meaningful.
    private const long MinBaselineDurationMs = 30_000;

    // This tolerance is added to the timer's AccuracySec= because timers are polled only once a minute.
    private const long TimerToleranceMs = 5 * 60_000;

    /// <summary>Gets the start time of the first observed run.</summary>
    public long FirstStartTimeMs { get; init; }

    /// <summary>Gets the longest observed interval between two consecutive starts.</summary>
    public long MaxIntervalMs { get; init; }

    /// <summary>
    /// Gets the second-longest interval between starts. The longest may have been an outage, whereas a gap that occurs twice, such as a
    /// weekend, is part of the schedule.
    /// </summary>
    public long ExpectedIntervalMs { get; init; }

    /// <summary>Gets the latest start time, adjusted for any later wall clock jumps.</summary>
    public long? LastStartTimeMs { get; init; }

    public JobSource Source { get; init; }

    /// <summary>Gets the timer state, or null if systemd has not reported a timer for this job.</summary>
    public TimerStatus? Timer { get; init; }

    public bool HasTimer => Source == JobSource.Timer;

    /// <summary>Gets the most recent run, or null if the job has not run.</summary>
    public JobRun? LastRun => Runs is [.., var last] ? last : null;

    public JobRun? LastCompletedRun => Runs.LastOrDefault(r => r.EndedMs > 0);

    public bool IsFailed => LastCompletedRun is { ExitCode: not 0 };

    /// <summary>Gets the duration of the last run relative to the median of earlier runs, or null if there is no baseline.</summary>
    public double? DurationRatio
    {
        get
        {
            // A run has no duration if a systemd condition skipped it or if the report did not include a duration.
            long[] durations = [.. Runs.Where(r => r is { DurationMs: > 0, ExitCode: 0 }).Select(r => r.DurationMs)];
            long[] previousDurations = [.. durations.SkipLast(1).Order()];
            var medianMs = previousDurations.Length >= MinRunsForBaseline ? previousDurations[previousDurations.Length / 2] : 0;
            return LastCompletedRun is { ExitCode: 0 } && medianMs >= MinBaselineDurationMs ? (double)durations[^1] / medianMs : null;
        }
    }

    /// <summary>
    /// Returns a copy with a run added or completed. The run added last is treated as the latest, regardless of its timestamps.
    /// </summary>
    public Job With(JobRun run)
    {
        var otherRuns = Runs.RemoveAll(r => r.StartedMs == run.StartedMs || (r.EndedMs == 0 && run.EndedMs > 0));
        var intervalMs = LastStartTimeMs is { } last ? Math.Max(0, run.StartedMs - last) : 0;

        // A long run can end after a later run has started. However, if the latest start time is after this run's end time, the clock was
        // set back.
        var overlaps = LastStartTimeMs > run.StartedMs && LastStartTimeMs <= run.EndedMs;
        return this with
        {
            Runs = [.. otherRuns.Add(run).TakeLast(MaxRuns)],
            FirstStartTimeMs = FirstStartTimeMs == 0 ? run.StartedMs : Math.Min(FirstStartTimeMs, run.StartedMs),
            LastStartTimeMs = overlaps ? LastStartTimeMs : run.StartedMs,
            MaxIntervalMs = Math.Max(MaxIntervalMs, intervalMs),
            ExpectedIntervalMs = Math.Max(ExpectedIntervalMs, Math.Min(MaxIntervalMs, intervalMs)),
        };
    }

    /// <summary>Returns a copy with the timer state reported by systemd.</summary>
    public Job With(TimerStatus timer)
    {
        var job = this with { Source = JobSource.Timer, Timer = timer };
        if (timer.LastRun is not { } run)
        {
            // Discard any run that was interrupted by a reboot.
            return Timer is null ? job with { Runs = Runs.RemoveAll(r => r.EndedMs == 0) } : job;
        }

        // After systemctl reset-failed, the run appears successful but still has the duration of the failed run.
        var wasReset = run is { EndedMs: > 0, ExitCode: 0 }
            && Runs.Any(r => r.StartedMs == run.StartedMs && r.EndedMs > 0 && (r.ExitCode != 0 || r.DurationMs == 0));
        return run == Timer?.LastRun ? job : job.With(wasReset ? run with { EndedMs = run.StartedMs } : run);
    }

    /// <summary>Shifts the timestamps used for deadlines so that a wall clock jump does not count as elapsed time.</summary>
    public Job AdjustForClockStep(long stepMs) => this with
    {
        FirstStartTimeMs = FirstStartTimeMs == 0 ? 0 : Math.Max(1, FirstStartTimeMs + stepMs),
        LastStartTimeMs = LastStartTimeMs + stepMs,
        Timer = Timer is { DueAtMs: > 0 } ? Timer with { DueAtMs = Timer.DueAtMs + stepMs } : Timer,
    };

    /// <summary>
    /// Returns the number of milliseconds by which the next run is overdue, or null if the schedule is unknown. A job without a timer is
    /// late after 1.5 times its expected interval.
    /// </summary>
    public long? GetOverdueMs(long nowMs)
    {
        if (HasTimer)
        {
            // A run can take longer than the timer's interval. It is considered hung only if it also takes twice as long as the longest
            // recent successful run.
            var hangDeadlineMs = LastRun is { EndedMs: 0 }
                ? LastStartTimeMs + (2 * Runs.Max(r => r.ExitCode == 0 ? r.DurationMs : 0))
                : null;
            return Timer is { DueAtMs: > 0 } ? Math.Max(0, nowMs - Math.Max(Timer.DueAtMs, hangDeadlineMs ?? 0) - TimerToleranceMs) : null;
        }

        return Runs.Length < MinRunsForBaseline || nowMs - FirstStartTimeMs < LearningPeriodMs || LastStartTimeMs is not { } lastStart
            ? null
            : Math.Max(0, nowMs - lastStart - (ExpectedIntervalMs * 3 / 2));
    }

    /// <summary>Returns a short status label for display.</summary>
    public string GetState(long nowMs) =>
        GetOverdueMs(nowMs) > 0 ? "late"
        : LastRun is { EndedMs: 0 } ? "running"
        : LastCompletedRun is { ExitCode: not 0 and var code } ? string.Create(CultureInfo.InvariantCulture, $"failed ({code})")
        : Timer is { IsStopped: true } ? "stopped"
        : DurationRatio < ShortRunThreshold ? "short"
        : LastRun is null ? "waiting"
        : "good";

    /// <summary>This value must match the threshold of the default job-short rule.</summary>
    private const double ShortRunThreshold = 0.1;
}
