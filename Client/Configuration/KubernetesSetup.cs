namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats the steps that install packaging/kubernetes with a fleet token.</summary>
internal static class KubernetesSetup
{
    public const string ImageNotice =
        "First set your agent image in packaging/kubernetes/kustomization.yaml of the source repository. See docs/kubernetes.md.";

    /// <summary>The label of the reader in reader.yaml, which the default rules select.</summary>
    public const string ReaderLabel = "kubernetes_reader=true";

    /// <summary>Leaves room for the Kubernetes node name within the 63 characters of a node name.</summary>
    private const int MaxClusterNameLength = 30;

    /// <summary>Returns an error message, or null if the name is valid.</summary>
    public static string? ValidateClusterName(string name) => NodeName.IsValid(name) && name.Length <= MaxClusterNameLength
        ? null
        : $"must be a name of 1 to {MaxClusterNameLength} ASCII letters, digits, '.', '-' or '_', such as prod";

    public static string GetNamePattern(string cluster) => $"{cluster}-*";

    /// <summary>The commands can be repeated. Unlike client-side apply, they do not copy the token into an annotation.</summary>
    public static string[] FormatCommands(string cluster, JoinCommand join) =>
    [
        "kubectl apply -k packaging/kubernetes",
        $"kubectl -n clustermonitor create secret generic clustermonitor --from-literal=cluster={ShellQuoting.QuoteIfNeeded(cluster)} "
            + $"--from-literal=seeds={ShellQuoting.Quote(join.Seed.ToString())} --from-literal=token={join.Token} "
            + "--dry-run=client -o yaml | kubectl apply --server-side -f -",
    ];

    /// <summary>Replaces the first note of a fleet token, which describes machine images.</summary>
    public static string[] ConvertNotes(string[] notes) => [ImageNotice, .. notes.Skip(1)];
}
