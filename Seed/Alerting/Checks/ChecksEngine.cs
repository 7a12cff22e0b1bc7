using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Mesh;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>
/// Implements the check logic without I/O or timers. Consumes check results and node states, assigns checks to agents, and produces events.
/// Events are applied to the state immediately and must be persisted by the caller.
/// </summary>
/// <param name="seedName">The observer name recorded in the evidence.</param>
/// <param name="localNodeName">The name of the node on the seed's host, or empty if there is none.</param>
/// <param name="mesh">The latency mesh, or null if the mesh is disabled.</param>
internal sealed class ChecksEngine(ChecksState state, string seedName, string localNodeName, FailureLog failureLog, AgentMesh? mesh = null)
{
    private readonly SortedDictionary<string, MonitoredCheck> _checks = new(StringComparer.Ordinal);
    private readonly ProbeLocationRegistry _locations = new();
    private readonly IsolationReviewer _isolation = new(localNodeName);
    private readonly HashSet<MonitoredCheck> _changedChecks = [];
    private long _lastRemovalVersion = 1;
    private bool _isSeedBehind;
    private long? _lastTickMonotonicMs;

    public IReadOnlyDictionary<string, MonitoredCheck> Checks => _checks;

    /// <summary>The version of the latest change visible to dashboards. Clients use 0 to indicate that they have no frame.</summary>
    public long Version { get; private set; } = 1;

    /// <summary>The hash of the check configuration, used to detect differences between seeds.</summary>
    public ulong ConfigHash { get; private set; } = ComputeHash([]);

    /// <summary>Records the probes that reach another host, which show that the seed is not isolated.</summary>
    public RemoteContactTracker? RemoteContacts { get; init; }

    public CheckAssigner Assigner => field ??= new(_checks, _locations, mesh);

    private CheckStateEvaluator Evaluator => field ??= new(state, _locations, _isolation, seedName, failureLog);

    /// <summary>Called after recovery. Marks all active checks as unknown, backdated to the last time that a seed was running.</summary>
    public void Start(ClockReading now)
    {
        foreach (var (name, _) in state.Checks
            .Where(s => s.Value.State is not (AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityLeft))
            .ToList())
        {
            Evaluator.RecordTransition(
                name, AvailabilityState.AvailabilityUnknown, "no data: seed offline", "", Math.Min(state.LastActiveMs, now.WallMs));
        }
    }

    public void Apply(SeedCondition condition, ClockReading now)
    {
        _isSeedBehind = condition.IsBehind;
        _isolation.Apply(condition, now.WallMs);
    }

    public void Apply(SeedIsolationConfirmed confirmed) => _isolation.Confirm(confirmed);

    public void Apply(SeedPaused pause, ClockReading now)
    {
        foreach (var check in _checks.Values)
        {
            Evaluator.Corrector.ExcludePause(check, pause, now);
            IncrementVersion(check);
        }
    }

    /// <summary>Replaces the configured checks. A check whose name is unchanged keeps its state.</summary>
    /// <param name="isComplete">
    /// False if the checks file could not be loaded completely, in which case checks from an earlier run are retained.
    /// </param>
    /// <returns>The names of the checks that still exist.</returns>
    public IReadOnlySet<string> UpdateChecks(
        IReadOnlyList<Check> checks, IReadOnlyCollection<string> pausedNames, ClockReading now, bool isComplete = true)
    {
        ConfigHash = ComputeHash(checks);
        Assigner.SetChecks(checks);
        var names = checks.Select(c => c.Name).ToHashSet(StringComparer.Ordinal);
        if (!isComplete)
        {
            names.UnionWith(state.Checks
                .Where(s => !_checks.ContainsKey(s.Key) && s.Value.State != AvailabilityState.AvailabilityLeft)
                .Select(s => s.Key));
        }

        foreach (var (name, history) in state.Checks.Where(s => !names.Contains(s.Key)).ToList())
        {
            var isPaused = pausedNames.Contains(name);
            var isDeletedWhilePaused = isComplete && !isPaused && history.Transitions is [.., { Reason: ChecksConfigured.PausedReason }];
            if (history.State != AvailabilityState.AvailabilityLeft || isDeletedWhilePaused)
            {
                var task = isPaused ? null : _checks.GetValueOrDefault(name)?.Check.Task;
                var renamed = checks.FirstOrDefault(
                    c => !_checks.ContainsKey(c.Name) && c.Task.Kind == task?.Kind && c.Task.Target == task.Target);
                var reason = isPaused ? ChecksConfigured.PausedReason
                    : renamed is null ? ChecksConfigured.RemovedReason : $"check renamed to {renamed.Name}";
                var change = Evaluator.CreateTransition(name, AvailabilityState.AvailabilityLeft, reason, "", now.WallMs);
                change.RenamedTo = renamed?.Name ?? "";
                change.Labels.Add(_checks.TryGetValue(name, out var removed)
                    ? removed.Check.Labels
                    : history.Transitions is [.., var last] ? last.Labels : ImmutableDictionary<string, string>.Empty);
                Evaluator.RaiseEvent(change, now);
            }
        }

        foreach (var name in _checks.Keys.Where(n => !names.Contains(n)).ToList())
        {
            _checks.Remove(name);
            _lastRemovalVersion = ++Version;
        }

        foreach (var check in checks)
        {
            if (!_checks.TryGetValue(check.Name, out var monitoredCheck))
            {
                _checks.Add(check.Name, monitoredCheck = new MonitoredCheck(check, state.GetOrCreateHistory(check.Name)));
            }
            else if (ReferenceEquals(monitoredCheck.Check, check))
            {
                continue;
            }
            else if (monitoredCheck.Check.Task.Revision != check.Task.Revision || monitoredCheck.Check.IsInverted != check.IsInverted)
            {
                // Discard results from the previous revision of the check.
                monitoredCheck.LocationStates = [];
            }

            if (check.IsDevice || (check.Title, check.DisplayTarget) != (monitoredCheck.Check.Title, monitoredCheck.Check.DisplayTarget))
            {
                // Publish even without a state change: a device's address or labels, or the title or target in alerts, may have changed.
                _changedChecks.Add(monitoredCheck);
            }

            monitoredCheck.Check = check;
            IncrementVersion(monitoredCheck);
        }

        return names;
    }

    public void Apply(NodeStatusChanged changed) => Assigner.NeedsReassignment |= _locations.Apply(changed);

    public void SetNodeNames(AssignedNames names) => Assigner.NeedsReassignment |= _locations.SetNames(names);

    public void RemoveNode(string nodeId) => Assigner.RemoveNode(nodeId);

    public void Apply(CheckResults report, ClockReading now)
    {
        Assigner.RecordMeshResults(report, now);
        foreach (var result in report.Results)
        {
            if (!_checks.TryGetValue(result.Check, out var check) || check.Check.Task.Revision != result.Revision)
            {
                continue;
            }

            try
            {
                RecordResult(check, report.NodeId, result, now);
            }
            catch (Exception e)
            {
                check.Error = failureLog.Report($"check {check.Check.Name}", e);
                Refresh(check, now);
            }
        }
    }

    /// <param name="names">The result of <see cref="UpdateChecks"/>, which can include checks whose type is unknown.</param>
    public DevicesConfigured GetConfiguredDevices(IEnumerable<string> names) => new(
        names.Where(name => _checks.GetValueOrDefault(name)?.Check.IsDevice ?? true).Select(DeviceNode.GetId).ToHashSet(),
        state.Checks.Where(s => s.Value.State == AvailabilityState.AvailabilityLeft)
            .ToDictionary(s => DeviceNode.GetId(s.Key), s => s.Value.Transitions[^1].Reason));

    public void ApplyMaintenance(MonitoredCheck check, SetMaintenance set, ClockReading now) => ApplyMaintenance(
        check,
        new MaintenanceSet
        {
            NodeId = check.Check.Name,
            FromMs = now.WallMs,
            ToMs = now.WallMs + set.ForMs,
            Reason = set.Reason,
            User = set.User,
        },
        now);

    /// <summary>Applies a scheduled maintenance window to the matching checks.</summary>
    public void ApplyMaintenance(MaintenanceDue due, ClockReading now)
    {
        foreach (var check in _checks.Values)
        {
            if (due.Matches(check.Check.Name, check.Check.Labels)
                && due.ShouldApply(check.History.MaintenanceWindows.LastOrDefault()))
            {
                ApplyMaintenance(check, due.CreateEvent(check.Check.Name, now.WallMs), now);
            }
        }
    }

    private void ApplyMaintenance(MonitoredCheck check, MaintenanceSet set, ClockReading now)
    {
        Evaluator.RaiseEvent(set, now);
        _changedChecks.Add(check);
        Refresh(check, now);
    }

    /// <summary>Evaluates a check after a change that dashboards must see.</summary>
    public void Refresh(MonitoredCheck check, ClockReading now)
    {
        IncrementVersion(check);
        Evaluate(check, now);
    }

    /// <summary>Performs time-based processing. Returns true if the agent assignments must be republished.</summary>
    /// <param name="hasPaused">Whether the seed was paused since the previous tick.</param>
    public bool Tick(ClockReading now, bool hasPaused = false)
    {
        var unobservedMs = hasPaused || _isSeedBehind ? now.MonotonicMs - _lastTickMonotonicMs ?? 0 : 0;
        _lastTickMonotonicMs = now.MonotonicMs;
        foreach (var check in _checks.Values)
        {
            ExpireLocations(check, unobservedMs, now);
        }

        foreach (var (name, failure) in _isolation.TakeExcused())
        {
            if (_checks.TryGetValue(name, out var check) && Evaluator.Corrector.Excuse(check, failure, now))
            {
                _changedChecks.Add(check);
                IncrementVersion(check);
            }
        }

        _locations.RefreshIndexes();
        var shouldReassign = Assigner.NeedsReassignment;
        if (shouldReassign)
        {
            Assigner.Reassign(now);
            foreach (var check in _checks.Values)
            {
                IncrementVersion(check);
            }
        }

        // Results are evaluated on arrival. Reevaluate here only after a reassignment or if the check has maintenance windows.
        foreach (var check in _checks.Values.Where(s => shouldReassign || s.History.MaintenanceWindows.Count > 0))
        {
            Evaluate(check, now);
        }

        return Assigner.TryUpdateMesh(now) || shouldReassign;
    }

    /// <summary>Returns the events raised since the last call, in the order in which they must be persisted.</summary>
    public IReadOnlyList<IMessage> DrainEvents() => Evaluator.DrainEvents();

    /// <summary>Returns the checks whose state, reason, warning, maintenance or reading has changed since the last call.</summary>
    public IReadOnlyList<MonitoredCheck> DrainChangedChecks()
    {
        MonitoredCheck[] checks = [.. _changedChecks.Where(s => _checks.ContainsKey(s.Check.Name))];
        _changedChecks.Clear();
        return checks;
    }

    /// <summary>
    /// Returns the changes since the given version. Returns a full frame if the version is unknown or a check has been removed since that
    /// version.
    /// </summary>
    public ChecksFrame CreateFrame(long knownVersion, long nowMs)
    {
        var isFullFrame = knownVersion < _lastRemovalVersion || knownVersion > Version;
        return new ChecksFrame
        {
            Version = Version,
            Full = isFullFrame,
            TimeMs = nowMs,
            Checks = { _checks.Values.Where(s => isFullFrame || s.Version > knownVersion)
                .Select(s => GetCheckInfo(s, nowMs, includeHistory: false)) },
        };
    }

    public CheckInfo GetCheckInfo(MonitoredCheck check, long nowMs, bool includeHistory) =>
        check.ToInfo(nowMs, _locations.GetRejectedResults(check.Check), includeHistory);

    /// <summary>Signals a dashboard-visible change that is not specific to one check.</summary>
    public void IncrementVersion() => Version++;

    private static ulong ComputeHash(IReadOnlyList<Check> checks) =>
        StableHash.Compute(string.Join('\n', checks.Select(c => $"{c.Name} {c.Task.Revision}")));

    private void ExpireLocations(MonitoredCheck check, long unobservedMs, ClockReading now)
    {
        foreach (var locationState in check.LocationStates)
        {
            locationState.ExtendTimeout(unobservedMs, now);
        }

        foreach (var locationState in check.LocationStates.Where(v => v.IsLate(check.Check, now)).ToList())
        {
            if (locationState.IsStale(check.Check, now))
            {
                ExcludeLocation(check, locationState, now);
            }
            else if (_isSeedBehind && !locationState.IsOverdue)
            {
                locationState.IsOverdue = true;
                Refresh(check, now);
            }
        }
    }

    private void RecordResult(MonitoredCheck check, string nodeId, CheckResult result, ClockReading now)
    {
        if (check.LocationStates.Find(v => v.Location.NodeId == nodeId) is not { } locationState)
        {
            Assigner.NeedsReassignment |= result.Outcome != CheckOutcome.NotRun && _locations.ClearRejection(check.Check, nodeId);
            return;
        }

        // The clock skew can change without a reassignment.
        locationState.Location = _locations.Find(nodeId) ?? locationState.Location;
        if (locationState.RecordResult(result, check.Check, now))
        {
            if (_isolation.IsContradictedBy(check, result, now.WallMs))
            {
                RemoteContacts?.RecordContact();
            }

            if (locationState.Status == LocationResult.NotRun && !result.Inconclusive)
            {
                ExcludeLocation(check, locationState, now);
            }
            else if (!result.Inconclusive && !check.IsInMaintenance(now.WallMs) && !_isolation.IsIsolated)
            {
                locationState.CountLastResult(check.Check, check.History.State == AvailabilityState.AvailabilityUp);
            }

            if (result is { Outcome: CheckOutcome.Passed, Device: { } reading } && nodeId == check.PollerId)
            {
                RecordReading(check, reading, result.TimeMs, now);
            }

            Assigner.NeedsReassignment |= check.NeedsPollerFailover;
            check.Error = null;
            Refresh(check, now);
        }
    }

    private void RecordReading(MonitoredCheck check, DeviceReading reading, long startMs, ClockReading now)
    {
        var name = check.Check.Name;
        if (UsedPortTracker.Update(state.GetUsedPorts(name), reading) is { } ports)
        {
            Evaluator.RaiseEvent(new UsedPortsChanged { Check = name, Ports = { ports } }, now);
        }

        check.PendingValues = new DeviceValues
        {
            Reading = UsedPortTracker.ApplyLinkStates(state.GetUsedPorts(name), reading),
            ExpiresMs = now.WallMs + check.Check.MaxResultAgeMs,

            // The start of the poll is in the agent's time, which can be wrong.
            ReadMs = Math.Clamp(startMs, now.WallMs - check.Check.Task.IntervalMs, now.WallMs),
            IntervalMs = check.Check.Task.IntervalMs,
        };
        Assigner.NeedsReassignment |= check.ClearFailedPollers();
        _changedChecks.Add(check);
    }

    private void ExcludeLocation(MonitoredCheck check, LocationState locationState, ClockReading now)
    {
        var locationResult = locationState.ToProto();
        if (locationState.Status != LocationResult.NotRun)
        {
            locationResult.Result = LocationResult.NotRun;
            locationResult.Last = new CheckResult { Reason = "no response from the agent" };
        }

        check.LocationStates.Remove(locationState);
        _locations.RecordRejection(check.Check, locationState.Location, locationResult, now);
        Assigner.NeedsReassignment = true;
        IncrementVersion(check);
    }

    private void Evaluate(MonitoredCheck check, ClockReading now)
    {
        if (Evaluator.Evaluate(check, now))
        {
            _changedChecks.Add(check);
            IncrementVersion(check);
        }
    }

    public void IncrementVersion(MonitoredCheck check) => check.Version = ++Version;
}
