namespace ClusterMonitor.Client.Fleet;

/// <summary>Names the Kubernetes objects in alerts and lists. A workload is named <c>NAMESPACE/NAME</c>.</summary>
internal static class KubernetesObjects
{
    /// <summary>The kind of the row that explains why a cluster cannot be read. Filters must not hide this row.</summary>
    public const string ClusterKind = "Cluster";

    public static bool IsMetric(string? name) => name is not null && name.StartsWith("kubernetes.", StringComparison.Ordinal);

    /// <summary>The workloads of an operator can have the same kind, but they have a namespace.</summary>
    public static bool IsCluster(WorkloadLine line) => line.Kubernetes is { Kind: ClusterKind, Namespace: "" };

    /// <summary>Returns the workload or Kubernetes node that an alert is about, or null for other alerts.</summary>
    public static string? GetName(AlertInfo? alert) => alert is not null && IsMetric(alert.Metric) ? GetObjectName(alert.Attributes) : null;

    public static string? GetObjectName(IReadOnlyDictionary<string, string> attributes) =>
        attributes.TryGetValue("workload", out var workload)
            ? $"{attributes.GetValueOrDefault("namespace")}/{workload}"
            : attributes.GetValueOrDefault("kubernetes_node");

    public static string GetName(WorkloadLine line) =>
        line.Kubernetes is { Namespace.Length: > 0 } info ? $"{info.Namespace}/{line.Name}" : line.Name;

    /// <summary>Returns the alert text after the object's name, which leaves room for the reason, or null for other alerts.</summary>
    public static string? GetSummary(AlertInfo? alert) =>
        alert is not null && GetName(alert) is { } name && alert.Text.Split($" {name} ", 2) is [_, var summary] ? summary : null;

    public static bool HasReplicas(WorkloadLine line) => line is { State: not "stale", Kubernetes.Desired: >= 0 };

    public static string FormatReplicas(WorkloadLine line) =>
        HasReplicas(line) ? $"{line.Kubernetes.Available}/{line.Kubernetes.Desired}" : "";
}
