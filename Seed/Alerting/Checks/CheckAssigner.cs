using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Mesh;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>Keeps the assignment of checks and latency mesh probes to agents up to date.</summary>
/// <param name="monitoredChecks">A live view of the checks, keyed by name.</param>
/// <param name="mesh">The latency mesh, or null if the mesh is disabled.</param>
internal sealed class CheckAssigner(
    IReadOnlyDictionary<string, MonitoredCheck> monitoredChecks, ProbeLocationRegistry locations, AgentMesh? mesh)
{
    /// <summary>
    /// Limits how often the mesh is recomputed, because each update iterates over all agents. With 5,000 agents, the mesh is updated at
    /// most every 10 seconds.
    /// </summary>
    private const int MeshAgentsPerSecond = 500;

    private IReadOnlyList<Check> _checks = [];
    private Dictionary<string, ImmutableArray<ProbeLocation>> _assignments = new(StringComparer.Ordinal);
    private bool _needsMeshUpdate;
    private long _nextMeshUpdateMs = long.MinValue; // Based on the monotonic clock.

    public bool NeedsReassignment { get; set; }

    public void SetChecks(IReadOnlyList<Check> checks)
    {
        _checks = checks;
        NeedsReassignment = true;
    }

    public void RemoveNode(string nodeId)
    {
        mesh?.RemoveNode(nodeId);
        NeedsReassignment |= locations.Remove(nodeId);
    }

    public void RecordMeshResults(CheckResults report, ClockReading now) => NeedsReassignment |= mesh?.RecordResults(report, now) ?? false;

    /// <param name="replacement">The new latency mesh, or null to disable the mesh.</param>
    public void SetMesh(AgentMesh? replacement)
    {
        mesh = replacement;
        _needsMeshUpdate = true;
        NeedsReassignment = true;
    }

    /// <summary>Returns the check assignments of each agent, keyed by node ID.</summary>
    /// <param name="trials">The on-demand runs and the locations that run them.</param>
    public IReadOnlyDictionary<string, ChecksAssigned> GetAssignments(
        IEnumerable<(CheckTask Task, IReadOnlyList<ProbeLocation> Locations)> trials)
    {
        var tasks = _checks
            .SelectMany(check =>
                CheckAssignmentPlanner.CreateTasks(check, _assignments[check.Name], monitoredChecks[check.Name].ShouldPoll)
                    .Concat(CheckAssignmentPlanner.CreateTasks(check, GetRetryingLocations(check))))
            .Concat(trials.SelectMany(trial => trial.Locations.Select(location => (location.NodeId, trial.Task))))
            .ToLookup(t => t.NodeId, t => t.Task, StringComparer.Ordinal);
        return locations.All.ToDictionary(
            location => location.NodeId,
            location => new ChecksAssigned { Tasks = { tasks[location.NodeId] }, Peers = { mesh?.GetTasks(location.NodeId) ?? [] } },
            StringComparer.Ordinal);
    }

    /// <summary>Returns the locations to which a check is assigned.</summary>
    public IReadOnlyList<ProbeLocation> GetLocations(Check check) =>
        [.. _assignments.GetValueOrDefault(check.Name, []), .. GetRetryingLocations(check)];

    public IReadOnlyList<ProbeLocation> PlanLocations(Check draft, ClockReading now) =>
        CheckAssignmentPlanner.Create([draft], GetAvailableLocations(), (check, at) => locations.CanRun(check, at, now))[draft.Name];

    public bool TryUpdateMesh(ClockReading now)
    {
        if (mesh is null || !_needsMeshUpdate || now.MonotonicMs < _nextMeshUpdateMs)
        {
            return false;
        }

        var available = GetAvailableLocations();
        mesh.UpdateAssignments(available, now);
        _needsMeshUpdate = false;
        _nextMeshUpdateMs = now.MonotonicMs + (available.Count / MeshAgentsPerSecond * 1000L);
        return true;
    }

    public void Reassign(ClockReading now)
    {
        NeedsReassignment = false;
        _needsMeshUpdate = true;
        _assignments = CheckAssignmentPlanner.Create(
            _checks, GetAvailableLocations(), (check, location) => locations.CanRun(check, location, now));
        foreach (var monitoredCheck in monitoredChecks.Values)
        {
            var previous = monitoredCheck.LocationStates.ToDictionary(v => v.Location.NodeId, StringComparer.Ordinal);
            monitoredCheck.LocationStates = [.. _assignments[monitoredCheck.Check.Name].Select(
                p => previous.GetValueOrDefault(p.NodeId) ?? new LocationState(p, now))];
            foreach (var locationState in monitoredCheck.LocationStates)
            {
                locationState.Location = locations.Find(locationState.Location.NodeId)!;
            }

            monitoredCheck.SelectPoller(!previous.Keys.ToHashSet().SetEquals(monitoredCheck.LocationStates.Select(v => v.Location.NodeId)));
            monitoredCheck.HostNode = locations.FindHostNode(monitoredCheck.Check);
        }
    }

    /// <summary>
    /// Returns the agents that failed to run a check and have no replacement. The check stays assigned to these agents so that it recovers
    /// as soon as the cause is fixed.
    /// </summary>
    private ImmutableArray<ProbeLocation> GetRetryingLocations(Check check) =>
        _assignments.TryGetValue(check.Name, out var assigned) && assigned.Length < check.LocationCount
            ? [.. locations.GetRejectingLocations(check).ExceptBy(assigned.Select(p => p.NodeId), p => p.NodeId)
                .Take(check.LocationCount - assigned.Length)]
            : [];

    private List<ProbeLocation> GetAvailableLocations() =>
        [.. locations.All.Where(p => p.CanProbe).OrderBy(p => p.NodeId, StringComparer.Ordinal)];
}
