namespace ClusterMonitor.Seed.Api;

/// <summary>Merges the lists of Kubernetes readers. Unreadable clusters are listed first, followed by failing objects.</summary>
internal static class KubernetesListMerger
{
    /// <param name="namespaceName">The namespace to list, or an empty string for all objects.</param>
    public static WorkloadList Merge(IMessage[] responses, string namespaceName, int maxCount, long nowMs)
    {
        // An invalid response of one agent must not fail the request.
        var lists = responses.OfType<WorkloadList>().Where(list => list.Workloads.All(line => line.Kubernetes is not null)).ToList();
        var lines = lists.SelectMany(list => list.Workloads).ToList();
        var namespaces = lines.Select(line => line.Kubernetes.Namespace).Where(name => name.Length > 0).Distinct();
        var matches = lines
            .Where(line => namespaceName.Length == 0 || line.Kubernetes.Namespace == namespaceName || KubernetesObjects.IsCluster(line))
            .OrderByDescending(KubernetesObjects.IsCluster)
            .ThenByDescending(line => line.HasProblem)
            .ThenBy(line => line.Kubernetes.Namespace.Length == 0)
            .ThenBy(line => line.Kubernetes.Namespace, NaturalOrder.Comparer)
            .ThenBy(line => line.Name, NaturalOrder.Comparer)
            .ThenBy(line => line.Node, NaturalOrder.Comparer)
            .ToList();
        var omittedByAgents = lists.Sum(list => list.Total - list.Workloads.Count);
        return new WorkloadList
        {
            TimeMs = nowMs,
            Silent = responses.Count(response => response is not WorkloadList),
            Total = matches.Count + omittedByAgents,
            Workloads = { matches.Take(maxCount) },
            Namespaces = { namespaces.Order(NaturalOrder.Comparer) },
        };
    }
}
