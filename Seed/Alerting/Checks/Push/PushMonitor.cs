using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks.Push;

/// <summary>Evaluates push checks. On the leader, it also assigns their URLs and records seed outages. See docs/dev/checks.md.</summary>
/// <param name="isLeader">Whether this seed sends notifications, or null until a leader is elected.</param>
internal sealed class PushMonitor(ConfigStore store, bool? isLeader, FailureLog failureLog)
{
    private const string Author = "system";

    /// <summary>A check that is added again within this time gets its previous URL, for example after a mistake in a file.</summary>
    private const long RemovedLifetimeMs = 30 * TimeSpan.MillisecondsPerDay;

    private const long OutageLifetimeMs = 400 * TimeSpan.MillisecondsPerDay;

    /// <summary>A longer gap between two ticks means that the seed was suspended or that its clock has jumped.</summary>
    private const long MaxTickGapMs = 30_000;

    /// <summary>The time that a standby seed needs to fetch the pushes that it has missed.</summary>
    private const long CatchUpMs = 10_000;

    /// <summary>The failures that the previous tick has published, by check name.</summary>
    private readonly Dictionary<string, ConfigEntry> _publishedFailures = new(StringComparer.Ordinal);
    private IReadOnlyList<MonitoredCheck> _checks = [];
    private IReadOnlySet<string> _names = ImmutableHashSet<string>.Empty;
    private IReadOnlyCollection<string> _pausedNames = [];
    private SeedOutage? _unrecordedOutage;
    private ConfigSnapshot? _evaluatedSnapshot;
    private object? _registrations;
    private long _nextDeadlineMs;
    private long _lastTickMs;
    private long _startMonotonicMs;
    private bool _isConfigured;
    private bool _mayHaveFutureEntries = true;

    /// <param name="lastActiveMs">The last time that this seed is known to have been running, or 0 if never.</param>
    /// <param name="acceptingSinceMs">The time since which the web server has accepted pushes, or null if the seed is starting.</param>
    public void Start(long lastActiveMs, ClockReading now, long? acceptingSinceMs = null)
    {
        // The actor also recovers after a journal failure, during which pushes are still accepted.
        if (_lastTickMs == 0)
        {
            _lastTickMs = now.WallMs;
            _startMonotonicMs = now.MonotonicMs;
            var endMs = Math.Min(acceptingSinceMs ?? now.WallMs, now.WallMs);
            _unrecordedOutage = lastActiveMs > 0 && lastActiveMs < endMs ? new SeedOutage(lastActiveMs, endMs) : null;
        }
    }

    public void Apply(LeaderElected elected)
    {
        isLeader = elected.Address is null;
        _mayHaveFutureEntries = true;
        _registrations = null;
        _evaluatedSnapshot = null;
        _publishedFailures.Clear();
    }

    /// <param name="names">The checks that exist, including those whose definition could not be loaded.</param>
    public void Configure(IEnumerable<MonitoredCheck> checks, IReadOnlySet<string> names, IReadOnlyCollection<string> pausedNames)
    {
        var byType = checks.ToLookup(check => check.Check.Push is not null);
        _checks = [.. byType[true]];
        _names = names.Except(byType[false].Select(check => check.Check.Name)).ToHashSet(StringComparer.Ordinal);
        _pausedNames = pausedNames;
        _evaluatedSnapshot = null;
        _registrations = null;
        _isConfigured = true;
    }

    /// <summary>Updates <see cref="MonitoredCheck.Push"/>, and returns the checks for which it has changed.</summary>
    /// <param name="hasPaused">Whether the seed was paused since the previous tick. A long pause is recorded as an outage.</param>
    /// <exception cref="UserError">Too many changes are waiting for the database.</exception>
    public List<MonitoredCheck> Tick(ClockReading now, bool hasPaused = false)
    {
        if (hasPaused && now.WallMs - _lastTickMs is > 0 and <= MaxTickGapMs and var pauseMs)
        {
            foreach (var check in _checks.Where(candidate => candidate.Push is not null))
            {
                check.PushPausedMs += pauseMs;
            }
        }

        if (isLeader is false)
        {
            _unrecordedOutage = null;
        }
        else if (now.WallMs - _lastTickMs > MaxTickGapMs)
        {
            _unrecordedOutage = new SeedOutage(_lastTickMs, now.WallMs);
        }

        if (_lastTickMs - now.WallMs > MaxTickGapMs)
        {
            _mayHaveFutureEntries = true;
            _evaluatedSnapshot = null;
            if (_unrecordedOutage?.ToMs > now.WallMs)
            {
                _unrecordedOutage = null;
            }
        }

        _lastTickMs = now.WallMs;
        if (isLeader is null || !_isConfigured || !store.IsSynchronized
            || (isLeader is false && now.MonotonicMs - _startMonotonicMs < CatchUpMs))
        {
            return [];
        }

        if (isLeader is true)
        {
            WriteEntries(now.WallMs);
        }

        var snapshot = store.Current;
        if (_checks.Count == 0 || (ReferenceEquals(snapshot, _evaluatedSnapshot) && now.WallMs <= _nextDeadlineMs))
        {
            return [];
        }

        _evaluatedSnapshot = snapshot;
        _nextDeadlineMs = long.MaxValue;
        var outages = snapshot.GetAll(PushEntries.Outages).Values.Select(PushEntries.Read<SeedOutage>).OfType<SeedOutage>().ToList();
        List<MonitoredCheck> changed = [];
        foreach (var check in _checks)
        {
            var previous = (check.Push, check.Error);
            try
            {
                Evaluate(check, snapshot, outages, now.WallMs);
                check.Error = null;
            }
            catch (Exception e)
            {
                check.Error = failureLog.Report($"check {check.Check.Name}", e);
            }

            if (previous != (check.Push, check.Error))
            {
                changed.Add(check);
            }
        }

        return changed;
    }

    /// <summary>Entries written while the clock was ahead would postpone deadlines and hide pushes until the clock catches up.</summary>
    private static IEnumerable<ConfigChange> CorrectFutureEntries(ConfigSnapshot snapshot, long nowMs)
    {
        return Correct<SeedOutage>(PushEntries.Outages, outage => outage.ToMs, outage => new(Math.Min(outage.FromMs, nowMs), nowMs))
            .Concat(Correct<PushRegistration>(
                PushEntries.Registrations, entry => entry.SinceMs, entry => entry with { SinceMs = nowMs, AddedMs = null }))
            .Concat(Correct<PushReport>(PushEntries.Starts, start => start.TimeMs, _ => new PushReport(nowMs)))
            .Concat(Correct<PushReport>(PushEntries.Results, result => result.TimeMs, result => result with { TimeMs = nowMs }));

        IEnumerable<ConfigChange> Correct<T>(string kind, Func<T, long> getTimeMs, Func<T, T> correct)
            where T : class =>
            from entry in snapshot.GetAll(kind).Values
            let value = PushEntries.Read<T>(entry)
            where value is not null && getTimeMs(value) - nowMs > MaxTickGapMs
            select PushEntries.CreateChange(kind, entry.Name, correct(value), entry.ExpiresMs);
    }

    private void Evaluate(MonitoredCheck check, ConfigSnapshot snapshot, List<SeedOutage> outages, long nowMs)
    {
        var name = check.Check.Name;
        if (snapshot.Find<PushRegistration>(PushEntries.Registrations, name) is not { State: PushRegistrationState.Active } active)
        {
            return;
        }

        var start = snapshot.Find<PushReport>(PushEntries.Starts, name);
        var result = snapshot.Find<PushReport>(PushEntries.Results, name);
        if (result?.TimeMs < (active.AddedMs ?? active.SinceMs))
        {
            // The result belongs to an earlier check with the same name.
            result = null;
        }

        if (result?.TimeMs > Math.Max(active.SinceMs, check.Push?.Status.LastMs ?? 0))
        {
            check.PushPausedMs = 0;
        }

        var observedMs = nowMs - check.PushPausedMs;
        var failure = snapshot.Find<PushReport>(PushEntries.Failures, name);
        var unhandledFailure = failure is null || snapshot.IsHandled(name, failure) ? null : failure;
        check.Push = PushEvaluation.Create(check.Check, active.SinceMs, start, result, outages, observedMs, unhandledFailure);
        if (check.Push.ValidUntilMs < long.MaxValue)
        {
            _nextDeadlineMs = Math.Min(_nextDeadlineMs, check.Push.ValidUntilMs + check.PushPausedMs);
        }

        if (unhandledFailure is not null && isLeader is true)
        {
            _publishedFailures[name] = snapshot.Find(PushEntries.Failures, name)!;
        }
    }

    private void WriteEntries(long nowMs)
    {
        if (_mayHaveFutureEntries)
        {
            store.UpdateEventually(Author, CorrectFutureEntries(store.Current, nowMs));
            _mayHaveFutureEntries = false;
        }

        var snapshot = store.Current;
        var registrations = snapshot.GetAll(PushEntries.Registrations);
        List<ConfigChange> changes = ReferenceEquals(registrations, _registrations) ? [] : [.. GetRegistrationChanges(snapshot, nowMs)];
        if (_unrecordedOutage is { } outage && _checks.Count > 0)
        {
            // The names sort chronologically.
            var name = outage.FromMs.ToString("D15", CultureInfo.InvariantCulture);
            changes.Add(PushEntries.CreateChange(PushEntries.Outages, name, outage, nowMs + OutageLifetimeMs));
        }

        changes.AddRange(_publishedFailures.Values.Select(failure =>
            new ConfigChange(PushEntries.HandledFailures, failure.Name, failure.Body, failure.ExpiresMs)));
        if (changes.Count > 0)
        {
            store.UpdateEventually(Author, changes);
        }

        _publishedFailures.Clear();
        _registrations = registrations;
        if (_checks.Count > 0)
        {
            _unrecordedOutage = null;
        }
    }

    private IEnumerable<ConfigChange> GetRegistrationChanges(ConfigSnapshot snapshot, long nowMs)
    {
        foreach (var check in _checks.Select(monitoredCheck => monitoredCheck.Check))
        {
            var current = snapshot.Find<PushRegistration>(PushEntries.Registrations, check.Name);

            // Removing the token setting keeps the URL.
            var configured = check.Push!.Token is { Length: > 0 } token ? token : current?.ConfiguredToken ?? "";
            var wanted = new PushRegistration(
                current?.ConfiguredToken == configured ? current.Token
                    : configured.Length > 0 ? configured
                    : PushRegistration.GenerateToken(),
                configured,
                PushRegistrationState.Active,
                current is { State: PushRegistrationState.Active } ? current.SinceMs : nowMs)
            {
                AddedMs = current switch
                {
                    { State: PushRegistrationState.Active } => current.AddedMs,
                    { State: PushRegistrationState.Paused } => current.AddedMs ?? current.SinceMs,
                    _ => null,
                },
            };
            if (wanted != current)
            {
                yield return PushEntries.CreateChange(PushEntries.Registrations, check.Name, wanted);
            }
        }

        foreach (var (name, entry) in snapshot.GetAll(PushEntries.Registrations))
        {
            var state = _pausedNames.Contains(name) ? PushRegistrationState.Paused : PushRegistrationState.Removed;
            if (!_names.Contains(name) && PushEntries.Read<PushRegistration>(entry) is { } current && current.State != state)
            {
                var expiresMs = state == PushRegistrationState.Removed ? nowMs + RemovedLifetimeMs : 0;
                yield return PushEntries.CreateChange(PushEntries.Registrations, name, current with { State = state }, expiresMs);
            }
        }
    }
}
