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
    private readonly SortedDictionary<string, MonitoredService> _services = new(StringComparer.Ordinal);
    private readonly ProbeLocationRegistry _locations = new();
    private readonly IsolationReviewer _isolation = new(localNodeName);
    private readonly HashSet<MonitoredService> _changedServices = [];
    private long _lastRemovalVersion = 1;
    private bool _isSeedBehind;
    private long? _lastTickMonotonicMs;

    public IReadOnlyDictionary<string, MonitoredService> Services => _services;

    /// <summary>The version of the latest change visible to dashboards. Clients use 0 to indicate that they have no frame.</summary>
    public long Version { get; private set; } = 1;

    /// <summary>The hash of the check configuration, used to detect differences between seeds.</summary>
    public ulong ConfigHash { get; private set; } = ComputeHash([]);

    /// <summary>Records the probes that reach another host, which show that the seed is not isolated.</summary>
    public RemoteContactTracker? RemoteContacts { get; init; }

    public CheckAssigner Assigner => field ??= new(_services, _locations, mesh);

    private CheckStateEvaluator Evaluator => field ??= new(state, _locations, _isolation, seedName, failureLog);

    /// <summary>Called after recovery. Marks all active checks as unknown, backdated to the last time that a seed was running.</summary>
    public void Start(ClockReading now)
    {
        foreach (var (name, _) in state.Services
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
        foreach (var service in _services.Values)
        {
            Evaluator.Corrector.ExcludePause(service, pause, now);
            IncrementVersion(service);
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
            names.UnionWith(state.Services
                .Where(s => !_services.ContainsKey(s.Key) && s.Value.State != AvailabilityState.AvailabilityLeft)
                .Select(s => s.Key));
        }

        foreach (var (name, history) in state.Services.Where(s => !names.Contains(s.Key)).ToList())
        {
            var isPaused = pausedNames.Contains(name);
            var isDeletedWhilePaused = isComplete && !isPaused && history.Transitions is [.., { Reason: ChecksConfigured.PausedReason }];
            if (history.State != AvailabilityState.AvailabilityLeft || isDeletedWhilePaused)
            {
                var task = isPaused ? null : _services.GetValueOrDefault(name)?.Check.Task;
                var renamed = checks.FirstOrDefault(
                    c => !_services.ContainsKey(c.Name) && c.Task.Kind == task?.Kind && c.Task.Target == task.Target);
                var reason = isPaused ? ChecksConfigured.PausedReason
                    : renamed is null ? ChecksConfigured.RemovedReason : $"check renamed to {renamed.Name}";
                var change = Evaluator.CreateTransition(name, AvailabilityState.AvailabilityLeft, reason, "", now.WallMs);
                change.RenamedTo = renamed?.Name ?? "";
                change.Labels.Add(_services.TryGetValue(name, out var removed)
                    ? removed.Check.Labels
                    : history.Transitions is [.., var last] ? last.Labels : ImmutableDictionary<string, string>.Empty);
                Evaluator.RaiseEvent(change, now);
            }
        }

        foreach (var name in _services.Keys.Where(n => !names.Contains(n)).ToList())
        {
            _services.Remove(name);
            _lastRemovalVersion = ++Version;
        }

        foreach (var check in checks)
        {
            if (!_services.TryGetValue(check.Name, out var service))
            {
                _services.Add(check.Name, service = new MonitoredService(check, state.GetOrCreateHistory(check.Name)));
            }
            else if (ReferenceEquals(service.Check, check))
            {
                continue;
            }
            else if (service.Check.Task.Revision != check.Task.Revision || service.Check.IsInverted != check.IsInverted)
            {
                // Discard results from the previous revision of the check.
                service.LocationStates = [];
            }

            if (check.IsDevice || (check.Title, check.DisplayTarget) != (service.Check.Title, service.Check.DisplayTarget))
            {
                // Publish even without a state change: a device's address or labels, or the title or target in alerts, may have changed.
                _changedServices.Add(service);
            }

            service.Check = check;
            IncrementVersion(service);
        }

        return names;
    }

    public void Apply(NodeStatusChanged changed) => Assigner.NeedsReassignment |= _locations.Apply(changed);

    public void SetNodeNames(AssignedNames names) => Assigner.NeedsReassignment |= _locations.SetNames(names);

    public void RemoveNode(string nodeId) => Assigner.RemoveNode(nodeId);

    public void Apply(ChecksSeen report, ClockReading now)
    {
        Assigner.RecordMeshResults(report, now);
        foreach (var result in report.Results)
        {
            if (!_services.TryGetValue(result.Check, out var service) || service.Check.Task.Revision != result.Revision)
            {
                continue;
            }

            try
            {
                RecordResult(service, report.NodeId, result, now);
            }
            catch (Exception e)
            {
                service.Error = failureLog.Report($"check {service.Check.Name}", e);
                Refresh(service, now);
            }
        }
    }

    /// <param name="names">The result of <see cref="UpdateChecks"/>, which can include checks whose type is unknown.</param>
    public DevicesConfigured GetConfiguredDevices(IEnumerable<string> names) => new(
        names.Where(name => _services.GetValueOrDefault(name)?.Check.IsDevice ?? true).Select(DeviceNode.GetId).ToHashSet(),
        state.Services.Where(s => s.Value.State == AvailabilityState.AvailabilityLeft)
            .ToDictionary(s => DeviceNode.GetId(s.Key), s => s.Value.Transitions[^1].Reason));

    public void ApplyMaintenance(MonitoredService service, SetMaintenance set, ClockReading now) => ApplyMaintenance(
        service,
        new MaintenanceSet
        {
            NodeId = service.Check.Name,
            FromMs = now.WallMs,
            ToMs = now.WallMs + set.ForMs,
            Why = set.Why,
            Who = set.Who,
        },
        now);

    /// <summary>Applies a scheduled maintenance window to the matching checks.</summary>
    public void ApplyMaintenance(MaintenanceDue due, ClockReading now)
    {
        foreach (var service in _services.Values)
        {
            if (due.Matches(service.Check.Name, service.Check.Labels)
                && due.ShouldApply(service.History.MaintenanceWindows.LastOrDefault()))
            {
                ApplyMaintenance(service, due.CreateEvent(service.Check.Name, now.WallMs), now);
            }
        }
    }

    private void ApplyMaintenance(MonitoredService service, MaintenanceSet set, ClockReading now)
    {
        Evaluator.RaiseEvent(set, now);
        _changedServices.Add(service);
        Refresh(service, now);
    }

    /// <summary>Evaluates a check after a change that dashboards must see.</summary>
    public void Refresh(MonitoredService service, ClockReading now)
    {
        IncrementVersion(service);
        Evaluate(service, now);
    }

    /// <summary>Performs time-based processing. Returns true if the agent assignments must be republished.</summary>
    /// <param name="hasPaused">Whether the seed was paused since the previous tick.</param>
    public bool Tick(ClockReading now, bool hasPaused = false)
    {
        var unobservedMs = hasPaused || _isSeedBehind ? now.MonotonicMs - _lastTickMonotonicMs ?? 0 : 0;
        _lastTickMonotonicMs = now.MonotonicMs;
        foreach (var service in _services.Values)
        {
            ExpireLocations(service, unobservedMs, now);
        }

        foreach (var (name, failure) in _isolation.TakeExcused())
        {
            if (_services.TryGetValue(name, out var service) && Evaluator.Corrector.Excuse(service, failure, now))
            {
                _changedServices.Add(service);
                IncrementVersion(service);
            }
        }

        _locations.RefreshIndexes();
        var shouldReassign = Assigner.NeedsReassignment;
        if (shouldReassign)
        {
            Assigner.Reassign(now);
            foreach (var service in _services.Values)
            {
                IncrementVersion(service);
            }
        }

        // Results are evaluated on arrival. Reevaluate here only after a reassignment or if the check has maintenance windows.
        foreach (var service in _services.Values.Where(s => shouldReassign || s.History.MaintenanceWindows.Count > 0))
        {
            Evaluate(service, now);
        }

        return Assigner.TryUpdateMesh(now) || shouldReassign;
    }

    /// <summary>Returns the events raised since the last call, in the order in which they must be persisted.</summary>
    public IReadOnlyList<IMessage> DrainEvents() => Evaluator.DrainEvents();

    /// <summary>Returns the checks whose state, reason, warning, maintenance or reading has changed since the last call.</summary>
    public IReadOnlyList<MonitoredService> DrainChangedServices()
    {
        MonitoredService[] services = [.. _changedServices.Where(s => _services.ContainsKey(s.Check.Name))];
        _changedServices.Clear();
        return services;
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
            Services = { _services.Values.Where(s => isFullFrame || s.Version > knownVersion)
                .Select(s => GetServiceInfo(s, nowMs, includeHistory: false)) },
        };
    }

    public ServiceInfo GetServiceInfo(MonitoredService service, long nowMs, bool includeHistory) =>
        service.ToInfo(nowMs, _locations.GetRejectedResults(service.Check), includeHistory);

    /// <summary>Signals a dashboard-visible change that is not specific to one check.</summary>
    public void IncrementVersion() => Version++;

    private static ulong ComputeHash(IReadOnlyList<Check> checks) =>
        StableHash.Compute(string.Join('\n', checks.Select(c => $"{c.Name} {c.Task.Revision}")));

    private void ExpireLocations(MonitoredService service, long unobservedMs, ClockReading now)
    {
        foreach (var locationState in service.LocationStates)
        {
            locationState.ExtendTimeout(unobservedMs, now);
        }

        foreach (var locationState in service.LocationStates.Where(v => v.IsLate(service.Check, now)).ToList())
        {
            if (locationState.IsStale(service.Check, now))
            {
                ExcludeLocation(service, locationState, now);
            }
            else if (_isSeedBehind && !locationState.IsOverdue)
            {
                locationState.IsOverdue = true;
                Refresh(service, now);
            }
        }
    }

    private void RecordResult(MonitoredService service, string nodeId, CheckResult result, ClockReading now)
    {
        if (service.LocationStates.Find(v => v.Location.NodeId == nodeId) is not { } locationState)
        {
            Assigner.NeedsReassignment |= result.Outcome != CheckOutcome.NotDone && _locations.ClearRejection(service.Check, nodeId);
            return;
        }

        // The clock skew can change without a reassignment.
        locationState.Location = _locations.Find(nodeId) ?? locationState.Location;
        if (locationState.RecordResult(result, service.Check, now))
        {
            if (_isolation.IsContradictedBy(service, result, now.WallMs))
            {
                RemoteContacts?.RecordContact();
            }

            if (locationState.Status == PlaceSays.NotDone && !result.Inconclusive)
            {
                ExcludeLocation(service, locationState, now);
            }
            else if (!result.Inconclusive && !service.IsInMaintenance(now.WallMs) && !_isolation.IsIsolated)
            {
                locationState.CountLastResult(service.Check, service.History.State == AvailabilityState.AvailabilityUp);
            }

            if (result is { Outcome: CheckOutcome.Good, Device: { } reading } && nodeId == service.PollerId)
            {
                RecordReading(service, reading, result.TimeMs, now);
            }

            Assigner.NeedsReassignment |= service.NeedsPollerFailover;
            service.Error = null;
            Refresh(service, now);
        }
    }

    private void RecordReading(MonitoredService service, DeviceReading reading, long startMs, ClockReading now)
    {
        var name = service.Check.Name;
        if (UsedPortTracker.Update(state.GetUsedPorts(name), reading) is { } ports)
        {
            Evaluator.RaiseEvent(new UsedPortsChanged { Check = name, Ports = { ports } }, now);
        }

        service.PendingValues = new DeviceValues
        {
            Reading = UsedPortTracker.ApplyLinkStates(state.GetUsedPorts(name), reading),
            ExpiresMs = now.WallMs + service.Check.MaxResultAgeMs,

            // The start of the poll is in the agent's time, which can be wrong.
            ReadMs = Math.Clamp(startMs, now.WallMs - service.Check.Task.IntervalMs, now.WallMs),
            IntervalMs = service.Check.Task.IntervalMs,
        };
        Assigner.NeedsReassignment |= service.ClearFailedPollers();
        _changedServices.Add(service);
    }

    private void ExcludeLocation(MonitoredService service, LocationState locationState, ClockReading now)
    {
        var locationResult = locationState.ToProto();
        if (locationState.Status != PlaceSays.NotDone)
        {
            locationResult.Says = PlaceSays.NotDone;
            locationResult.Last = new CheckResult { Reason = "no response from the agent; it may be running an older version" };
        }

        service.LocationStates.Remove(locationState);
        _locations.RecordRejection(service.Check, locationState.Location, locationResult, now);
        Assigner.NeedsReassignment = true;
        IncrementVersion(service);
    }

    private void Evaluate(MonitoredService service, ClockReading now)
    {
        if (Evaluator.Evaluate(service, now))
        {
            _changedServices.Add(service);
            IncrementVersion(service);
        }
    }

    public void IncrementVersion(MonitoredService service) => service.Version = ++Version;
}
