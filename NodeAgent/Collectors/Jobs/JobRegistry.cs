namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// The jobs of this machine: those that timers of systemd start, and those whose runs are reported. Their newest runs are kept in a file,
/// as only several of them show what is usual. Used by several threads.
/// </summary>
/// <param name="file">Null: nothing is kept.</param>
internal sealed class JobRegistry(string? file, TimeProvider time, Action<string> log)
{
    public const int MaxNameLength = 100;

    private const int MaxJobsPerSource = 200;

    // Smaller differences between the wall clock and the monotonic clock are drift.
    private const long MinClockStepMs = 10_000;

    /// <summary>A job that has not run for this long is forgotten.</summary>
    private static readonly TimeSpan KeepFor = TimeSpan.FromDays(90);

    /// <summary>How long a rejected report is shown as a fault.</summary>
    private static readonly TimeSpan ErrorLifetime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly SortedDictionary<JobSource, (string Text, long Time)> _errors = [];
    private ImmutableSortedDictionary<string, Job> _jobs = JobFile.Read(file, time.GetUtcNow().ToUnixTimeMilliseconds(), log);
    private long? _clockOffsetMs;

    public IReadOnlyCollection<Job> All
    {
        get
        {
            lock (_lock)
            {
                Refresh();
                return [.. _jobs.Values];
            }
        }
    }

    /// <summary>The sources that have recently had a report rejected, each with the reason.</summary>
    public IReadOnlyList<string> Faults
    {
        get
        {
            lock (_lock)
            {
                return [.. _errors.Values.Where(e => time.GetElapsedTime(e.Time) < ErrorLifetime).Select(e => e.Text)];
            }
        }
    }

    public static bool IsValidName(string name) => name.Length is > 0 and <= MaxNameLength && !name.Any(char.IsControl);

    /// <summary>A program reports that a job has started, or ended.</summary>
    /// <param name="durationMs">0: since its start was reported.</param>
    /// <returns>The fault of the report; null: it was taken.</returns>
    public string? Report(string name, bool started, int exitCode, long durationMs, string output, JobSource source = JobSource.Local)
    {
        if (!IsValidName(name))
        {
            return Reject(source, name, $"the name of a job has 1 to {MaxNameLength} letters");
        }

        lock (_lock)
        {
            var now = Refresh();
            if (!_jobs.ContainsKey(name) && _jobs.Values.Count(j => j.Source == source) >= MaxJobsPerSource)
            {
                return Reject(source, name, $"this machine has {MaxJobsPerSource} jobs already");
            }

            var job = _jobs.GetValueOrDefault(name) ?? new Job(name, []) { Source = source };
            var begun = durationMs > 0 ? Math.Max(0, now - durationMs) : job.Last is { EndedMs: 0 } ? job.LastStartMs ?? now : now;
            _jobs = _jobs.SetItem(name, job.With(started
                ? new JobRun(now, 0, 0)
                : new JobRun(begun, now, exitCode, SafeName.Of(Encoding.UTF8.GetBytes(Credentials.Redact(output))))));
            JobFile.Write(file, _jobs.Values, log);
            return null;
        }
    }

    /// <summary>Removes a job and its runs. A job with a timer comes back when systemd is next read.</summary>
    public void Forget(string name)
    {
        lock (_lock)
        {
            if (_jobs.TryGetValue(name, out var job))
            {
                _jobs = _jobs.Remove(name);
                _errors.Remove(job.Source);
                JobFile.Write(file, _jobs.Values, log);
            }
        }
    }

    /// <summary>Records a rejected report. The first error stays, so that a flood of bad reports does not flood the log.</summary>
    public void SetError(JobSource source, string error)
    {
        lock (_lock)
        {
            var text = _errors.TryGetValue(source, out var last) && time.GetElapsedTime(last.Time) < ErrorLifetime
                ? last.Text
                : $"{(source == JobSource.Api ? "API" : "local")} job reports ({error})";
            _errors[source] = (text, time.GetTimestamp());
        }
    }

    /// <summary>Replaces the jobs that have timers with those that systemd has now.</summary>
    public void SetTimers(IReadOnlyDictionary<string, TimerStatus> timers)
    {
        lock (_lock)
        {
            Refresh();
            var before = _jobs;
            foreach (var (name, timer) in timers)
            {
                _jobs = _jobs.SetItem(name, (_jobs.GetValueOrDefault(name) ?? new Job(name, [])).With(timer));
            }

            _jobs = _jobs.RemoveRange(_jobs.Values.Where(j => j.HasTimer && !timers.ContainsKey(j.Name)).Select(j => j.Name));
            if (!Stored(_jobs).SequenceEqual(Stored(before)))
            {
                JobFile.Write(file, _jobs.Values, log);
            }
        }

        static IEnumerable<(JobSource, JobRun)> Stored(ImmutableSortedDictionary<string, Job> jobs) =>
            jobs.Values.SelectMany(job => job.Runs.Select(run => (job.Source, run)));
    }

    private string Reject(JobSource source, string name, string error)
    {
        SetError(source, $"\"{SafeName.Of(name, 60)}\" was dropped: {error}");
        return error;
    }

    /// <summary>Compensates for a step of the wall clock and removes expired jobs. Returns the time in Unix milliseconds.</summary>
    private long Refresh()
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var offset = now - (long)time.GetElapsedTime(0).TotalMilliseconds;
        var step = offset - (_clockOffsetMs ?? offset);
        _clockOffsetMs = offset;
        foreach (var (name, job) in _jobs)
        {
            if (Math.Abs(step) >= MinClockStepMs)
            {
                _jobs = _jobs.SetItem(name, job.AfterClockStep(step));
            }
            else if (job.Timer is null && now - (job.LastStartMs ?? 0) > KeepFor.TotalMilliseconds)
            {
                _jobs = _jobs.Remove(name);
            }
        }

        return now;
    }
}
