namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Detects eviction loops of StatefulSets and DaemonSets, whose controllers delete failed pods.</summary>
internal sealed class PodRecreationTracker
{
    /// <summary>A rollout or a manual restart involves two pods.</summary>
    private const int LoopThreshold = 4;

    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    private readonly Dictionary<ReplicaKey, (DateTimeOffset CreationTime, int Count)> _replicas = [];

    /// <summary>Records a starting or terminating pod, and returns whether it is in a loop.</summary>
    public bool Record(ClusterObject workload, string podName, string nodeName, DateTimeOffset creationTime)
    {
        // DaemonSet pods have random names.
        var key = new ReplicaKey(workload.Key, workload.Generation, nodeName, workload.Key.Kind == ObjectKey.DaemonSet ? "" : podName);
        if (!_replicas.TryGetValue(key, out var replica) && _replicas.Count >= KubernetesClient.MaxItems)
        {
            return false;
        }

        if (creationTime > replica.CreationTime)
        {
            replica = (creationTime, replica.Count + 1);
            _replicas[key] = replica;
        }

        return replica.Count >= LoopThreshold;
    }

    public void RemoveExpired(DateTimeOffset now)
    {
        foreach (var (key, replica) in _replicas)
        {
            if (now - replica.CreationTime > Retention)
            {
                _replicas.Remove(key);
            }
        }
    }

    /// <summary>Rollouts and scaling change the generation, and a drain changes the node, so each restarts the count.</summary>
    private sealed record ReplicaKey(ObjectKey Workload, long Generation, string NodeName, string PodName);
}
