using ClusterMonitor.Seed.Fleet.Retirement;

namespace ClusterMonitor.Simulation.Simulated;

/// <summary>Keeps retired nodes in memory, and reports their journals as archived at once.</summary>
internal sealed class InMemoryRetirementService(Func<bool> isWritable) : IRetirementService
{
    private List<RetiredNode> _pending = [];

    public Dictionary<string, (RetiredNode Node, NodeAvailability Availability)> Records { get; } = [];

    public Task SaveAsync(IReadOnlyList<(RetiredNode Node, NodeAvailability Availability)> nodes)
    {
        if (!isWritable())
        {
            return Task.FromException(new IOException("the disk is not writable"));
        }

        foreach (var record in nodes)
        {
            Records[record.Node.NodeId] = record;
            _pending.Add(record.Node);
        }

        return Task.CompletedTask;
    }

    public Task<RetirementProgress> CleanUpAsync(IReadOnlySet<string> activeNodeIds)
    {
        var progress = new RetirementProgress([], _pending);
        _pending = [];
        return Task.FromResult(progress);
    }

    public Task<NodeAvailability?> FindAvailabilityAsync(string nodeId) =>
        Task.FromResult(Records.TryGetValue(nodeId, out var record) ? record.Availability : null);

    public Task<List<RetiredNode>> DeleteAsync(IReadOnlyList<NodeForgotten> removals)
    {
        var deleted = new List<RetiredNode>();
        foreach (var removal in removals)
        {
            if (Records.Remove(removal.NodeId, out var record))
            {
                deleted.Add(record.Node);
            }
        }

        return Task.FromResult(deleted);
    }
}
