using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Mapping;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Alerts.Queries;

/// <summary>The nodes that query rules read, including stopped and retired nodes whose samples are still in a range.</summary>
internal sealed class QueryNodeTable
{
    private readonly Dictionary<string, Entry> _active = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RetiredNode> _retired = new(StringComparer.Ordinal);
    private AssignedNames _names = AssignedNames.Empty;

    /// <summary>Applies renames together with the queries that they changed, without waiting for membership.</summary>
    public void SetNames(AssignedNames names)
    {
        _names = names;
        foreach (var entry in _active.Values)
        {
            ApplyPendingRename(entry);
        }
    }

    public void Apply(NodeStatusChanged change)
    {
        if (!_active.TryGetValue(change.NodeId, out var entry))
        {
            _active.Add(change.NodeId, entry = new Entry(new FleetNode { NodeId = change.NodeId, Status = new NodeStatus() }));
        }

        entry.QueryNode = null;
        if (change.Identity is not null)
        {
            entry.Node.Identity = change.Identity;
            ApplyPendingRename(entry);
        }

        if (change.Status is not null)
        {
            entry.Node.Status = change.Status;
            entry.Shutdowns = change.Shutdowns;
        }
    }

    public void Remove(string nodeId, bool isRetired, long nowMs)
    {
        _retired.Remove(nodeId);
        if (_active.Remove(nodeId, out var entry) && isRetired && entry.Node is { Identity: { } identity, Status: var status })
        {
            _retired[nodeId] = new RetiredNode
            {
                NodeId = nodeId,
                Name = identity.Name,
                Labels = { identity.Labels },
                Ephemeral = status.Ephemeral,
                LastSeenMs = status.SinceMs,
                RetiredMs = nowMs,
            };
        }
    }

    /// <summary>Replaces the retired nodes with the stored ones, except for those that have been retired since the read started.</summary>
    public void SetRetired(IEnumerable<RetiredNode> stored, long readAtMs)
    {
        RemoveRetiredBefore(readAtMs);
        foreach (var node in stored)
        {
            _retired.TryAdd(node.NodeId, node);
        }
    }

    public void RemoveRetiredBefore(long timeMs)
    {
        foreach (var node in _retired.Values.Where(node => node.RetiredMs < timeMs).ToList())
        {
            _retired.Remove(node.NodeId);
        }
    }

    /// <summary>Returns the nodes that are expected to report or may have samples since the specified time.</summary>
    public List<QueryNode> GetNodes(long sinceMs)
    {
        List<QueryNode> active = [.. _active.Values.Where(e => e.Node.Identity is not null).Select(e => e.QueryNode ??= CreateNode(e))];
        var retired = SeriesTarget.ForRetiredNodes(_retired.Values.OrderByDescending(n => n.RetiredMs), active.Select(n => n.Target))
            .Select(n => new QueryNode(n.Target, n.Node.Labels, IsReporting: false, n.Target.Shutdowns[0].FromMs) { IsAbsent = true });
        return [.. active.Concat(retired).Where(node => node.MayHaveSamplesSince(sinceMs))];
    }

    private static QueryNode CreateNode(Entry entry)
    {
        var status = entry.Node.Status;
        var labels = entry.Node.Identity.Labels;
        bool? isReporting = status.State == AvailabilityUnknown ? null : status.State is AvailabilityUp or AvailabilitySuspect;
        var mayLeave = NodeLifecycle.MayBeOff(labels) || DeviceNode.IsDeviceId(entry.Node.NodeId);
        return new QueryNode(SeriesTarget.ForNode(entry.Node, entry.Shutdowns), labels, isReporting, status.SinceMs)
        {
            IsAbsent = status.Ephemeral ? isReporting is false : status.State == AvailabilityLeft && mayLeave,
        };
    }

    private void ApplyPendingRename(Entry entry)
    {
        if (entry.Node.Identity is { } identity && _names.ApplyPendingRename(entry.Node.NodeId, identity.Name) is var name
            && name != identity.Name)
        {
            entry.Node.Identity = new NodeIdentity(identity) { Name = name };
            entry.QueryNode = null;
        }
    }

    private sealed record Entry(FleetNode Node)
    {
        public IReadOnlyList<StateInterval> Shutdowns { get; set; } = [];

        /// <summary>Created on first use, because many seeds have no query rules.</summary>
        public QueryNode? QueryNode { get; set; }
    }
}
