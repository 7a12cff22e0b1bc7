using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Explains failures with the latest warning event of the workload or of one of its pods.</summary>
internal sealed class CauseLoader(KubernetesClient client, ClusterSnapshot cluster)
{
    /// <summary>Controllers retry at least every 1,000 s, so an older event describes a problem that has ended.</summary>
    private static readonly TimeSpan MaxEventAge = TimeSpan.FromMinutes(20);

    private readonly Dictionary<ObjectKey, ClusterObject> _workloadsByPod = [];

    public static bool CanExplain(ClusterObject workload) => workload.NeedsEvents || workload.UnexplainedPod is not null;

    public async Task LoadAsync(List<ClusterObject> workloads, CancellationToken cancellationToken)
    {
        foreach (var workload in workloads)
        {
            if (workload.UnexplainedPod is { } pod)
            {
                _workloadsByPod[ObjectParser.CreateKey(workload.Key.Namespace, "Pod", pod)] = workload;
            }
        }

        foreach (var group in workloads.GroupBy(GetFieldSelector))
        {
            var namespaces = group.Select(workload => workload.Key.Namespace).Distinct().ToList();
            var path = namespaces.Count == 1 ? $"api/v1/namespaces/{Uri.EscapeDataString(namespaces[0])}/events" : "api/v1/events";
            await client.ForEachAsync(path, $"fieldSelector=type%3DWarning,{group.Key}", AddEvent, cancellationToken).ConfigureAwait(false);
        }
    }

    private static string GetFieldSelector(ClusterObject workload) => workload switch
    {
        { UnexplainedPod: not null } => "involvedObject.kind%3DPod",
        { HasRecreationLoop: true } => "reason%3DEvicted",
        _ => "reason%3DFailedCreate",
    };

    private ClusterObject? FindWorkload(JsonElement item)
    {
        var key = ObjectParser.GetInvolvedKey(item);
        if (key.Kind != "Pod")
        {
            return cluster.FindWorkload(key) is { NeedsEvents: true } workload ? workload : null;
        }

        // An evicted pod has been deleted, so only its name identifies its workload.
        if (item.GetText("reason") == "Evicted" && cluster.FindWorkloadByPodName(key) is { NeedsEvents: true } evicted)
        {
            return evicted;
        }

        return _workloadsByPod.GetValueOrDefault(key);
    }

    private void AddEvent(JsonElement item)
    {
        // Components that use the events.k8s.io API do not set lastTimestamp.
        var time = item.GetTime("lastTimestamp") ?? item.Get("series").GetTime("lastObservedTime") ?? item.GetTime("eventTime") ?? default;
        if (FindWorkload(item) is { } workload && time > workload.EventTime && client.ServerTime - time < MaxEventAge)
        {
            workload.EventTime = time;
            workload.EventReason = item.FormatReason(KubernetesReader.MaxReasonLength);
        }
    }
}
