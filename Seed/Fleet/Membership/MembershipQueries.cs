using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Handles membership queries and validates operator commands.</summary>
internal sealed class MembershipQueries(AvailabilityTracker tracker)
{
    private const int MaxTransitions = 100;
    private const int MaxOutages = 100;
    private const long MaxMaintenanceDurationMs = 366L * 24 * 3_600_000;

    /// <summary>Returns the current evidence and recent availability history of a node, or an error if the node is unknown.</summary>
    public object GetAvailability(AvailabilityQuery query, ClockReading now)
    {
        if (tracker.State.Find(query.NodeId) is not { } node)
        {
            return CreateUnknownNodeError(query.NodeId);
        }

        return GetAvailability(node, tracker.GetLivenessEvidence(node, now), now.WallMs);
    }

    public static AvailabilityResponse GetAvailability(NodeRecord node, Evidence evidence, long toMs)
    {
        var transitions = node.History.Transitions;
        return new AvailabilityResponse(
            evidence,
            [.. transitions.Skip(transitions.Count - MaxTransitions).Reverse()],
            [.. node.History.MaintenanceWindows],
            node.FirstSeenMs,
            [.. node.History.GetOutages(Membership.AvailabilityHistory.WindowsMs[^1], toMs).Reverse().Take(MaxOutages)]);
    }

    /// <summary>Returns the transitions, maintenance windows, removals and rejected admissions in a time range, oldest first.</summary>
    public IMessage GetEvents(EventsQuery query)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "invalid time range: the end is before the start" };
        }

        if (query.Node.Length > 0 && tracker.State.Find(query.Node) is null)
        {
            return CreateUnknownNodeError(query.Node);
        }

        var scope = new ScopeMatcher(query.Scope);
        var nodes = query.Node.Length > 0 ? [tracker.State.Find(query.Node)!] : tracker.State.Nodes.Values.ToList();
        nodes.RemoveAll(n => !scope.ContainsNode(n.Hello.NodeId));
        var response = new EventsResponse();
        response.Transitions.Add(Membership.AvailabilityHistory.Find(query, nodes.Select(n => n.History)).Select(WithCurrentName));
        response.AddCorrections(query, nodes.SelectMany(n => CorrectionEvents.Find(query, n.History.Transitions)));
        foreach (var correction in response.Corrections)
        {
            correction.Name = GetCurrentName(correction.Correction.NodeId) ?? correction.Name;
        }

        response.Maintenance.Add(nodes
            .SelectMany(n => n.History.MaintenanceWindows)
            .Where(m => m.FromMs >= query.FromMs && m.FromMs < query.ToMs)
            .OrderBy(m => m.FromMs));
        AddRemovals(response, query, scope);
        if (query.Node.Length == 0)
        {
            response.Refusals.Add(tracker.State.RejectedAdmissions.Where(r => r.TimeMs >= query.FromMs && r.TimeMs < query.ToMs));
        }

        return response;
    }

    /// <summary>Returns the status of every node that was known at the requested time.</summary>
    public FleetStatus GetFleetStatus(FleetStatusQuery query)
    {
        var nodes = new List<FleetNode>(tracker.State.Nodes.Count);
        var shutdowns = new Dictionary<string, StateInterval[]>(StringComparer.Ordinal);
        var departures = new Dictionary<string, long[]>(StringComparer.Ordinal);
        foreach (var (id, node) in tracker.State.Nodes)
        {
            if (node.GetStatusAt(query.TimeMs) is { } status)
            {
                nodes.Add(new FleetNode { NodeId = id, Identity = node.ToIdentity(), Status = status });
            }

            shutdowns[id] = ShutdownPeriods.Find(node);
            departures[id] = node.IsDevice ? [] : [.. node.History.Transitions.Where(IsDeparture).Select(change => change.TimeMs)];
        }

        return new FleetStatus(nodes) { Shutdowns = shutdowns, Departures = departures };

        static bool IsDeparture(StateChanged change) => AvailabilityCalculator.Categorize(change.From) == UptimeCategory.Available
            && AvailabilityCalculator.Categorize(change.To) is not (UptimeCategory.Available or UptimeCategory.Unobserved);
    }

    /// <summary>Returns an error if the maintenance duration is out of range; otherwise, null.</summary>
    public static QueryRefused? Validate(SetMaintenance command) => command.ForMs is < 0 or > MaxMaintenanceDurationMs
        ? new QueryRefused
        {
            Reason = QueryRefusal.BadRange,
            Text = "maintenance duration must be between 0 and 366 days; use 0 to end maintenance",
        }
        : null;

    /// <summary>Returns an error if the node cannot be removed because it is still monitored; otherwise, null.</summary>
    public QueryRefused? Validate(NodeRecord node, ClockReading now) => tracker.IsAlive(node, now) || node.IsActiveDevice
        ? new QueryRefused
        {
            Reason = QueryRefusal.Conflict,
            Text = node.IsDevice
                ? $"cannot remove {node.Hello.Name} while it is being polled; remove its check first"
                : $"cannot remove {node.Hello.Name} while it is connected; stop the agent on that node first",
        }
        : null;

    public static string FormatMaintenanceResult(string name, SetMaintenance command, long nowMs) => command.ForMs == 0
        ? $"Maintenance ended for {name}"
        : $"{name} is in maintenance until {TimestampFormat.Format(nowMs + command.ForMs)} UTC";

    public static QueryRefused CreateUnknownNodeError(string node) => new()
    {
        Reason = QueryRefusal.UnknownNode,
        Text = $"node \"{node}\" not found",
        Hint = "run `clustermonitor node list` to list nodes",
    };

    private void AddRemovals(EventsResponse response, EventsQuery query, ScopeMatcher scope)
    {
        var removals = tracker.State.RemovedNodes;
        response.RemovalsTruncated = removals.Count >= MembershipState.MaxRemovedNodes && query.FromMs <= removals[0].TimeMs;
        response.Removals.Add(removals
            .Where(removal => removal.TimeMs >= query.FromMs && removal.TimeMs < query.ToMs)
            .Where(removal => scope.ContainsNode(removal.NodeId) && (query.Node.Length == 0 || removal.NodeId == query.Node))
            .OrderBy(removal => removal.TimeMs)
            .Select(WithName));
    }

    /// <summary>Releases before 0.6.0 do not store the name with a removal.</summary>
    private NodeForgotten WithName(NodeForgotten removal) => removal.Name.Length > 0
        ? removal
        : new(removal) { Name = tracker.State.GetFormerRecords(removal.NodeId).LastOrDefault()?.Hello.Name ?? removal.NodeId };

    /// <summary>Clients group events by name, and would treat a renamed node as two nodes.</summary>
    private StateChanged WithCurrentName(StateChanged change) =>
        GetCurrentName(change.NodeId) is { } name && name != change.Name ? new StateChanged(change) { Name = name } : change;

    private string? GetCurrentName(string nodeId) =>
        tracker.State.Find(nodeId) is { IsDevice: false, IsReplaced: false } node ? node.Hello.Name : null;
}
