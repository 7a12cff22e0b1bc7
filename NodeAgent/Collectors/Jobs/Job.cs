namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>One run of a job. Times are Unix milliseconds.</summary>
/// <param name="EndedMs">0: it runs.</param>
internal sealed record JobRun(long StartedMs, long EndedMs, int ExitCode, string Output = "")
{
    public long DurationMs => EndedMs == 0 ? 0 : Math.Max(0, EndedMs - StartedMs);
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

    // systemd starts what is due within a minute, see AccuracySec= in systemd.timer(5).
    private const long TimerToleranceMs = 5 * 60_000;

    /// <summary>The start of the first run that was seen.</summary>
    public long SinceMs { get; init; }

    /// <summary>The longest time from one start to the next.</summary>
    public long LongestPauseMs { get; init; }

    /// <summary>
    /// The second longest. The longest may have been an outage; what happens twice, such as a weekend without runs, is a habit.
    /// </summary>
    public long UsualPauseMs { get; init; }

    /// <summary>Next start by a timer of systemd; 0: unknown.</summary>
    public long NextMs { get; init; }

    /// <summary>systemd starts it; else its runs are reported.</summary>
    public bool HasTimer { get; init; }

    /// <summary>The newest run; null: none yet.</summary>
    public JobRun? Last => Runs is [.., var last] ? last : null;

    public JobRun? LastEnded => Runs.LastOrDefault(r => r.EndedMs > 0);

    public bool IsFailed => LastEnded is { ExitCode: not 0 };

    /// <summary>The last run as a part of how long the ones before usually took; null: nothing is usual yet.</summary>
    public double? ShareOfUsual
    {
        get
        {
            long[] before = [.. Runs.Where(r => r is { EndedMs: > 0, ExitCode: 0 }).Select(r => r.DurationMs).SkipLast(1).Order()];
            var usual = before.Length >= LeastRuns ? before[before.Length / 2] : 0;
            return LastEnded is { ExitCode: 0 } last && usual >= LeastUsualMs ? (double)last.DurationMs / usual : null;
        }
    }

    /// <summary>Adds a run, or its end; the same one again changes nothing.</summary>
    public Job With(JobRun run)
    {
        var others = Runs.RemoveAll(r => r.StartedMs == run.StartedMs || (r.EndedMs == 0 && run.EndedMs > 0));
        var pause = Last is { } last && run.StartedMs > last.StartedMs ? run.StartedMs - last.StartedMs : 0;
        return this with
        {
            Runs = [.. others.Add(run).OrderBy(r => r.StartedMs).TakeLast(MostRuns)],
            SinceMs = SinceMs == 0 ? run.StartedMs : SinceMs,
            LongestPauseMs = Math.Max(LongestPauseMs, pause),
            UsualPauseMs = Math.Max(UsualPauseMs, Math.Min(LongestPauseMs, pause)),
        };
    }

    /// <summary>
    /// For how long its next run has been missing, in milliseconds; null: nobody knows when it is due. A reported job is late when its
    /// usual pause has passed by half.
    /// </summary>
    public long? OverdueMs(long nowMs)
    {
        if (HasTimer)
        {
            return NextMs == 0 ? null : Math.Max(0, nowMs - NextMs - TimerToleranceMs);
        }

        return Runs.Length < LeastRuns || nowMs - SinceMs < LearningMs
            ? null
            : Math.Max(0, nowMs - Runs[^1].StartedMs - (UsualPauseMs * 3 / 2));
    }

    /// <summary>One word for people.</summary>
    public string State(long nowMs) =>
        OverdueMs(nowMs) > 0 ? "late"
        : Last is { EndedMs: 0 } ? "running"
        : LastEnded is { ExitCode: not 0 and var code } ? string.Create(CultureInfo.InvariantCulture, $"failed ({code})")
        : ShareOfUsual < ShortShare ? "short"
        : Last is null ? "waiting"
        : "good";

    /// <summary>The same limit as in the default rule job-short.</summary>
    private const double ShortShare = 0.1;
}
