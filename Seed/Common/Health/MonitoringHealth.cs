namespace ClusterMonitor.Seed.Common.Health;

/// <summary>Tells the supervisor that an actor has recovered its state from the journal.</summary>
internal sealed record StateLoaded(string ActorName);

/// <summary>Tells the supervisor that work has been completed. After the first report, the activity must keep reporting.</summary>
/// <param name="Activity">The name of an actor, or <see cref="MonitoringHealth.RuleEvaluation"/>.</param>
internal sealed record ProgressMade(string Activity);

/// <summary>The periods in which the monitoring actors made no progress.</summary>
/// <param name="LastEndMs">The end of the last outage in Unix milliseconds, or 0 if there has been none.</param>
internal sealed record MonitoringOutage(bool IsOngoing, long LastEndMs);

/// <summary>
/// Decides whether the monitoring actors on this seed are making progress. Durations are counted in calls to <see cref="Tick"/>, so a
/// suspended process or a clock jump is not mistaken for a stall. This type is thread-safe.
/// </summary>
/// <param name="getHangTimeout">Returns how long an actor may be unresponsive before the seed gives up.</param>
internal sealed class MonitoringHealth(Func<TimeSpan> getHangTimeout)
{
    public const string RuleEvaluation = "rule evaluation";

    public static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time without a failure after which the seed counts as recovered.</summary>
    public static readonly TimeSpan StablePeriod = TimeSpan.FromMinutes(2);

    /// <summary>Shorter than the leader timeout of other seeds, so that a seed can detect that it may have been replaced.</summary>
    public static readonly TimeSpan OutageThreshold = TimeSpan.FromSeconds(8);

    /// <summary>How many times longer an overloaded seed may take. A restart would add load, but an actor can still hang.</summary>
    private const int OverloadFactor = 10;

    /// <summary>Applies during startup and to a backlog, which a restart would only repeat.</summary>
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The time that a seed must work after repeated failures before it tells an external monitor that it is healthy.</summary>
    private static readonly TimeSpan ProbationPeriod = TimeSpan.FromSeconds(30);

    /// <summary>Shorter than the time for which a request is held, so that it is answered instead of refused.</summary>
    private static readonly TimeSpan PartialStateDelay = TimeSpan.FromSeconds(3);

    private static readonly string[] PersistentActors = [SeedPaths.Membership, SeedPaths.Alerts, SeedPaths.Checks];

    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, TimeSpan> _lastProgress = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _loading = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource<string> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _now;
    private TimeSpan _lastLoaded;
    private TimeSpan _nodesLoaded;
    private TimeSpan _lastFailure;
    private bool _isOnProbation;
    private Exception? _lastCrash;

    /// <summary>Gets a task that completes with the reason when the seed has given up and must exit.</summary>
    public Task<string> Failed => _failed.Task;

    public MonitoringOutage Outage { get; private set; } = new(IsOngoing: false, LastEndMs: 0);

    /// <summary>Gets a value indicating whether the actors exist on this seed.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Gets a value indicating whether the seed has given up because of a stall, so its actors may never stop.</summary>
    public bool IsHung { get; private set; }

    public bool HasCrashed => _lastCrash is not null;

    public bool CanAnswerRequests =>
        Read(() => IsRunning && !_loading.Contains(SeedPaths.Membership) && !_loading.Contains(SeedPaths.Alerts));

    /// <summary>
    /// Gets a value indicating whether a seed that is starting can answer. Once the nodes are loaded, it waits only briefly for the alerts
    /// and checks, so that one unreadable journal does not hide the rest.
    /// </summary>
    public bool CanAnswerAtStartup => Read(() =>
        IsRunning && !_loading.Contains(SeedPaths.Membership) && (_loading.Count == 0 || _now - _nodesLoaded >= PartialStateDelay));

    /// <summary>Gets the longest time for which any actor or activity has made no progress.</summary>
    public TimeSpan StallDuration => Read(() => _now - _lastProgress.Values.DefaultIfEmpty(_now).Min());

    public TimeSpan LoadingDuration => Read(() => _loading.Count == 0 ? TimeSpan.Zero : _now - _lastLoaded);

    public bool IsStable => Read(() => _now - _lastFailure >= StablePeriod);

    /// <summary>Gets a value indicating whether the dead man's switch may be sent. A seed in a restart loop never sends it.</summary>
    public bool IsDependable => Read(() => GetProblem() is null && !(_isOnProbation && _now - _lastFailure < ProbationPeriod));

    /// <summary>
    /// Gets a value indicating whether the systemd watchdog may be pinged. Pings stop halfway to the timeout, because systemd waits too.
    /// </summary>
    public bool IsAlive => Read(() => !Failed.IsCompleted && !_lastProgress.Any(p => _now - p.Value >= GetTimeout(p.Key) / 2));

    /// <summary>Returns the reason why monitoring does not work, or null if it does or if it runs on another seed.</summary>
    public string? GetProblem()
    {
        lock (_lock)
        {
            if (Failed.IsCompleted)
            {
                return Failed.Result;
            }

            if (StallDuration >= OutageThreshold)
            {
                // Actors stop responding at slightly different times if they are all blocked.
                var stalled = _lastProgress.Where(p => _now - p.Value >= OutageThreshold / 2).Select(p => p.Key).ToList();
                var names = stalled.Count == _lastProgress.Count ? "all actors" : string.Join(", ", stalled);
                return $"monitoring has stalled (no progress in {names})";
            }

            return _loading.Count == 0 ? null : $"monitoring is loading its state from the database ({string.Join(", ", _loading)})";
        }
    }

    public void RecordStart(IEnumerable<string> actorNames)
    {
        lock (_lock)
        {
            IsRunning = true;
            _loading.UnionWith(PersistentActors);
            _lastProgress.Clear();
            foreach (var name in actorNames)
            {
                _lastProgress[name] = _now;
            }
        }
    }

    /// <summary>Called when the actors stop because another seed takes over.</summary>
    public void RecordHandover()
    {
        lock (_lock)
        {
            IsRunning = false;
            _loading.Clear();
            _lastProgress.Clear();
        }
    }

    public void RecordLoaded(string actorName)
    {
        lock (_lock)
        {
            _loading.Remove(actorName);
            if (actorName == SeedPaths.Membership)
            {
                _nodesLoaded = _now;
            }
        }
    }

    public void RecordProgress(string activity)
    {
        lock (_lock)
        {
            _lastProgress[activity] = _now;
        }
    }

    /// <summary>Keeps the progress times, so that an actor that blocks the restart is detected as a stall.</summary>
    public void RecordCrash(Exception error)
    {
        lock (_lock)
        {
            IsRunning = false;
            _isOnProbation = (HasCrashed || _isOnProbation) && !IsStable;
            _lastCrash = error;
            _lastFailure = _now;
            _loading.UnionWith(PersistentActors);
        }
    }

    /// <summary>Called at startup if the previous process of this seed had failed.</summary>
    public void RecordEarlierFailure()
    {
        lock (_lock)
        {
            _isOnProbation = true;
        }
    }

    public void RecordRestartsExhausted()
    {
        var cause = _lastCrash?.GetBaseException().GetType().Name ?? "the supervisor has stopped";
        Fail($"monitoring keeps failing with an internal error ({cause})");
    }

    /// <summary>Makes the seed notify its receivers and exit.</summary>
    public void Fail(string reason) => _failed.TrySetResult(reason);

    /// <summary>Advances the time by <see cref="TickInterval"/>.</summary>
    /// <param name="isCatchingUp">Whether the seed is overloaded but still completing work, which slows down the stall timers.</param>
    public void Tick(long wallMs, bool isCatchingUp = false)
    {
        lock (_lock)
        {
            _now += TickInterval;
            if (isCatchingUp)
            {
                foreach (var activity in _lastProgress.Keys.ToList())
                {
                    _lastProgress[activity] += TickInterval - (TickInterval / OverloadFactor);
                }
            }

            if (_loading.Count == 0)
            {
                _lastLoaded = _now;
            }

            if (StallDuration >= OutageThreshold || LoadingDuration >= OutageThreshold)
            {
                _lastFailure = _now;
                Outage = Outage with { IsOngoing = true };
            }
            else if (Outage.IsOngoing && _loading.Count == 0)
            {
                Outage = new MonitoringOutage(IsOngoing: false, wallMs);
            }

            if (Outage.IsOngoing && _lastProgress.Any(p => _now - p.Value >= GetTimeout(p.Key)))
            {
                IsHung = true;
                Fail(GetProblem()!);
            }
        }
    }

    private TimeSpan GetTimeout(string activity) =>
        activity == RuleEvaluation || (IsRunning && _loading.Count > 0) ? BusyTimeout : getHangTimeout();

    private T Read<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }
}
