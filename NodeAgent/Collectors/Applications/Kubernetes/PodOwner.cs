using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>The workload that a pod belongs to.</summary>
/// <param name="IsListed">Whether the reader lists objects of this kind, and therefore knows their replica counts.</param>
/// <param name="UsesReplicaSet">Whether a ReplicaSet owns the pod. It replaces a terminating pod without waiting for it.</param>
internal sealed record PodOwner(ObjectKey Key, bool IsListed, bool UsesReplicaSet)
{
    private const string StaticPodKind = "StaticPod";

    /// <summary>Returns null for a pod without a controller.</summary>
    public static PodOwner? Parse(JsonElement pod)
    {
        var metadata = pod.Get("metadata");
        var controller = pod.GetController();
        var kind = controller.GetText("kind");
        var name = controller.GetText("name");

        // Operators reuse the names of built-in kinds in their own API groups.
        var isBuiltIn = !controller.GetText("apiVersion").Contains('.', StringComparison.Ordinal);
        var usesReplicaSet = isBuiltIn && kind == "ReplicaSet";
        if (usesReplicaSet)
        {
            // Deployments and Argo Rollouts name their ReplicaSets NAME-HASH, so the ReplicaSets do not have to be listed.
            var labels = metadata.Get("labels");
            if (RemoveSuffix(name, labels.GetText("pod-template-hash")) is { } deployment)
            {
                kind = ObjectKey.Deployment;
                name = deployment;
            }
            else if (RemoveSuffix(name, labels.GetText("rollouts-pod-template-hash")) is { } rollout)
            {
                kind = "Rollout";
                name = rollout;
            }
        }
        else if (kind == ObjectKey.Node)
        {
            // The kubelet appends the node name to the name of a static pod.
            kind = StaticPodKind;
            name = RemoveSuffix(metadata.GetText("name"), name) ?? metadata.GetText("name");
        }

        if (kind.Length == 0)
        {
            return null;
        }

        var isListed = isBuiltIn && kind is ObjectKey.Deployment or ObjectKey.StatefulSet or ObjectKey.DaemonSet or ObjectKey.Job;
        return new PodOwner(ObjectParser.CreateKey(metadata.GetText("namespace"), kind, name), isListed, usesReplicaSet);
    }

    /// <summary>Gets whether the pod cannot move to another node, in which case the alert for a failed node covers it.</summary>
    public bool IsBoundToNode => Key.Kind is ObjectKey.DaemonSet or StaticPodKind;

    private static string? RemoveSuffix(string name, string suffix) =>
        name.EndsWith($"-{suffix}", StringComparison.Ordinal) ? name[..^(suffix.Length + 1)] : null;
}
