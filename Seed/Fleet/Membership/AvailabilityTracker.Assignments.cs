namespace ClusterMonitor.Seed.Fleet.Membership;

// Applies the names and labels that are assigned to nodes on the seed.
internal sealed partial class AvailabilityTracker
{
    private AssignedLabels? _assignedLabels;

    private AssignedLabels Assigned => _assignedLabels ?? AssignedLabels.Empty;

    /// <summary>Re-registers the nodes whose name or labels have changed, to record the change in their history.</summary>
    public MembershipEffects SetAssignedLabels(AssignedLabels labels, ClockReading now)
    {
        var effects = new MembershipEffects();
        if (labels == _assignedLabels)
        {
            return effects;
        }

        _assignedLabels = labels;
        foreach (var node in state.Nodes.Values.ToList())
        {
            var hello = IsRenamePending(node) && CanTakeName(labels.Names.Find(node.Hello.NodeId)!)
                ? WithAssignedName(node.Hello)
                : node.Hello;
            if (hello.Name != node.Hello.Name || !node.AssignedLabels.SequenceEqual(labels.Get(hello.Name)))
            {
                RaiseEvent(CreateRegisteredEvent(hello, node.Pool, now), effects);
                effects.MarkIdentityChanged(hello.NodeId);
            }
        }

        return effects;
    }

    public NodeHello WithAssignedName(NodeHello hello) =>
        Assigned.Names.Find(hello.NodeId) is { } name && name != hello.Name ? new NodeHello(hello) { Name = name } : hello;

    private bool IsRenamePending(NodeRecord node) => Assigned.Names.Find(node.Hello.NodeId) is { } name && name != node.Hello.Name;

    /// <summary>A seed that was offline applies several renames at once, and these may have swapped two names.</summary>
    private bool CanTakeName(string name) => state.FindByName(name) is not { } owner || IsRenamePending(owner);
}
