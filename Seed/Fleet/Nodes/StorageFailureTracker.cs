namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Tracks the nodes whose storage is failing, and reports them as a single warning.</summary>
internal sealed class StorageFailureTracker(SeedProblemRegistry problems, ILoggingAdapter log)
{
    private readonly HashSet<NodeRegistryEntry> _failedNodes = [];

    public void OnFailed(NodeRegistryEntry node, NodeStorageFailed failure)
    {
        // A full disk affects all nodes, so log each distinct error only once.
        if (!_failedNodes.Any(n => n.StorageError == failure.Reason))
        {
            log.Error(
                "Storage failed for node {Node} (identical errors for other nodes are suppressed): {Error}",
                node.Name,
                failure.Reason);
        }

        node.StorageError = failure.Reason;
        _failedNodes.Add(node);
        node.HasWriteFailure = failure.IsWriteFailure;
        UpdateWarning();
    }

    public void OnReady(NodeRegistryEntry node, NodeStorageReady ready)
    {
        // After a write failure, only a successful write clears the error; a successful read does not.
        if (node.StorageError is null || (node.HasWriteFailure && !ready.HasWritten))
        {
            return;
        }

        node.StorageError = null;
        if (ready.HasWritten)
        {
            node.RestartCount = 0;
        }

        Remove(node);
        if (_failedNodes.Count == 0)
        {
            log.Info("Storage recovered for all nodes");
        }
    }

    public void Remove(NodeRegistryEntry node)
    {
        _failedNodes.Remove(node);
        UpdateWarning();
    }

    private void UpdateWarning()
    {
        if (_failedNodes.FirstOrDefault() is not { } first)
        {
            problems.Replace(SeedPaths.Nodes, []);
            return;
        }

        var others = _failedNodes.Count == 1 ? "" : $" and {Quantity.FormatCount(_failedNodes.Count - 1, "other node")}";
        var problem = new SeedProblem(SeedProblemKind.Storage, first.Name + others, first.StorageError!);
        problems.Replace(SeedPaths.Nodes, [problem with { Count = _failedNodes.Count }]);
    }
}
