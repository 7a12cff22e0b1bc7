namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Selects the running and failed pods of workloads with few requests. The results can include other pods.</summary>
internal static class PodQueries
{
    /// <summary>Requests are sequential, so beyond this number a single list of all pods is used.</summary>
    public const int MaxQueries = 100;

    /// <summary>Limits the URL length. A label value has up to 63 characters.</summary>
    private const int MaxWorkloadsPerQuery = 30;

    private const string PhaseQuery = "fieldSelector=status.phase!%3DPending,status.phase!%3DSucceeded";

    public static List<(string Path, string Query)> Create(IEnumerable<ClusterObject> workloads)
    {
        var queries = workloads
            .GroupBy(workload => (workload.Key.Namespace, string.Join(',', workload.MatchLabels.Select(label => label.Key))))
            .SelectMany(group => group.Chunk(MaxWorkloadsPerQuery))
            .Select(CreateQuery)
            .Distinct()
            .Take(MaxQueries + 1)
            .ToList();
        return queries.Count > MaxQueries ? [("api/v1/pods", PhaseQuery)] : queries;
    }

    /// <param name="workloads">Workloads with the same namespace and label keys.</param>
    private static (string Path, string Query) CreateQuery(ClusterObject[] workloads)
    {
        var requirements = workloads.SelectMany(workload => workload.MatchLabels)
            .GroupBy(label => label.Key, label => label.Value)
            .Select(values => $"{values.Key} in ({string.Join(',', values.Distinct().Order(StringComparer.Ordinal))})");
        return (
            $"api/v1/namespaces/{Uri.EscapeDataString(workloads[0].Key.Namespace)}/pods",
            $"{PhaseQuery}&labelSelector={Uri.EscapeDataString(string.Join(',', requirements))}");
    }
}
