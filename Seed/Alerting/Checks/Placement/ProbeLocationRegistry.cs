using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks.Placement;

/// <summary>Tracks the known nodes and the checks that each node cannot run.</summary>
internal sealed class ProbeLocationRegistry
{
    public const string AgentsOfflineReason = "none of the selected agents is up";

    /// <summary>The delay before a rejected check is offered to the agent again, since the agent's policy may have changed.</summary>
    private const long RetryAfterMs = 3_600_000;

    private readonly Dictionary<string, ProbeLocation> _locations = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ProbeLocation> _byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ProbeLocation> _byOriginalName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ProbeLocation> _byHost = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, Rejection>> _rejectionsByCheck = new(StringComparer.Ordinal);
    private AssignedNames _names = AssignedNames.Empty;
    private bool _areIndexesCurrent;

    /// <summary>All nodes that have an agent.</summary>
    public IEnumerable<ProbeLocation> All => _locations.Values.Where(p => !p.IsDevice);

    /// <summary>Returns whether an agent that could run the check has not had time to reconnect after a seed restart.</summary>
    public bool IsAwaitingAgent(Check check) =>
        All.Any(p => p.Status.State == AvailabilityState.AvailabilityUnknown && check.LocationSelector.Matches(p.Name, p.Labels));

    public ProbeLocation? Find(string nodeId) => _locations.GetValueOrDefault(nodeId);

    /// <summary>
    /// Applies a change to a node's identity or state. Returns true if the change can affect assignments or check states.
    /// </summary>
    public bool Apply(NodeStatusChanged changed)
    {
        var existing = Find(changed.NodeId);
        var location = existing ?? new ProbeLocation(changed.NodeId, "", ImmutableSortedDictionary<string, string>.Empty, 0, "");
        if (changed.Identity is { } identity)
        {
            location = location with
            {
                Name = _names.ApplyPendingRename(changed.NodeId, identity.Name),
                Labels = identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal),
                Incarnation = identity.Incarnation,
                Host = ParseHost(identity.Address),
                CheckKinds = [.. identity.CheckKinds],
            };
        }

        if (changed.Status is { } status)
        {
            location = location with { Status = status };
        }

        _locations[changed.NodeId] = location;
        var hasChanged = existing is null || changed.Identity is not null || existing.Status.State != location.Status.State
            || existing.Status.MaintenanceUntilMs != location.Status.MaintenanceUntilMs;
        _areIndexesCurrent &= !hasChanged;
        return hasChanged;
    }

    /// <summary>Applies renames without waiting for membership. Returns true if the names have changed.</summary>
    public bool SetNames(AssignedNames names)
    {
        if (names == _names)
        {
            return false;
        }

        _names = names;
        _areIndexesCurrent = false;
        foreach (var location in _locations.Values.ToList())
        {
            _locations[location.NodeId] = location with { Name = names.ApplyPendingRename(location.NodeId, location.Name) };
        }

        return true;
    }

    public bool Remove(string nodeId)
    {
        _areIndexesCurrent = false;
        return _locations.Remove(nodeId);
    }

    /// <summary>Rebuilds the lookup indexes. Must be called after any change and before the indexes are queried.</summary>
    public void RefreshIndexes()
    {
        if (_areIndexesCurrent)
        {
            return;
        }

        _areIndexesCurrent = true;
        _byName.Clear();
        _byOriginalName.Clear();
        _byHost.Clear();
        foreach (var location in _locations.Values)
        {
            _byName[location.Name] = location;
            if (_names.ByNodeId.GetValueOrDefault(location.NodeId) is { Renames: [var first, ..] })
            {
                _byOriginalName[first.From] = location;
            }
        }

        // An address shared by several nodes, such as 127.0.0.1, cannot identify a node.
        foreach (var hostGroup in All.Where(p => p.Status.State != AvailabilityState.AvailabilityLeft).GroupBy(p => p.Host))
        {
            if (hostGroup.Take(2).ToList() is [var singleNode])
            {
                _byHost[hostGroup.Key] = singleNode;
            }
        }
    }

    /// <summary>
    /// Returns the node that hosts the check's target, based on <c>runs-on</c> or the target's host name or address, or null if there is no
    /// match.
    /// </summary>
    public ProbeLocation? FindHostNode(Check check)
    {
        if (check.HostNodeName.Length > 0)
        {
            return _byName.GetValueOrDefault(check.HostNodeName);
        }

        if (check.IsDevice)
        {
            return Find(DeviceNode.GetId(check.Name));
        }

        // Node names may omit the domain, so try each prefix of the host name. A rename does not change the name of the host.
        for (var end = check.Host.Length; end > 0; end = check.Host.LastIndexOf('.', end - 1))
        {
            if ((_byName.TryGetValue(check.Host[..end], out var location) || _byOriginalName.TryGetValue(check.Host[..end], out location))
                && (!location.IsDevice || check.RunsOnDevice(location.Name, location.Host)))
            {
                return location;
            }
        }

        return _byHost.GetValueOrDefault(check.Host);
    }

    /// <summary>Records that an agent cannot or is not permitted to run a check, so that the check is reassigned.</summary>
    public void RecordRejection(Check check, ProbeLocation location, LocationStatus result, ClockReading now)
    {
        _rejectionsByCheck.TryAdd(check.Name, new Dictionary<string, Rejection>(StringComparer.Ordinal));
        _rejectionsByCheck[check.Name][location.NodeId] = new Rejection(
            check.Task.Revision, location.Incarnation, now.MonotonicMs + RetryAfterMs, result);
    }

    /// <summary>Clears the rejection after the agent has run the check. Returns true if there was a rejection to clear.</summary>
    public bool ClearRejection(Check check, string nodeId) => _rejectionsByCheck.GetValueOrDefault(check.Name)?.Remove(nodeId) ?? false;

    /// <summary>Returns the available agents that match the check's selector but could not run the check.</summary>
    public IEnumerable<ProbeLocation> GetRejectingLocations(Check check) => GetLocationsWithRejection(check)
        .Where(p => p.CanProbe && check.LocationSelector.Matches(p.Name, p.Labels))
        .OrderBy(p => p.NodeId, StringComparer.Ordinal);

    public bool CanRun(Check check, ProbeLocation location, ClockReading now) =>
        location.Supports(check.Task.Kind)
            && (FindRejection(check, location) is not { } rejection || now.MonotonicMs >= rejection.RetryAtMonotonicMs);

    public IEnumerable<LocationStatus> GetRejectedResults(Check check) =>
        GetLocationsWithRejection(check).Select(location => FindRejection(check, location)!.Result);

    public CheckReason GetNoLocationReason(Check check) =>
        !All.Any() ? "no agent has reported yet"
        : GetRejectedResults(check).FirstOrDefault() is { } rejected
            ? CheckReason.Concat(
                "no agent can run this check: ", CheckReason.FromNodes("", [rejected.Node], ": "), rejected.Last?.Reason ?? "")
        : All.Any(p => p.CanProbe && p.Supports(check.Task.Kind) && check.LocationSelector.Matches(p.Name, p.Labels))
            ? $"the selected agents have reached the limit of {CheckAssignmentPlanner.MaxChecksPerAgent} checks or "
                + $"{CheckAssignmentPlanner.MaxBytesPerAgent >> 20} MiB of check settings; add agents or reduce \"locations\""
        : All.Any(p => p.CanProbe && check.LocationSelector.Matches(p.Name, p.Labels))
            ? $"the selected agents do not support {CheckCatalog.Get(check.Task.Kind).Label} checks; upgrade them"
        : All.Any(p => check.LocationSelector.Matches(p.Name, p.Labels)) ? AgentsOfflineReason
        : "no node matches \"Run from\" (the \"from\" setting)";

    private IEnumerable<ProbeLocation> GetLocationsWithRejection(Check check) =>
        _rejectionsByCheck.GetValueOrDefault(check.Name)?.Keys.Select(Find).OfType<ProbeLocation>()
            .Where(location => FindRejection(check, location) is not null) ?? [];

    private Rejection? FindRejection(Check check, ProbeLocation location) =>
        _rejectionsByCheck.GetValueOrDefault(check.Name)?.GetValueOrDefault(location.NodeId) is { } rejection
            && rejection.Revision == check.Task.Revision && rejection.Incarnation == location.Incarnation
            ? rejection
            : null;

    private static string ParseHost(string address)
    {
        var start = address.LastIndexOf('@') + 1;
        var end = address.LastIndexOf(':');
        return end > start ? address[start..end].Trim('[', ']') : "";
    }

    private sealed record Rejection(ulong Revision, ulong Incarnation, long RetryAtMonotonicMs, LocationStatus Result);
}
