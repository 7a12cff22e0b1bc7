namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>One run of a job. Times are Unix milliseconds.</summary>
/// <param name="EndedMs">0: it runs.</param>
internal sealed record JobRun(long StartedMs, long EndedMs, int ExitCode, string Output = "")
{
    public long DurationMs => EndedMs == 0 ? 0 : Math.Max(0, EndedMs - StartedMs);
}

/// <summary>Where the runs of a job come from. Each source has its own limit.</summary>
internal enum JobSource
{
    /// <summary><c>NodeAgent job</c>, or another program on this machine.</summary>
    Local,

    /// <summary>The seed's HTTP API.</summary>
    Api,

    /// <summary>A systemd timer.</summary>
    Timer,
}

/// <summary>The state of a job's timer. Times are Unix milliseconds.</summary>
/// <param name="NextMs">The next trigger; 0 if none is scheduled.</param>
/// <param name="DueMs">When the next run should have started at the latest; 0 if no further run is expected.</param>
/// <param name="Last">Null if there was no run since boot.</param>
internal sealed record TimerStatus(long NextMs, long DueMs, JobRun? Last)
{
    /// <summary>The timer is enabled but not active.</summary>
    public bool IsStopped { get; init; }
}

/// <summary>A job with its newest runs, and what follows from them. Pure.</summary>
internal sealed record Job(string Name, ImmutableArray<JobRun> Runs)
{
    private const int MostRuns = 10;

    // Fewer show no habit, and neither does less time: many jobs rest at night.
    private const int LeastRuns = 3;
    private const long LearningMs = 72 * 3_600_000;

    // Shorter jobs end in any fraction of that.
    private const long LeastUsualMs = 30_000;

    // In addition to the timer's AccuracySec=. Timers are read only once a minute.
    private const long TimerToleranceMs = 5 * 60_000;

    /// <summary>The start of the first run that was seen.</summary>
    public long SinceMs { get; init; }

    /// <summary>The longest time from one start to the next.</summary>
    public long LongestPauseMs { get; init; }

    /// <summary>
    /// The second longest. The longest may have been an outage; what happens twice, such as a weekend without runs, is a habit.
    /// </summary>
    public long UsualPauseMs { get; init; }

    /// <summary>The latest start, corrected for steps of the wall clock since then.</summary>
    public long? LastStartMs { get; init; }

    public JobSource Source { get; init; }

    /// <summary>Null until systemd has reported a timer for it.</summary>
    public TimerStatus? Timer { get; init; }

    /// <summary>systemd starts it; else its runs are reported.</summary>
    public bool HasTimer => Source == JobSource.Timer;

    /// <summary>The newest run; null: none yet.</summary>
    public JobRun? Last => Runs is [.., var last] ? last : null;

    public JobRun? LastEnded => Runs.LastOrDefault(r => r.EndedMs > 0);

    public bool IsFailed => LastEnded is { ExitCode: not 0 };

    /// <summary>The last run as a part of how long the ones before usually took; null: nothing is usual yet.</summary>
    public double? ShareOfUsual
    {
        get
        {
            // A run without a duration was skipped by a condition, or was reported without one.
            long[] durations = [.. Runs.Where(r => r is { DurationMs: > 0, ExitCode: 0 }).Select(r => r.DurationMs)];
            long[] before = [.. durations.SkipLast(1).Order()];
            var usual = before.Length >= LeastRuns ? before[before.Length / 2] : 0;
            return LastEnded is { ExitCode: 0 } && usual >= LeastUsualMs ? (double)durations[^1] / usual : null;
        }
    }

    /// <summary>Adds a run or its end. The run that is added last counts, whatever its timestamps say.</summary>
    public Job With(JobRun run)
    {
        var others = Runs.RemoveAll(r => r.StartedMs == run.StartedMs || (r.EndedMs == 0 && run.EndedMs > 0));
        var pause = LastStartMs is { } last ? Math.Max(0, run.StartedMs - last) : 0;

        // A long run may end after a later one has started. A start after its end means that the clock was set back.
        var overlaps = LastStartMs > run.StartedMs && LastStartMs <= run.EndedMs;
        return this with
        {
            Runs = [.. others.Add(run).TakeLast(MostRuns)],
            SinceMs = SinceMs == 0 ? run.StartedMs : Math.Min(SinceMs, run.StartedMs),
            LastStartMs = overlaps ? LastStartMs : run.StartedMs,
            LongestPauseMs = Math.Max(LongestPauseMs, pause),
            UsualPauseMs = Math.Max(UsualPauseMs, Math.Min(LongestPauseMs, pause)),
        };
    }

    /// <summary>Applies what systemd reports about the job's timer.</summary>
    public Job With(TimerStatus timer)
    {
        var job = this with { Source = JobSource.Timer, Timer = timer };
        if (timer.Last is not { } run)
        {
            // A reboot interrupted the run.
            return Timer is null ? job with { Runs = Runs.RemoveAll(r => r.EndedMs == 0) } : job;
        }

        // After systemctl reset-failed the run looks successful, but its duration is still that of a failure.
        var wasReset = run is { EndedMs: > 0, ExitCode: 0 }
            && Runs.Any(r => r.StartedMs == run.StartedMs && r.EndedMs > 0 && (r.ExitCode != 0 || r.DurationMs == 0));
        return run == Timer?.Last ? job : job.With(wasReset ? run with { EndedMs = run.StartedMs } : run);
    }

    /// <summary>Moves the times that deadlines are based on, so that a step of the wall clock counts as no time at all.</summary>
    public Job AfterClockStep(long stepMs) => this with
    {
        SinceMs = SinceMs == 0 ? 0 : Math.Max(1, SinceMs + stepMs),
        LastStartMs = LastStartMs + stepMs,
        Timer = Timer is { DueMs: > 0 } ? Timer with { DueMs = Timer.DueMs + stepMs } : Timer,
    };

    /// <summary>
    /// For how long its next run has been missing, in milliseconds; null: nobody knows when it is due. A reported job is late when its
    /// usual pause has passed by half.
    /// </summary>
    public long? OverdueMs(long nowMs)
    {
        if (HasTimer)
        {
            // A run may outlast the timer's interval. It hangs when it also takes twice as long as any recent run.
            var slowEndMs = Last is { EndedMs: 0 } ? LastStartMs + (2 * Runs.Max(r => r.ExitCode == 0 ? r.DurationMs : 0)) : null;
            return Timer is { DueMs: > 0 } ? Math.Max(0, nowMs - Math.Max(Timer.DueMs, slowEndMs ?? 0) - TimerToleranceMs) : null;
        }

        return Runs.Length < LeastRuns || nowMs - SinceMs < LearningMs || LastStartMs is not { } lastStart
            ? null
            : Math.Max(0, nowMs - lastStart - (UsualPauseMs * 3 / 2));
    }

    /// <summary>One word for people.</summary>
    public string State(long nowMs) =>
        OverdueMs(nowMs) > 0 ? "late"
        : Last is { EndedMs: 0 } ? "running"
        : LastEnded is { ExitCode: not 0 and var code } ? string.Create(CultureInfo.InvariantCulture, $"failed ({code})")
        : Timer is { IsStopped: true } ? "stopped"
        : ShareOfUsual < ShortShare ? "short"
        : Last is null ? "waiting"
        : "good";

    /// <summary>The same limit as in the default rule job-short.</summary>
    private const double ShortShare = 0.1;
}
