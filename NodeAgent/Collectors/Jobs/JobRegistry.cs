namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Tracks the jobs on this node, including systemd timer jobs and reported jobs. Recent runs are persisted because a baseline requires
/// several runs. This type is thread-safe.
/// </summary>
internal sealed class JobRegistry
{
    public const int MaxNameLength = 100;

    private const int MaxJobsPerSource = 200;

    // Smaller differences between the wall clock and the monotonic clock are treated as drift.
    private const long MinClockStepMs = 10_000;

    /// <summary>A job is removed if it has not run for this long.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(90);

    /// <summary>How long a rejected report or a lost history is shown as an error.</summary>
    private static readonly TimeSpan ErrorLifetime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly SortedDictionary<JobSource, (CollectorError Error, long Time)> _errors = [];
    private readonly string? _path;
    private readonly TimeProvider _time;
    private readonly Action<string> _log;
    private readonly (CollectorError Error, long Time)? _readError;
    private ImmutableSortedDictionary<string, Job> _jobs;
    private CollectorError? _saveError;
    private long? _clockOffsetMs;

    /// <param name="path">The path of the history file, or null to disable persistence.</param>
    public JobRegistry(string? path, TimeProvider timeProvider, Action<string> log)
    {
        _path = path;
        _time = timeProvider;
        _log = log;
        _jobs = JobStateFile.Read(path, timeProvider.GetUtcNow().ToUnixTimeMilliseconds(), out var error);
        if (error is not null)
        {
            log($"Failed to read job history from {path}: {error}");
            _readError = (new("job history", $"failed to read, so missed runs are not detected: {error}"), timeProvider.GetTimestamp());
        }
    }

    /// <summary>Occurs when a start or end is reported. The output is omitted, because events appear in notifications.</summary>
    public event Action<ChangeEvent>? Reported;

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

    /// <summary>Gets the errors of the history file, and one for each source that recently had a report rejected.</summary>
    public IReadOnlyList<CollectorError> Errors
    {
        get
        {
            lock (_lock)
            {
                var errors = _errors.Values.ToList();
                if (_readError is { } readError)
                {
                    errors.Add(readError);
                }

                var recent = errors.Where(e => _time.GetElapsedTime(e.Time) < ErrorLifetime).Select(e => e.Error);
                return _saveError is null ? [.. recent] : [.. recent, _saveError];
            }
        }
    }

    public static bool IsValidName(string name) => name.Length is > 0 and <= MaxNameLength && !name.Any(char.IsControl);

    /// <summary>Records the start or end of a job run.</summary>
    /// <param name="durationMs">The duration of the run, or 0 to measure it from the reported start.</param>
    /// <returns>An error message, or null if the report was accepted.</returns>
    public string? Report(string name, bool isStart, int exitCode, long durationMs, string output, JobSource source = JobSource.Local)
    {
        if (!IsValidName(name))
        {
            return Reject(source, name, $"job name must be 1 to {MaxNameLength} characters long and must not contain control characters");
        }

        lock (_lock)
        {
            var now = Refresh();
            if (!_jobs.ContainsKey(name) && _jobs.Values.Count(j => j.Source == source) >= MaxJobsPerSource)
            {
                return Reject(source, name, $"this node has reached the limit of {MaxJobsPerSource} jobs");
            }

            var job = _jobs.GetValueOrDefault(name) ?? new Job(name, []) { Source = source };
            var startedMs = durationMs > 0
                ? Math.Max(0, now - durationMs)
                : job.LastRun is { EndedMs: 0 } ? job.LastStartTimeMs ?? now : now;
            _jobs = _jobs.SetItem(name, job.With(isStart
                ? new JobRun(now, 0, 0)
                : new JobRun(startedMs, now, exitCode, NameSanitizer.Sanitize(Encoding.UTF8.GetBytes(CredentialRedactor.Redact(output))))));
            Save();
            if (isStart || (durationMs > 0 && job.LastRun is not { EndedMs: 0 }))
            {
                Reported?.Invoke(WorkloadTracker.CreateEvent(ChangeEventKind.Job, name, isStart ? now : startedMs, "started"));
            }

            if (!isStart)
            {
                var outcome = exitCode == 0 ? WorkloadTracker.DescribeCompletion(now - startedMs) : $"failed with exit code {exitCode}";
                Reported?.Invoke(WorkloadTracker.CreateEvent(ChangeEventKind.Job, name, now, outcome));
            }

            return null;
        }
    }

    /// <summary>Removes a job and its runs. A timer job is added again the next time systemd is polled.</summary>
    public void Remove(string name)
    {
        lock (_lock)
        {
            if (_jobs.TryGetValue(name, out var job))
            {
                _jobs = _jobs.Remove(name);
                _errors.Remove(job.Source);
                Save();
            }
        }
    }

    /// <summary>Records a rejected report. Only the first error is kept, so that repeated invalid reports do not flood the log.</summary>
    public void SetError(JobSource source, string reason)
    {
        lock (_lock)
        {
            var error = _errors.TryGetValue(source, out var last) && _time.GetElapsedTime(last.Time) < ErrorLifetime
                ? last.Error
                : new(source == JobSource.Api ? "API job reports" : "local job reports", reason);
            _errors[source] = (error, _time.GetTimestamp());
        }
    }

    /// <summary>Replaces the timer jobs with the timers that systemd currently reports.</summary>
    public void SetTimers(IReadOnlyDictionary<string, TimerStatus> timers)
    {
        lock (_lock)
        {
            Refresh();
            var previous = _jobs;
            foreach (var (name, timer) in timers)
            {
                _jobs = _jobs.SetItem(name, (_jobs.GetValueOrDefault(name) ?? new Job(name, [])).With(timer));
            }

            _jobs = _jobs.RemoveRange(_jobs.Values.Where(j => j.HasTimer && !timers.ContainsKey(j.Name)).Select(j => j.Name));
            if (!GetPersistedRuns(_jobs).SequenceEqual(GetPersistedRuns(previous)))
            {
                Save();
            }
        }

        static IEnumerable<(JobSource, JobRun)> GetPersistedRuns(ImmutableSortedDictionary<string, Job> jobs) =>
            jobs.Values.SelectMany(job => job.Runs.Select(run => (job.Source, run)));
    }

    /// <summary>Saves the history if the last attempt failed, so that the error ends before the next job runs.</summary>
    public void RetrySave()
    {
        lock (_lock)
        {
            if (_saveError is not null)
            {
                Save();
            }
        }
    }

    /// <summary>Keeps the first error, because the message can contain the random name of a temporary file.</summary>
    private void Save()
    {
        if (JobStateFile.Write(_path, _jobs.Values) is not { } error)
        {
            _saveError = null;
        }
        else if (_saveError is null)
        {
            _log($"Failed to save job history to {_path}: {error}");
            _saveError = new("job history", $"failed to save: {error}");
        }
    }

    private string Reject(JobSource source, string name, string error)
    {
        SetError(source, $"rejected \"{NameSanitizer.Sanitize(name, 60)}\": {error}");
        return error;
    }

    /// <summary>Compensates for wall clock jumps, removes expired jobs and returns the current time in Unix milliseconds.</summary>
    private long Refresh()
    {
        var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var offsetMs = now - (long)_time.GetElapsedTime(0).TotalMilliseconds;
        var stepMs = offsetMs - (_clockOffsetMs ?? offsetMs);
        _clockOffsetMs = offsetMs;
        foreach (var (name, job) in _jobs)
        {
            if (Math.Abs(stepMs) >= MinClockStepMs)
            {
                _jobs = _jobs.SetItem(name, job.AdjustForClockStep(stepMs));
            }
            else if (job.Timer is null && now - (job.LastStartTimeMs ?? 0) > Retention.TotalMilliseconds)
            {
                _jobs = _jobs.Remove(name);
            }
        }

        return now;
    }
}
