namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Runs the checks that seeds assign to this agent and stores their latest results. Uplinks assign checks and send the results, and the
/// sampler reads the timings. The runner outlives the actor system, so checks continue while a seed is unavailable.
/// </summary>
/// <param name="agentOffsetMs">The offset within each second at which this agent runs checks, from 0 to 999.</param>
internal sealed class AgentCheckRunner(Func<CheckTask, Task<CheckResult>> probe, TimeProvider timeProvider, int agentOffsetMs = 0)
    : IDisposable
{
    /// <summary>A seed assigns at most 2,000 checks. The remaining capacity is for mesh peers and on-demand runs.</summary>
    public const int MaxChecks = 2500;

    /// <summary>A restarted seed unassigns an agent's checks until the agent is up. Failure start times must be preserved.</summary>
    private const long MaxReassignmentMs = 30_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<CheckTask, CheckResult> _withdrawnFailures = [];
    private readonly Dictionary<CheckTask, ProbeRunTracker> _runs = [];
    private ITimer? _timer;
    private long _lastTimerTimestampMs;
    private long _lastSequence;
    private ImmutableArray<ScheduledCheck> _checks = [];

    /// <summary>Gets the checks sorted by name. The same array instance is returned until the next assignment.</summary>
    public ImmutableArray<ScheduledCheck> Checks
    {
        get
        {
            lock (_lock)
            {
                return _checks;
            }
        }
    }

    /// <summary>Replaces the checks assigned by a seed. Identical checks from multiple seeds run only once.</summary>
    public void Assign(string seed, IEnumerable<CheckTask> tasks)
    {
        var assigned = new Dictionary<CheckTask, CheckTask>();
        foreach (var task in tasks.Select(Normalize))
        {
            assigned.TryAdd(ScheduledCheck.CreateKey(task), task);
        }

        lock (_lock)
        {
            foreach (var (key, _) in _withdrawnFailures.Where(failure => !IsRecent(failure.Key, failure.Value)).ToList())
            {
                _withdrawnFailures.Remove(key);
            }

            foreach (var (key, _) in _runs.Where(runs => runs.Value.IsExpired(NowMs)).ToList())
            {
                _runs.Remove(key);
            }

            var updated = new List<ScheduledCheck>();
            foreach (var check in _checks)
            {
                var isAssigned = assigned.Remove(check.Key, out var task);
                check.Task = task ?? check.Task;
                if (isAssigned && !check.Seeds.Contains(seed) && check.LatestResult is not null)
                {
                    // Resend the latest result so that a new seed does not have to wait a full interval for its first result.
                    check.ResultSequence = ++_lastSequence;
                }

                check.Seeds = isAssigned ? check.Seeds.Add(seed) : check.Seeds.Remove(seed);
                if (!check.Seeds.IsEmpty)
                {
                    updated.Add(check);
                }
                else if (check is { Task.Once: false, LatestResult: { Outcome: CheckOutcome.Failed } failure })
                {
                    _withdrawnFailures[check.Key] = failure;
                }
            }

            updated.AddRange(assigned.Values.Take(MaxChecks - updated.Count).Select(task => new ScheduledCheck(task) { Seeds = [seed] }));
            _lastTimerTimestampMs = _checks.IsEmpty ? NowMs : Math.Min(_lastTimerTimestampMs, NowMs);
            _checks = [.. updated.OrderBy(c => c.Task.Check, StringComparer.Ordinal)];
            _timer ??= _checks.IsEmpty
                ? null
                : timeProvider.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            ScheduleTimer();
        }
    }

    /// <summary>Returns the results that have not been sent to a seed.</summary>
    /// <param name="lastSentSequence">
    /// The sequence number of the last result sent, or 0 if none was sent. Updated to the latest sequence number.
    /// </param>
    public List<CheckResult> GetUnsentResults(string seed, ref long lastSentSequence)
    {
        lock (_lock)
        {
            var previousSequence = lastSentSequence;
            lastSentSequence = _lastSequence;
            return previousSequence == _lastSequence
                ? []
                : [.. _checks.Where(c => c.ResultSequence > previousSequence && c.Seeds.Contains(seed)).Select(c => c.LatestResult!)];
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _timer?.Dispose();
            _checks = [];
        }
    }

    private long NowMs => timeProvider.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Aligns the task and clamps its interval and timeout, because a seed of another version may use different limits.</summary>
    private CheckTask Normalize(CheckTask task)
    {
        var normalized = CheckSchedule.Align(task, agentOffsetMs);
        normalized.IntervalMs = Math.Max(task.IntervalMs, 1000);
        normalized.TimeoutMs = task.TimeoutMs <= 0 ? 5000 : Math.Min(task.TimeoutMs, 600_000);
        return normalized;
    }

    private void OnTimer()
    {
        var due = new List<ScheduledCheck>();
        lock (_lock)
        {
            var now = NowMs;
            foreach (var check in _checks)
            {
                if (!check.IsRunning
                    && (check.Task.Once
                        ? check.LatestResult is null
                        : CheckSchedule.IsDue(check.Task, check.LatestResult is null, Math.Min(_lastTimerTimestampMs, now), now)))
                {
                    check.IsRunning = true;
                    due.Add(check);
                }
            }

            _lastTimerTimestampMs = now;
            ScheduleTimer();
        }

        foreach (var check in due)
        {
            _ = RunCheckAsync(check);
        }
    }

    private async Task RunCheckAsync(ScheduledCheck check)
    {
        var result = await probe(check.Task).ConfigureAwait(false);
        lock (_lock)
        {
            result.ConsecutiveCount = CountInARow(check, result);
            RecordRun(check, result);
            check.LatestResult = result;
            check.ResultSequence = ++_lastSequence;
            check.IsRunning = false;
        }
    }

    private void RecordRun(ScheduledCheck check, CheckResult result)
    {
        if (check.Task.Once)
        {
            return;
        }

        if (!_runs.TryGetValue(check.Key, out var runs))
        {
            _runs.Add(check.Key, runs = new ProbeRunTracker());
        }

        runs.Record(result, maxGapMs: MaxReassignmentMs + check.Task.IntervalMs + check.Task.TimeoutMs);
    }

    private int CountInARow(ScheduledCheck check, CheckResult result)
    {
        if (check.LatestResult is { } previous)
        {
            return previous.Outcome == result.Outcome ? previous.ConsecutiveCount + 1 : 1;
        }

        // The seed multiplies the count by the interval, so the early first probe of a reassigned check may add nothing.
        return _withdrawnFailures.Remove(check.Key, out var failure) && result.Outcome == CheckOutcome.Failed
            && IsRecent(check.Key, failure)
            ? failure.ConsecutiveCount + (int)Math.Max(0, Math.Round((double)(result.TimeMs - failure.TimeMs) / check.Task.IntervalMs))
            : 1;
    }

    private bool IsRecent(CheckTask task, CheckResult result) => Math.Abs(NowMs - result.TimeMs) <= task.IntervalMs + MaxReassignmentMs;

    private void ScheduleTimer()
    {
        if (_checks.IsEmpty)
        {
            _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            return;
        }

        var nextDueMs = _checks.Min(c => !c.Task.Once ? CheckSchedule.GetNextDueMs(c.Task, c.LatestResult is null, _lastTimerTimestampMs)
            : c.LatestResult is null && !c.IsRunning ? 0
            : long.MaxValue);
        _timer!.Change(
            nextDueMs == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(0, nextDueMs - NowMs)),
            Timeout.InfiniteTimeSpan);
    }
}

/// <summary>The state of one assigned check. Only <see cref="AgentCheckRunner"/> modifies it.</summary>
internal sealed class ScheduledCheck(CheckTask task)
{
    public CheckTask Task { get; set; } = task;

    /// <summary>Gets the identity of the check. It excludes the offset, which changes when other agents join or leave.</summary>
    public CheckTask Key { get; } = CreateKey(task);

    public ImmutableHashSet<string> Seeds { get; set; } = [];

    /// <summary>Gets or sets the latest result, or null if the check has not run yet.</summary>
    public CheckResult? LatestResult { get; set; }

    /// <summary>Gets or sets the sequence number of the latest result. The sequence is shared by all checks.</summary>
    public long ResultSequence { get; set; }

    public bool IsRunning { get; set; }

    public static CheckTask CreateKey(CheckTask task)
    {
        var key = task.Clone();
        key.OffsetMs = 0;
        return key;
    }
}
