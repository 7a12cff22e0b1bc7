using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>The pods of one workload. Adding a pod twice has no effect, so a list can be restarted.</summary>
internal sealed class PodGroup(PodOwner owner)
{
    public PodOwner Owner => owner;

    public Dictionary<string, bool> ReadinessByPod { get; } = [];

    /// <summary>Gets the oldest unready pods. Their startup time depends on the number of ready pods, which is known only later.</summary>
    public List<JsonElement> UnreadyPods { get; } = [];

    /// <summary>Gets or sets the name of a pod that is stuck terminating.</summary>
    public string? StuckPod { get; set; }

    public bool HasProblem => UnreadyPods.Count > 0 || StuckPod is not null;
}

/// <summary>Groups the pods of unlisted controllers, and pods that are stuck terminating, by workload for one poll.</summary>
/// <param name="isNodeReady">Returns whether the node with the given name exists and is ready.</param>
internal sealed class PodGroups(KubernetesClient client, Func<string, bool> isNodeReady)
{
    /// <summary>The time after its grace period at which a terminating pod is stuck.</summary>
    public static readonly TimeSpan MaxTerminationTime = TimeSpan.FromMinutes(15);

    /// <summary>Limits memory usage, because the whole JSON object is kept.</summary>
    private const int MaxUnreadyPods = 2;

    private readonly Dictionary<ObjectKey, PodGroup> _groups = [];

    private enum PodStatus
    {
        Ignored,
        Ready,
        Unready,
    }

    public IEnumerable<PodGroup> Affected => _groups.Values.Where(group => group.HasProblem);

    public IEnumerable<string> AffectedNamespaces => Affected.Select(group => group.Owner.Key.Namespace);

    public bool HasProblem(JsonElement pod) =>
        PodOwner.Parse(pod) is { } owner && IsMonitored(pod, owner) && (IsStuck(pod, owner) || GetStatus(pod, owner) == PodStatus.Unready);

    /// <summary>Returns false if the pod belongs to no group.</summary>
    public bool Add(JsonElement pod)
    {
        if (PodOwner.Parse(pod) is not { } owner || !IsMonitored(pod, owner))
        {
            return false;
        }

        var status = GetStatus(pod, owner);
        var isStuck = IsStuck(pod, owner);
        if (status == PodStatus.Ignored && !isStuck)
        {
            return false;
        }

        if (!_groups.TryGetValue(owner.Key, out var group))
        {
            _groups[owner.Key] = group = new PodGroup(owner);
        }

        var name = ObjectParser.GetKey(pod, "Pod").Name;
        if (isStuck)
        {
            group.StuckPod ??= name;
        }

        if (status != PodStatus.Ignored && group.ReadinessByPod.TryAdd(name, status == PodStatus.Ready) && status == PodStatus.Unready)
        {
            group.UnreadyPods.Add(pod.Clone());
            if (group.UnreadyPods.Count > MaxUnreadyPods)
            {
                group.UnreadyPods.RemoveAt(group.UnreadyPods.Index().MaxBy(entry => GetCreationTime(entry.Item)).Index);
            }
        }

        return true;
    }

    private static DateTimeOffset GetCreationTime(JsonElement pod) => pod.Get("metadata").GetTime("creationTimestamp") ?? default;

    private static DateTimeOffset? GetDeletionTime(JsonElement pod) => pod.Get("metadata").GetTime("deletionTimestamp");

    /// <summary>Excludes pods that run to completion, such as workflow steps, which become unready when a container exits.</summary>
    private bool IsMonitored(JsonElement pod, PodOwner owner) =>
        pod.Get("spec").GetText("restartPolicy") is not ("Never" or "OnFailure") && (!owner.IsBoundToNode || IsOnReadyNode(pod));

    private bool IsOnReadyNode(JsonElement pod) => isNodeReady(pod.Get("spec").GetText("nodeName"));

    private bool IsStuck(JsonElement pod, PodOwner owner) =>
        !owner.UsesReplicaSet && client.ServerTime - GetDeletionTime(pod) > MaxTerminationTime;

    private PodStatus GetStatus(JsonElement pod, PodOwner owner)
    {
        if (owner.IsListed || pod.Get("status").GetText("phase") is "Failed" or "Succeeded")
        {
            return PodStatus.Ignored;
        }

        // The pods of a lost node are evicted, but no kubelet completes the deletion, so a controller cannot reuse their names.
        if (GetDeletionTime(pod) is not null)
        {
            return owner.UsesReplicaSet || IsOnReadyNode(pod) ? PodStatus.Ignored : PodStatus.Unready;
        }

        return pod.GetCondition("Ready").GetText("status") == "True" ? PodStatus.Ready : PodStatus.Unready;
    }
}
