using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Lists the pods of the Kubernetes node on which the agent runs.</summary>
internal static class NodePods
{
    public const string ConfigKey = "monitor.agent.kubernetes-node";

    /// <param name="select">Converts a pod, or returns null to skip it. The element is valid only during the call.</param>
    /// <exception cref="ApplicationStatusException">The agent is not in a pod, or the API server rejected the request.</exception>
    public static async Task<List<T>> ListAsync<T>(
        string nodeName, ApplicationContext context, Func<JsonElement, T?> select, CancellationToken cancellationToken)
        where T : class
    {
        using var client = KubernetesClient.CreateInCluster(context) ?? throw new ApplicationStatusException(
            ApplicationStatus.NeedsSetup($"{KubernetesClient.NotInPodMessage}; run the agent in a pod, or unset {ConfigKey}"));

        // With resourceVersion=0, the API server uses its cache, which is indexed by node, instead of reading every pod from etcd.
        var query = $"fieldSelector={Uri.EscapeDataString($"spec.nodeName={nodeName}")}&resourceVersion=0";
        return await client.ListAsync("api/v1/pods", query, select, cancellationToken).ConfigureAwait(false);
    }
}
