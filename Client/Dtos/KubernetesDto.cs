using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct KubernetesDto(WorkloadList list)
{
    public DateTimeOffset? Time => Json.ToTimestamp(list.TimeMs);

    /// <summary>Gets the number of readers that did not respond.</summary>
    public int Silent => list.Silent;

    public int Total => list.Total;
    public IEnumerable<string> Namespaces => list.Namespaces;
    public IEnumerable<KubernetesObjectDto> Workloads => list.Workloads.Select(line => new KubernetesObjectDto(line));
}

internal readonly struct KubernetesObjectDto(WorkloadLine line)
{
    /// <summary>Gets the node that reads the cluster.</summary>
    public string Node => line.Node;

    public string Application => line.Kubernetes.Application;
    public string? Namespace => Json.NullIfEmpty(line.Kubernetes.Namespace);
    public string Kind => line.Kubernetes.Kind;
    public string Name => line.Name;
    public string State => line.State;
    public bool Trouble => line.HasProblem;
    public int? Desired => KubernetesObjects.HasReplicas(line) ? line.Kubernetes.Desired : null;
    public int? Available => KubernetesObjects.HasReplicas(line) ? line.Kubernetes.Available : null;
    public string? Reason => Json.NullIfEmpty(line.Output);
}
